import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType } from "@quorate/proto";
import { promiseState } from "@quorate/testkit";
import type { LeaderTerm } from "../replica.ts";
import { Cluster, MEMBERS, Sentence, text } from "../testing/cluster.ts";

/** Returns a cluster that replica 1 leads, and the runs of its task. */
async function withTask(work: (run: number) => unknown = () => {}): Promise<[Cluster, LeaderTerm<string>[]]> {
  const cluster = await Cluster.of([2, 3]);
  await cluster.lead(2);
  const runs: LeaderTerm<string>[] = [];
  await cluster.start(1, { leaderTask: (leader) => work(runs.push(leader)) });
  await cluster.lead(1);
  await cluster.say(1, "a");
  return [cluster, runs];
}

describe("replicate/leadership", () => {
  for (const ids of [[1], [1, 2, 3]])
    it(`reports nothing during a slow start, and leads only with its whole state, among ${ids.length}`, async () => {
      const members = Object.fromEntries(ids.map((id) => [id, MEMBERS[id] as string]));
      const cluster = await Cluster.of(ids, { members, snapshotEvery: 5 });
      for (const word of "abcd") await cluster.say(1, word);
      await cluster.wait(500);
      const { world } = cluster;
      await world.kill(1);
      const machine = new Sentence();
      machine.restore = (bytes) => world.sleep(1, 5_000).then(() => Sentence.prototype.restore.call(machine, bytes));
      const seen: string[] = [];
      const starting = world.start({
        ...{ id: 1, members, machine },
        onLeaderChange: ({ isLeader }) => (isLeader || seen.length === 0) && seen.push(`event ${machine.words}`),
        leaderTask: () => seen.push(`task ${machine.words}`),
      });
      const replica = await world.until(starting.finally(() => seen.push("started")));
      await world.until(replica.transferLeadership(1));
      await cluster.wait(500);
      assert.deepEqual(seen, ["started", "event a,b,c,d", "task a,b,c,d"]);
    });

  it("reports a new leader only when it has applied what the old one acknowledged", async () => {
    const cluster = await Cluster.of([2, 3]);
    await cluster.lead(2);
    const seen: unknown[] = [];
    const look = (): number => seen.push(cluster.machines.get(1)?.words.join());
    await cluster.start(1, { onLeaderChange: ({ isLeader }) => isLeader && look(), leaderTask: look });
    await cluster.wordsAt(1);
    cluster.world.filter = (message) => (message.to === 1n ? { ...message, commit: 0 } : message);
    await cluster.say(2, "a");
    await cluster.lead(1);
    await cluster.wait(500);
    assert.deepEqual(seen, ["a", "a"]);
  });

  it("neither forwards nor repeats the commands of a deposed leader's task", async () => {
    const [cluster, runs] = await withTask();
    const { propose, signal } = runs[0]!;
    assert.equal(await cluster.world.until(propose(text("b"))), "a b");
    cluster.world.network.cut(1);
    const expired = assert.rejects(propose(text("expire")), { code: "OutcomeUnknown" });
    await cluster.say(2, "renew");
    cluster.world.network.heal(1);
    await cluster.world.until(expired);
    assert.ok(signal.aborted);
    await cluster.lead(1);
    await cluster.wait(3_000);
    await assert.rejects(propose(text("late")), { code: "Aborted" });
    assert.equal(await cluster.world.until(runs[1]!.propose(text("c"))), "a b renew c");
  });

  it("refuses a command that is proposed when the news of another leader is already queued", async () => {
    const [cluster, runs] = await withTask();
    let refused: Promise<void> | undefined;
    cluster.world.filter = (message) => {
      if (message.to !== 1n || message.term <= runs[0]!.term) return message;
      if (message.type !== MessageType.MsgApp) return refused && message;
      assert.ok(refused !== undefined || !runs[0]!.signal.aborted);
      refused ??= assert.rejects(runs[0]!.propose(text("expire")), { code: "Aborted" });
      return message;
    };
    await cluster.lead(2);
    assert.equal(await cluster.say(1, "renew"), "a renew");
    assert.ok(refused !== undefined);
    await refused;
  });

  it("starts a failed task again after a pause, and aborts it when the replica stops", async () => {
    const [cluster, runs] = await withTask((run) => assert.ok(run > 1, "a bug"));
    const aborted = (): boolean[] => runs.map(({ signal }) => signal.aborted);
    assert.deepEqual([aborted(), cluster.at(1).status()?.leaderTaskError], [[true], "a bug"]);
    await cluster.wait(3_000);
    assert.deepEqual(aborted(), [true, false]);
    const stopped = cluster.at(1).stop();
    assert.deepEqual(aborted(), [true, true]);
    await cluster.world.until(stopped);
  });

  it("waits for an aborted task before it starts the next, and before it has stopped", async () => {
    const finish: (() => void)[] = [];
    const [cluster, runs] = await withTask(() => new Promise((done) => finish.push(done)));
    for (const id of [2, 1]) await cluster.lead(id);
    await cluster.wait(500);
    assert.equal(runs.length, 1);
    finish[0]!();
    await cluster.wait(500);
    const stopped = cluster.at(1).stop();
    await cluster.wait(2_000);
    assert.deepEqual([runs.length, await promiseState(stopped)], [2, "pending"]);
    finish[1]!();
    await cluster.wait(20);
    assert.equal(await promiseState(stopped), "done");
  });

  it("does not hang for a task that ignores its signal, or that awaits stop()", async () => {
    const [cluster] = await withTask((run) => (run === 1 ? new Promise(() => {}) : cluster.at(1).stop()));
    for (const id of [2, 1]) await cluster.lead(id);
    assert.deepEqual(await cluster.ended(1), { reason: "stopped" });
  });

  for (const caller of [1, 2])
    it(`keeps writing while replica ${caller} asks for a transfer to a dead replica`, async () => {
      const [cluster] = await withTask();
      const { world } = cluster;
      await world.kill(3);
      const failed = assert.rejects(cluster.at(caller).transferLeadership(3), { code: "TimedOut" });
      while ((await promiseState(failed)) === "pending") {
        const startedMs = world.nowMs;
        await cluster.say(1, "b");
        assert.ok(world.nowMs - startedMs < 500);
        await cluster.wait(200);
      }
      await failed;
    });

  it("does not make an aborted transfer when its target returns", async () => {
    const [cluster] = await withTask();
    await cluster.world.kill(3);
    const abort = new AbortController();
    const transfer = cluster.at(1).transferLeadership(3, { signal: abort.signal });
    await cluster.wait(300);
    abort.abort();
    await assert.rejects(transfer, { code: "Aborted" });
    await cluster.start(3);
    await cluster.wait(3_000);
    assert.equal(cluster.at(3).status()?.leader, 1);
  });

  it("reports a task's exception for five minutes, and not for the rest of the term", async () => {
    const [cluster, runs] = await withTask((run) => assert.ok(run > 1, "a bug"));
    await cluster.world.pass(290_000);
    assert.equal(cluster.at(1).status()?.leaderTaskError, "a bug");
    await cluster.world.pass(10_000);
    assert.deepEqual([runs[1]?.signal.aborted, cluster.at(1).status()?.leaderTaskError], [false, undefined]);
  });
});
