/** Which embedded members write on their host's thread. None may sync there. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { describe, it } from "node:test";
import { freePort, tempFolder } from "@quorate/testkit";
import { startMember } from "../embed.ts";

/** Starts a member and writes a key. Counts the threads that this starts, and the log's syncs on this thread. */
async function costOf(t, options) {
  let threads = 0;
  const count = () => threads++;
  process.on("worker", count);
  const datasync = t.mock.method(fs, "fdatasyncSync");
  syncBuiltinESMExports();
  const member = await startMember(options);
  t.after(() => member.close());
  await member.client({ timeoutMs: 60_000 }).put("a", "1");
  process.off("worker", count);
  return { threads, syncs: datasync.mock.callCount() };
}

describe("server/embed/node-embed-threads", () => {
  it("starts no thread for temporary data, and does not sync it", async (t) => {
    assert.deepEqual(await costOf(t, {}), { threads: 0, syncs: 0 });
  });

  it("writes data that is kept on two threads", async (t) => {
    assert.deepEqual(await costOf(t, { dataDir: tempFolder() }), { threads: 2, syncs: 0 });
  });

  it("does the same for temporary data that members in other processes may rely on", async (t) => {
    const peerPort = await freePort();
    const flags = { "initial-cluster": `default=http://127.0.0.1:${peerPort}` };
    assert.deepEqual(await costOf(t, { peerPort, flags }), { threads: 2, syncs: 0 });
  });
});
