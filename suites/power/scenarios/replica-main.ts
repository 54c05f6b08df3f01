/** A key-value service on `quorate/replicate`, with as much of raftexample's flags and API as libraries.ts uses. */
import { createServer, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { fileStorage, httpTransport, jsonCodec, startReplica } from "@quorate/replicate";
import { FileMachine, type Pair } from "./file-machine.ts";

const flag = { type: "string", default: "" } as const;
const { values } = parseArgs({
  options: { id: flag, port: flag, cluster: flag, "data-dir": flag, "snapshot-count": flag },
});

let machine: FileMachine;
const replica = await startReplica({
  id: Number(values.id),
  members: Object.fromEntries(values.cluster.split(",").map((url, i) => [i + 1, url])),
  machine() {
    machine = new FileMachine(`${values["data-dir"]}-work`);
    return machine;
  },
  quickRestart: (own) => own,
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
  const value = machine.get(key);
  return [value === undefined ? 404 : 200, value];
}

createServer((request, response) => {
  handle(request).then(
    ([status, body]) => response.writeHead(status).end(body),
    () => response.writeHead(503).end(),
  );
}).listen(Number(values.port), "127.0.0.1");

process.once("SIGTERM", () => void replica.stop());
const end = await replica.ended;
console.error("the replica has ended:", end);
process.exit(end.reason === "stopped" ? 0 : 1);
