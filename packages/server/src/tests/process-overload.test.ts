/**
 * Under overload every request is eventually served, and small ones do not wait for large ones.
 *
 * Runs alone: the member must serve each burst within its request timeout, and the small put must be sent in time.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { get, LabClient, LabCluster, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";

describe("server/process-overload", () => {
  async function lone(t) {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const [member] = cluster.members;
    await member.ready();
    return () => {
      const client = new LabClient(member.place.clientPort);
      t.after(() => client.close());
      return client;
    };
  }

  it("answers twenty thousand puts that come at once", async (t) => {
    const connect = await lone(t);
    const client = connect();
    // Before it is connected, the client itself lets few calls wait.
    await client.ok(KVService.range, get("k"));
    const calls = Array.from({ length: 20_000 }, (_, i) => client.call(KVService.put, put(`k${i % 100}`, "v")));
    const failed = (await Promise.all(calls)).filter(({ response }) => response === undefined);
    assert.deepEqual(failed, []);
  });

  it("writes a small value before many large ones that came first", async (t) => {
    const connect = await lone(t);
    const large = "v".repeat(500_000);
    let written = 0;
    let failed = 0;
    const calls = Array.from({ length: 8 }, connect).flatMap((client, i) =>
      Array.from({ length: 25 }, async () => {
        const { response } = await client.call(KVService.put, put(`large/${i}`, large));
        if (response === undefined) failed++;
        else written++;
      }),
    );
    // All of them are on their way then.
    await Promise.race(calls);
    await connect().ok(KVService.put, put("small", "v"));
    assert.ok(written < 160, `${written} of 200 large values were written first`);
    await Promise.all(calls);
    assert.equal(failed, 0);
    assert.equal((await connect().ok(KVService.range, get("small"))).count, 1);
  });
});
