// Runs one replica behind an HTTP API, or works on its storage while it is stopped. It reads cluster.json.
import { createReadStream, readdirSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";
import * as replicate from "quorate/replicate";
import { Database } from "./database.mjs";

const USAGE = "node service.mjs start ID PORT | join ID PORT | restore ID FILE | inspect ID | recover ID OLD_CLUSTER";
const [action, idText, argument] = process.argv.slice(2);
const id = Number(idText);
const readCluster = () => JSON.parse(readFileSync("cluster.json", "utf8"));
const { cluster, members, tlsFiles, allowHttp } = readCluster();
const stored = (name) => ({ id, cluster: name, storage: replicate.fileStorage(`data/${name}-${id}`) });
const logger = { debug() {}, info() {}, warn: console.warn, error: console.error };
const place = { ...stored(cluster), members, logger };
const codec = replicate.jsonCodec();
const work = `work/${cluster}-${id}`;
let machine;

// The library calls this once it has locked the storage, and again if a kept database turns out to be wrong.
async function newMachine() {
  await machine?.close();
  machine = new Database(work);
  return machine;
}

async function expireHolds({ signal, propose }) {
  for (;;) {
    const now = Date.now();
    const due = machine.query("SELECT 1 FROM seats WHERE until <= ? LIMIT 1", now);
    if (due.length > 0) await propose({ name: "expire", now });
    await sleep(1000, undefined, { signal });
  }
}

function api(replica) {
  const write = (name, { seat, guest, id }) => replica.propose({ name, seat, guest, now: Date.now() }, { id });
  const routes = {
    "POST /hold": (query) => write("hold", query),
    "POST /book": (query) => write("book", query),
    "GET /seats": () => replica.read().then(() => machine.query("SELECT seat, guest FROM seats ORDER BY seat")),
    "GET /status": () => replica.status(),
    "GET /backup": (_query, response) => replica.read().then(() => pipeline(replica.backup(), response)),
    "POST /add": ({ member, url, voter }) => replica.addMember(Number(member), url, { voter: voter !== "false" }),
    "POST /promote": ({ member }) => replica.promoteMember(Number(member)),
    "POST /remove": ({ member }) => replica.removeMember(Number(member)),
    "POST /reload": () => replica.setUrls(readCluster().members),
  };
  return createServer(async (request, response) => {
    try {
      const { pathname, searchParams } = new URL(request.url, "http://service");
      const route = routes[`${request.method} ${pathname}`];
      if (route === undefined) throw new replicate.Rejection(`there is no ${request.method} ${pathname}`);
      const result = await route(Object.fromEntries(searchParams), response);
      if (!response.headersSent) response.end(`${JSON.stringify(result ?? "done")}\n`);
    } catch (error) {
      const isFinal = error instanceof replicate.Rejection || error.code === "BadOption";
      if (!response.headersSent) response.writeHead(isFinal ? 400 : 503).end(`${error.message}\n`);
    }
  });
}

async function serve() {
  const replica = await replicate.startReplica({
    ...place,
    join: action === "join",
    machine: newMachine,
    quickRestart: (database) => database,
    codec,
    transport: replicate.httpTransport({ tlsFiles, allowHttp }),
    digestEvery: 10_000,
    leaderTask: expireHolds,
  });
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => replica.stop());
  // This process now has the storage's lock, so any other working copy is left over.
  const copies = readdirSync(work).map((name) => join(work, name));
  for (const copy of copies) if (copy !== machine.folder) await rm(copy, { recursive: true, force: true });
  const server = api(replica);
  server.listen(Number(argument), "127.0.0.1", () => console.log(`replica ${id} is listening`));
  const end = await replica.ended;
  server.close();
  if (end.reason === "failed") throw end.error;
  return `replica ${id} was ${end.reason}`;
}

const actions = {
  start: serve,
  join: serve,
  restore: () => replicate.restoreReplica({ ...place, backup: createReadStream(argument) }),
  inspect: () => replicate.inspectReplica(stored(cluster)),
  recover: () => replicate.recoverReplica({ ...place, from: stored(argument), machine: newMachine, codec }),
};
try {
  if (!Object.hasOwn(actions, action) || (action !== "inspect" && !argument)) throw new Error(`usage: ${USAGE}`);
  console.log(await actions[action]());
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
}
await machine?.close();
process.exit();
