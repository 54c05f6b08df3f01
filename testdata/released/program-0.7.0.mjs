// A user's program, written against release 0.7.0. It must keep running unchanged.
// `node program-0.7.0.mjs DIR` opens what that release stored in DIR: a voter and a non-voter, each with the record of
// a clean stop (format 1) and the file of its machine. With `write` after DIR, it creates them instead.
import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileStorage, jsonCodec, memoryNetwork, startReplica } from "quorate/replicate";

const [dir, mode] = process.argv.slice(2);
const { transport } = memoryNetwork();
let rebuilt = 0;

/** Starts a replica whose state is a text. Each command is appended to the text, and returns the result. */
function start(id) {
  let text = "";
  const machine = {
    version: 1,
    apply: (letter) => (text += letter),
    snapshot: () => Buffer.from(text),
    restore(bytes) {
      rebuilt++;
      text = Buffer.from(bytes).toString();
    },
  };
  const quickRestart = {
    suspend: (token) => writeFileSync(join(dir, token), text),
    resume(token) {
      if (!existsSync(join(dir, token))) return false;
      text = readFileSync(join(dir, token), "utf8");
      rmSync(join(dir, token));
      return true;
    },
  };
  const members = { 1: "http://one:1", ...(id === 2 && { 2: "http://two:1" }) };
  const ports = { storage: fileStorage(join(dir, `${id}`)), transport, timeoutMs: 60_000 };
  return startReplica({ id, members, join: id === 2, machine, quickRestart, codec: jsonCodec(), ...ports });
}

const one = await start(1);
if (mode === "write") await one.addMember(2, "http://two:1", { voter: false });
const two = await start(2);
if (mode === "write") {
  await two.propose("a");
  for (const replica of [one, two]) await replica.snapshot();
  await two.propose("b", { id: "first" });
} else {
  assert.equal(rebuilt, 0);
  assert.deepEqual(one.status().nonVoters, [2]);
  assert.equal(await two.propose("z"), "abz");
  assert.equal(await two.propose("b", { id: "first" }), "ab");
  await one.setUrls({ 2: "http://two:2" });
  await one.promoteMember(2);
  console.log("the program of 0.7.0 runs on its stored data");
}
await Promise.all([one.stop(), two.stop()]);
