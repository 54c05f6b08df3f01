// One of three replicas of a counter: node counter.mjs ID PORT. A POST adds 1, and a GET reads the count.
import { createServer } from "node:http";
import { fileStorage, httpTransport, jsonCodec, startReplica } from "quorate/replicate";

const [id, port] = process.argv.slice(2).map(Number);
const peerPorts = (process.env.PEER_PORTS ?? "7001,7002,7003").split(",");
const url = (member) => `http://127.0.0.1:${peerPorts[member - 1]}`;
let count;

const replica = await startReplica({
  id,
  members: { 1: url(1), 2: url(2), 3: url(3) },
  machine() {
    count = 0;
    return {
      apply: (command) => (count += command.add),
      // Snapshots let the library shorten its log, and bring a replica up to date.
      snapshot: () => Buffer.from(String(count)),
      restore: (bytes) => (count = Number(Buffer.from(bytes).toString())),
    };
  },
  codec: jsonCodec(),
  storage: fileStorage(`counter-${id}`),
  transport: httpTransport(),
});

async function handle(request) {
  if (request.method === "POST") return replica.propose({ add: 1 }); // resolves to the result of apply
  await replica.read(); // waits until this replica has applied every earlier command
  return count;
}

const server = createServer((request, response) => {
  handle(request).then(
    (value) => response.end(`${value}\n`),
    (error) => response.writeHead(503).end(`${error.message}\n`),
  );
}).listen(port, "127.0.0.1", () => console.log(`replica ${id} is listening`));

console.log("the replica has stopped:", await replica.ended);
server.close();
