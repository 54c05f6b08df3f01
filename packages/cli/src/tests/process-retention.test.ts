/** What a developer sees of a member that old revisions are filling. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect } from "@quorate/client";
import { LabCluster } from "@quorate/harness";
import { Ctl } from "../testing/node-ctl.ts";

const ctl = new Ctl({ ETCDCTL_COMMAND_TIMEOUT: "60s" });
const CURE = /--auto-compaction-retention=1h/;

describe("cli/process-retention", () => {
  it("names the cure in the log, the status and the client's error", async (t) => {
    const cluster = await LabCluster.start({ mode: "inside", size: 1, flags: ["--quota-backend-bytes=8000000"] });
    const [member] = cluster.members;
    const db = await connect({ endpoints: [member.clientUrl], timeoutMs: 60_000, connectTimeoutMs: 60_000 });
    t.after(() => db.close().then(() => cluster.stop()));
    const status = async () => (await ctl.run("status", `--endpoints=${member.clientUrl}`)).out;
    const write = async (count) => {
      for (let i = 0; i < count; i++) await db.put("k", "x".repeat(20_000));
    };
    assert.doesNotMatch(await status(), CURE);
    await write(230);
    await member.logged(
      "old revisions are filling the database, and nothing compacts them; set --auto-compaction-retention=1h on each member",
    );
    assert.match(await status(), CURE);
    await assert.rejects(write(Infinity), { reason: "NoSpace", message: CURE });
  });
});
