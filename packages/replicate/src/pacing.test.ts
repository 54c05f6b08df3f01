import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType, newEntry, newMessage } from "@quorate/proto";
import { ProgressState } from "@quorate/raft";
import { Pacing } from "./pacing.ts";
import { Cluster, text } from "./testing/cluster.ts";

/** Runs 40 commands in 4 ms, in which member 2 is faster than member 3. Returns how often each was written to. */
function series(sliceMs, proposer) {
  let [nowMs, index, wake] = [0, 0, undefined];
  const got = { 2: { writes: 0, last: 0, commit: 0 }, 3: { writes: 0, last: 0, commit: 0 } };
  const after = (_, callback) => {
    wake = callback;
    return () => {};
  };
  const withProgress = (visit) => {
    for (const id of [2n, 3n]) visit(id, { match: id === 2n ? index : 0, state: ProgressState.Replicate });
  };
  const send = (messages) => {
    for (const to of new Set(messages.map((m) => m.to))) got[to].writes++;
    for (const m of messages) {
      assert.equal(m.index, got[m.to].last);
      Object.assign(got[m.to], { last: m.index + m.entries.length, commit: m.commit });
    }
  };
  const pacing = new Pacing({
    memberId: 1n,
    node: { withProgress },
    host: { now: () => nowMs, after },
    send,
    onFailed: assert.fail,
  });
  const append = (entries) =>
    pacing.send([2n, 3n].map((to) => newMessage({ type: MessageType.MsgApp, to, index, commit: index, entries })));
  for (let n = 0; n < 100; n++) pacing.applied(sliceMs);
  for (; index < 40; nowMs += 0.1) {
    if (proposer !== undefined) pacing.proposedBy(proposer);
    append([newEntry()]);
    pacing.committed(++index, 3);
    append([]);
  }
  const writes = [got[2].writes, got[3].writes];
  nowMs += 5;
  wake?.();
  assert.deepEqual([got[2].commit, got[3].commit], [40, 40]);
  return writes;
}

describe("replicate/pacing", () => {
  it("wakes the quorum once for each quick command, and the spare follower rarely", () => {
    const [needed, spare] = series(0.01);
    assert.ok(needed <= 41 && spare <= 3, `${needed} and ${spare}`);
  });

  it("holds nothing back from a follower with a caller", () => assert.equal(series(0.01, 3n)[1], 80));

  it("holds nothing back if commands are slow", () => assert.deepEqual(series(1), [80, 80]));

  for (const caller of [1, 3])
    it(`tells a member of its removal by ${caller} before the transport forgets it`, async () => {
      const cluster = await Cluster.of([1, 2, 3], { heartbeatMs: 20 });
      const { world } = cluster;
      await cluster.lead(1);
      const hasForgotten = (id) => cluster.at(id).status().members[3] === undefined;
      world.filter = (m) => (m.to === 3n && hasForgotten(Number(m.from)) ? undefined : m);
      let removal: Promise<void> | undefined;
      for (let n = 0; n < 1_000 && !hasForgotten(1); n++) {
        if (n === 30) removal = cluster.at(caller).removeMember(3);
        void cluster.at(1).propose(text("a"));
        await world.pass(0.5);
      }
      await world.until(removal);
      assert.equal((await cluster.ended(3)).reason, "removed");
    });
});
