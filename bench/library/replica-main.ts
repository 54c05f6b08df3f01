/**
 * One replica of a table of rows on quorate/replicate, with the default options. hashicorp/main.go is the same service.
 * The arguments are ID FOLDER ADDRESS.... Each line "INFLIGHT SECONDS" of the input runs a load, and prints its figures.
 */
import { createInterface } from "node:readline";
import type * as Library from "@quorate/replicate";

export type Load = { readonly commands: number; readonly seconds: number; readonly p99: number };

const ROW_BYTES = 128;
const KEYS = 10_000;
const COUNT_BYTES = 8;

/** Users run the bundle, which is faster than the separate modules. */
const BUNDLE = new URL("../../dist/replicate.js", import.meta.url).href;
const { startReplica, fileStorage, httpTransport } = (await import(BUNDLE)) as typeof Library;

class Table {
  readonly version = 1;
  readonly #rows = new Map<number, Uint8Array>();
  #count = 0;

  apply(row: Uint8Array): number {
    this.#rows.set((row[2]! << 8) | row[3]!, row);
    return ++this.#count;
  }

  snapshot(): Uint8Array {
    const head = Buffer.alloc(COUNT_BYTES);
    head.writeDoubleBE(this.#count);
    return Buffer.concat([head, ...this.#rows.values()]);
  }

  restore(bytes: Uint8Array): void {
    this.#rows.clear();
    for (let at = COUNT_BYTES; at < bytes.length; at += ROW_BYTES) this.apply(bytes.subarray(at, at + ROW_BYTES));
    this.#count = Buffer.from(bytes).readDoubleBE();
  }
}

const [id = "", folder = "", ...addresses] = process.argv.slice(2);
const replica = await startReplica({
  id: Number(id),
  members: Object.fromEntries(addresses.map((address, i) => [i + 1, `http://${address}`])),
  machine: new Table(),
  storage: fileStorage(folder),
  transport: httpTransport(),
});
let nextKey = 0;

async function load(inFlight: number, seconds: number): Promise<Load> {
  const startMs = performance.now();
  const latencies: number[] = [];
  const caller = async (): Promise<void> => {
    for (let sentMs = performance.now(); sentMs < startMs + seconds * 1000; sentMs += latencies.at(-1)!) {
      const command = Buffer.allocUnsafe(ROW_BYTES).fill(0);
      command.writeUInt32BE(++nextKey % KEYS);
      await replica.propose(command);
      latencies.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: inFlight }, caller));
  const figures = { commands: latencies.length, seconds: (performance.now() - startMs) / 1000 };
  if (replica.status()?.leader !== 1) throw new Error("the leader has changed");
  return { ...figures, p99: Float64Array.from(latencies).sort()[Math.floor(latencies.length * 0.99)]! };
}

if (id === "1") await replica.read().then(() => replica.transferLeadership(1));
console.log("{}");
for await (const line of createInterface({ input: process.stdin })) {
  const [inFlight = 0, seconds = 0] = line.split(" ").map(Number);
  console.log(JSON.stringify(await load(inFlight, seconds)));
}
process.exit(0);
