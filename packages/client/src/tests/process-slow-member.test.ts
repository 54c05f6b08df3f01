/**
 * The client beside a member that has 5 % of a core.
 *
 * Runs alone: the client notices the starved member only while the others respond several times faster.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LabCluster, starve } from "@quorate/harness";
import { encodeUtf8, KVService, newPutRequest } from "@quorate/proto";
import { skipWithoutLinux, until } from "@quorate/testkit";
import { collect, LONG, times } from "../testing/node-suite.ts";

const CALLS = 12;

describe("client/slow-member", () => {
  it("leaves a starved member, and returns when it has recovered", { skip: skipWithoutLinux("SIGSTOP") }, async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, flags: ["--election-timeout=3000"] });
    // The client disconnects from a member that does not know the history ID yet, and a starved one reconnects slowly.
    await Promise.all(cluster.members.map((one) => one.logged("this member holds history")));
    const member = (await cluster.followers())[0]!;
    const id = (await member.ready()).header!.memberId;
    const db = await cluster.connect();
    await until(() => db.endpoints.every(({ state }) => state === "ready"), "three ready endpoints");
    // Members take turns, so each has one.
    const watches = times(3, () => db.watch({ key: "key" }));
    await Promise.all(watches.map(({ ready }) => ready));
    const lock = await db.lock("lock", LONG);

    let writes = 0;
    const put = async (): Promise<bigint> => {
      writes++;
      return (await db.call(KVService.put, newPutRequest({ key: encodeUtf8("key") }))).header!.memberId;
    };
    const usesMember = async (): Promise<boolean> => {
      const ids = [];
      for (let i = 0; i < CALLS; i++) ids.push(await put());
      return ids.includes(id);
    };
    const isSlow = (): boolean => db.endpoints.some(({ url, isSlow }) => isSlow && url === member.clientUrl);

    const recover = starve(member.process.child);
    try {
      await cluster.wait("the client has left the member", async () => ((await put()) && isSlow()) || undefined);
      assert.equal(await usesMember(), false);
    } finally {
      recover();
    }
    await cluster.wait("the client uses the member again", async () => (await usesMember()) || undefined);

    const versions = times(writes, (i) => i + 1);
    assert.equal((await db.get("key"))?.version, writes);
    for (const watch of watches)
      assert.deepEqual(
        (await collect(watch, writes)).map(({ version }) => version),
        versions,
      );
    assert.equal(lock.signal.aborted, false);
  });
});
