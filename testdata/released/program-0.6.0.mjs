// A user's program, written against release 0.6.0. It must keep running unchanged.
// `node program-0.6.0.mjs DIR` opens what that release stored in DIR: the folders of three replicas, whose `peers`
// files name the first members. With `write` after DIR, it creates them instead.
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileStorage, jsonCodec, memoryNetwork, startReplica } from "quorate/replicate";

const [dir, mode] = process.argv.slice(2);
const members = { 1: "http://one:1", 2: "http://two:1", 3: "http://three:1" };
const { transport } = memoryNetwork();

/** Starts a replica whose state is a text. Each command is appended to the text, and returns the result. */
function start(id) {
  let text = "";
  const machine = {
    apply: (letter) => (text += letter),
    snapshot: () => Buffer.from(text),
    restore: (bytes) => (text = Buffer.from(bytes).toString()),
  };
  const storage = fileStorage(join(dir, `${id}`));
  return startReplica({ id, members, machine, codec: jsonCodec(), storage, transport, timeoutMs: 60_000 });
}

const replicas = await Promise.all([1, 2, 3].map(start));
if (mode === "write") {
  await replicas[0].propose("a");
  for (const replica of replicas) await replica.read().then(() => replica.snapshot());
  await replicas[0].propose("b");
} else {
  let text = "ab";
  for (const replica of replicas) {
    text += "z";
    assert.equal(await replica.propose("z"), text);
  }
  console.log("the program of 0.6.0 runs on its stored data");
}
await Promise.all(replicas.map((replica) => replica.stop()));
