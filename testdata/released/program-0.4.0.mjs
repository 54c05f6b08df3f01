// A user's program, written against release 0.4.0. It must keep running unchanged.
// `node program-0.4.0.mjs DIR` opens what that release stored in DIR: a replica's backup (format 1), and the folder of
// a restored replica (snapshot format 5). With `write` after DIR, it creates them instead.
import assert from "node:assert/strict";
import { createReadStream } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileStorage, jsonCodec, memoryNetwork, restoreReplica, startReplica } from "quorate/replicate";

const [dir, mode] = process.argv.slice(2);
const backup = join(dir, "jobs.backup");
const place = (cluster) => ({
  id: 1,
  cluster,
  storage: fileStorage(join(dir, cluster)),
  members: { 1: "http://one:1" },
});
const restore = (cluster) => restoreReplica({ ...place(cluster), backup: createReadStream(backup) });

/** Starts a replica whose state is a text. Each command is appended to the text, and returns the result. */
function start(cluster) {
  let text = "";
  const machine = {
    apply: (letter) => (text += letter),
    snapshot: () => Buffer.from(text),
    restore: (bytes) => (text = Buffer.from(bytes).toString()),
  };
  const { transport } = memoryNetwork();
  return startReplica({ ...place(cluster), machine, codec: jsonCodec(), transport, timeoutMs: 60_000 });
}

if (mode === "write") {
  const original = await start("original");
  await original.propose("a", { id: "first" });
  await original.propose("b");
  await writeFile(backup, original.backup());
  await original.stop();
  await restore("restored");
  const restored = await start("restored");
  await restored.propose("c");
  await restored.stop();
} else {
  await restore("restored-again");
  for (const [cluster, text] of Object.entries({ original: "ab", restored: "abc", "restored-again": "ab" })) {
    const replica = await start(cluster);
    assert.equal(await replica.propose("a", { id: "first" }), "a", "a retry returns the stored result");
    assert.equal(await replica.propose("z"), `${text}z`);
    await replica.stop();
  }
  console.log("the program of 0.4.0 runs on its stored data");
}
