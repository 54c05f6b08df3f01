/**
 * Loopback ports for tests. A port is unbound until its member starts, and again while the member is down, so probing
 * alone would hand it to two test files that run in parallel. Each process therefore reserves whole blocks of ports by
 * listening on their first port; the operating system releases them when the process exits.
 */
import { createServer, type Server } from "node:net";

/** Above the ports that `npm start` prefers, and below those that the kernel assigns to outgoing connections. */
const FIRST_PORT = 23_000;
/** The blocks end below 30731, where the fixed ports of the released programs begin. */
const BLOCKS = 150;
const BLOCK_SIZE = 50;
/** A process that needs more ports than these blocks hold reuses its oldest. */
const MAX_BLOCKS_PER_PROCESS = 10;

const ports = reservedPorts();

/** A port that nothing listens on, and that this function returns to no other running process. */
export async function freePort(): Promise<number> {
  return (await ports.next()).value;
}

/** Returns the first of `count` consecutive free ports. */
export async function freePortRange(count: number): Promise<number> {
  let first = await freePort();
  for (let length = 1; length < count; length++) {
    const port = await freePort();
    if (port !== first + length) [first, length] = [port, 0];
  }
  return first;
}

export async function canListen(port: number): Promise<boolean> {
  const server = await tryListen(port);
  if (server !== undefined) await new Promise((closed) => server.close(closed));
  return server !== undefined;
}

/** A generator, because it serializes concurrent callers. */
async function* reservedPorts(): AsyncGenerator<number, never> {
  const blocks: number[] = [];
  for (let turn = 0; ; turn = (turn + 1) % MAX_BLOCKS_PER_PROCESS) {
    const first = blocks[turn] ?? (await reserveBlock());
    blocks[turn] = first;
    for (let port = first + 1; port < first + BLOCK_SIZE; port++) if (await canListen(port)) yield port;
  }
}

/** Returns the first port of the block. */
async function reserveBlock(): Promise<number> {
  for (let i = 0; i < BLOCKS; i++) {
    const first = FIRST_PORT + ((process.pid + i) % BLOCKS) * BLOCK_SIZE;
    if ((await tryListen(first))?.unref() !== undefined) return first;
  }
  throw new Error(`all ${BLOCKS} blocks of ports from ${FIRST_PORT} are reserved`);
}

function tryListen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", () => resolve(undefined));
    server.listen(port, "127.0.0.1", () => resolve(server));
  });
}
