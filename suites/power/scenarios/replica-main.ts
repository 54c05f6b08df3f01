/** A key-value service on `quorate/replicate`, with as much of raftexample's flags and API as libraries.ts uses. */
import { createServer, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { fileStorage, httpTransport, jsonCodec, startReplica } from "@quorate/replicate";

type Pair = [key: string, value: string];

const flag = { type: "string", default: "" } as const;
const { values } = parseArgs({
  options: { id: flag, port: flag, cluster: flag, "data-dir": flag, "snapshot-count": flag },
});

let store = new Map<string, string>();
const replica = await startReplica({
  id: Number(values.id),
  members: Object.fromEntries(values.cluster.split(",").map((url, i) => [i + 1, url])),
  machine: {
    version: 1,
    apply: ([key, value]: Pair) => store.set(key, value).size,
    snapshot: () => Buffer.from(JSON.stringify([...store])),
    restore(bytes: Uint8Array) {
      store = new Map(JSON.parse(Buffer.from(bytes).toString()) as Pair[]);
    },
  },
  codec: jsonCodec<Pair>(),
  storage: fileStorage(values["data-dir"]),
  transport: httpTransport(),
  logger: { ...console, debug() {} },
  // Otherwise a command that a new leader has dropped holds up the round for seven seconds.
  timeoutMs: 2_000,
  snapshotEvery: Number(values["snapshot-count"]),
});

async function handle(request: IncomingMessage): Promise<[status: number, body?: string | undefined]> {
  const [key = ""] = (request.url ?? "").split("?");
  if (request.method === "PUT") {
    await replica.propose([key, await text(request)]);
    return [204];
  }
  await replica.read();
  return [store.has(key) ? 200 : 404, store.get(key)];
}

createServer((request, response) => {
  handle(request).then(
    ([status, body]) => response.writeHead(status).end(body),
    () => response.writeHead(503).end(),
  );
}).listen(Number(values.port), "127.0.0.1");

console.error("the replica has ended:", await replica.ended);
process.exit(1);
