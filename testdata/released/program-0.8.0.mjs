// A user's program, written against release 0.8.0. It must keep running unchanged.
// `node program-0.8.0.mjs DIR` opens what that release stored in DIR: two single replicas, each with the record of a
// clean stop (format 2) and the file of its machine. With `write` after DIR, it creates them instead.
import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileStorage, jsonCodec, memoryNetwork, startReplica } from "quorate/replicate";

const [dir, mode] = process.argv.slice(2);

/** Each command is appended to a text, and returns the result. */
class Letters {
  version = 1;
  text = "";
  constructor(name) {
    this.pathOf = (token) => join(dir, `${name}-${token}`);
    // The file of the replica "cut" loses its end.
    this.keptLength = name === "cut" ? 1 : undefined;
  }
  apply = (letter) => (this.text += letter);
  snapshot = () => Buffer.from(this.text);
  restore = (bytes) => (this.text = Buffer.from(bytes).toString());
  digest = () => this.text;
  suspend = (token) => writeFileSync(this.pathOf(token), this.text.slice(0, this.keptLength));
  resume(token) {
    if (!existsSync(this.pathOf(token))) return false;
    this.text = readFileSync(this.pathOf(token), "utf8");
    rmSync(this.pathOf(token));
    return true;
  }
}

for (const name of ["whole", "cut"]) {
  const replica = await startReplica({
    id: 1,
    members: { 1: "http://one:1" },
    machine: () => new Letters(name),
    quickRestart: (machine) => machine,
    codec: jsonCodec(),
    storage: fileStorage(join(dir, name)),
    transport: memoryNetwork().transport,
    heartbeatMs: 10,
    timeoutMs: 60_000,
  });
  if (mode === "write") {
    await replica.propose("a");
    await replica.snapshot();
    await replica.propose("b", { id: "first" });
  } else {
    assert.equal(replica.status().resumed, name === "whole");
    assert.equal(await replica.propose("z"), "abz");
    assert.equal(await replica.propose("b", { id: "first" }), "ab");
  }
  await replica.stop();
}
if (mode !== "write") console.log("the program of 0.8.0 runs on its stored data");
