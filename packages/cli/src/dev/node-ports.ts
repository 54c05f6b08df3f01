/** The ports of a local cluster. They are kept in its directory, because peer URLs are part of the replicated state. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";

export type Ports = { readonly client: readonly number[]; readonly peer: readonly number[] };

/** What the user has asked for. */
export type Layout = { readonly members?: number | undefined; readonly basePort?: number | undefined };

const DEFAULT_MEMBERS = 3;
const MAX_PORT = 65_535;

/** The ports of an earlier start, or new ones. All are free. */
export async function portsFor(dataDir: string, layout: Layout, preferred: Ports): Promise<Ports> {
  const file = join(dataDir, "cluster.json");
  if (existsSync(file)) {
    const ports = readPorts(file);
    checkLayout(ports, layout, dataDir);
    await requireFree(ports, `the cluster in ${dataDir} needs it. Is that cluster running already?`);
    return ports;
  }
  const { members = DEFAULT_MEMBERS, basePort } = layout;
  const ports = basePort === undefined ? await findFree(preferred, members) : consecutive(basePort, members);
  await requireFree(ports, "choose other ports with --port");
  mkdirSync(dataDir, { recursive: true });
  writeFileSync(`${file}.tmp`, JSON.stringify(ports));
  renameSync(`${file}.tmp`, file);
  return ports;
}

function readPorts(file: string): Ports {
  const text = readFileSync(file, "utf8");
  const isList = (ports: unknown): boolean => Array.isArray(ports) && ports.length > 0 && ports.every(Number.isInteger);
  try {
    const ports = JSON.parse(text) as Ports;
    if (isList(ports.client) && isList(ports.peer) && ports.client.length === ports.peer.length) return ports;
  } catch {
    // Reported below.
  }
  throw new Error(`${file} does not list the ports of a local cluster: use another directory`);
}

function checkLayout({ client }: Ports, { members = client.length, basePort = client[0] }: Layout, dir: string): void {
  if (members === client.length && basePort === client[0]) return;
  throw new Error(
    `the cluster in ${dir} was created with --members ${client.length} and port ${client[0]}, which cannot change: ` +
      "leave the options out, or use another directory",
  );
}

/** Each member gets a client port, and the next one for its peers. */
function consecutive(basePort: number, members: number): Ports {
  if (basePort + 2 * members - 1 > MAX_PORT)
    throw new Error(`the ${2 * members} ports from ${basePort} on exceed ${MAX_PORT}: choose a lower --port`);
  const client = Array.from({ length: members }, (_, i) => basePort + 2 * i);
  return { client, peer: client.map((port) => port + 1) };
}

/** The preferred ports; for one that is in use, and for further members, the next free one. */
async function findFree(preferred: Ports, members: number): Promise<Ports> {
  const ports = { client: [] as number[], peer: [] as number[] };
  for (let i = 0; i < members; i++) {
    for (const kind of ["client", "peer"] as const) {
      let port = preferred[kind][i] ?? ports[kind][i - 1]!;
      while (ports.client.includes(port) || ports.peer.includes(port) || !(await isFree(port))) port++;
      ports[kind].push(port);
    }
  }
  return ports;
}

async function requireFree({ client, peer }: Ports, advice: string): Promise<void> {
  for (const port of [...client, ...peer])
    if (!(await isFree(port))) throw new Error(`port ${port} is in use: ${advice}`);
}

/** Rejects for other failures, such as a privileged port. */
function isFree(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error: NodeJS.ErrnoException) =>
      error.code === "EADDRINUSE" ? resolve(false) : reject(error),
    );
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
