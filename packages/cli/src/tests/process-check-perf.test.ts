/** `check perf` against a real member. Its verdict depends on the machine, so perf-tally.test.ts tests that. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { suiteCluster } from "@quorate/harness";
import { Ctl } from "../testing/node-ctl.ts";

describe("cli/process-check-perf", () => {
  const cluster = suiteCluster({ mode: "inside", size: 1 });
  const start = (...flags: string[]) =>
    new Ctl({ ETCDCTL_ENDPOINTS: cluster.clientUrls.join() }).start("check", "perf", "--command-timeout=1m", ...flags);

  it("reports, deletes its keys, compacts and defragments", async () => {
    const db = await cluster.connect();
    const { revision } = await db.put("other", "1");
    const { code, out, err } = await start("--duration=1s", "--auto-compact", "--auto-defrag").ended;
    assert.match(out, /^Finished defragmenting.*\n.*Throughput.*\n.*Slowest.*\n.*Stddev.*\n(PASS|FAIL)\n$/, err);
    assert.equal(code, out.endsWith("PASS\n") ? 0 : 1);
    assert.equal((await db.range({ prefix: "/" })).count, 0);
    assert.equal((await db.get("other")).text(), "1");
    await assert.rejects(db.get("other", { revision }), { code: "Compacted" });
  });

  it("deletes its keys after Ctrl-C", async () => {
    const db = await cluster.connect();
    const running = start("--prefix=stopped/", "--duration=10m");
    const count = async () => (await db.range({ prefix: "stopped/" })).count;
    await cluster.members[0].wait("it writes", async () => (await count()) || undefined);
    const { code, out } = await running.stop("SIGINT");
    assert.deepEqual([code, out, await count()], [130, "", 0]);
  });

  it("refuses a prefix that has keys, and an unknown load", async () => {
    const db = await cluster.connect();
    await db.put("used/a", "1");
    for (const [flag, code] of Object.entries({ "--prefix=used/": 3, "--prefix=": 3, "--load=xxl": 4 }))
      assert.equal((await start(flag).ended).code, code, flag);
    assert.equal((await db.get("used/a")).text(), "1");
  });
});
