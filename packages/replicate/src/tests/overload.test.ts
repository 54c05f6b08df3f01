/** Single cases of the rules for overload. The random schedules check the rates (testing/schedules/overload.ts). */
import assert from "node:assert/strict";
import { setMaxListeners } from "node:events";
import { describe, it } from "node:test";
import { MessageType } from "@quorate/proto";
import { LIMITS } from "../limits.ts";
import { Cluster, Sentence, text, url } from "../testing/cluster.ts";

/** Returns a cluster that replica 1 leads, and in which all replicas are current. */
async function ledByOne(overrides = {}): Promise<Cluster> {
  const cluster = await Cluster.of([1, 2, 3], overrides);
  await cluster.lead(1);
  for (const id of [1, 2, 3]) await cluster.wordsAt(id);
  return cluster;
}

const codeOf = (call: Promise<unknown>): Promise<string> => call.then(() => "ok").catch((error) => error.code);

describe("replicate/overload", () => {
  for (const caller of [1, 2])
    it(`does not repeat a command of replica ${caller} that waits in the leader's log`, async () => {
      const cluster = await ledByOne();
      const before = cluster.at(1).status().committed;
      cluster.world.filter = (m) => (m.type === MessageType.MsgApp ? undefined : m);
      const result = cluster.at(caller).propose(text("a"));
      await cluster.wait(5_000);
      cluster.world.filter = (m) => m;
      assert.equal(await cluster.world.until(result), "a");
      await cluster.wait(500);
      assert.equal(cluster.at(1).status().committed, before + 1);
    });

  it("repeats a forwarded command as soon as a later one shows that it was lost", async () => {
    const cluster = await ledByOne();
    cluster.world.filter = (m) => (m.type === MessageType.MsgProp ? undefined : m);
    const lost = cluster.at(2).propose(text("a"));
    await cluster.wait(100);
    cluster.world.filter = (m) => m;
    const sinceMs = cluster.world.nowMs;
    await cluster.say(2, "b");
    assert.equal(await cluster.world.until(lost), "b a");
    assert.ok(cluster.world.nowMs - sinceMs < 1_500);
  });

  it("tells every follower of a commit before the leader runs the command", async () => {
    const told = new Map();
    const untold = [];
    class Checking extends Sentence {
      override apply(command: Uint8Array, index: number): string {
        for (const id of [2n, 3n]) if ((told.get(id) ?? 0) < index) untold.push(`${id}: ${index}`);
        return super.apply(command);
      }
    }
    const cluster = await ledByOne({ make: (id) => (id === 1 ? new Checking() : new Sentence()) });
    cluster.world.filter = (m) => {
      if (m.type === MessageType.MsgApp) told.set(m.to, m.commit);
      return m;
    };
    for (let n = 0; n < 200; n++) {
      void cluster.at(1).propose(text("a"));
      await cluster.world.pass(0.5);
    }
    await cluster.say(1, "b");
    assert.deepEqual(untold, []);
  });

  it("gives the places of commands that timed out without a leader to later ones", async () => {
    const cluster = await Cluster.of([1]);
    for (let round = 0; round < 2; round++) {
      const calls = Array.from({ length: 9_000 }, () => codeOf(cluster.at(1).propose(text("a"))));
      assert.deepEqual(new Set(await cluster.world.until(Promise.all(calls))), new Set(["TimedOut"]));
    }
  });

  it("bounds the bytes of pending commands, and lets the event loop run between two refusals", async () => {
    const cluster = new Cluster({ members: { 1: url(1) } });
    cluster.world.limits = { ...LIMITS, pendingBytes: 1_000 };
    const replica = await cluster.start(1);
    await cluster.wordsAt(1);
    const first = replica.propose(text("a".repeat(600)));
    const second = codeOf(replica.propose(text("b".repeat(600))));
    assert.equal(await Promise.race([second, new Promise((done) => setImmediate(done, "waiting"))]), "waiting");
    assert.equal(await cluster.world.until(second), "Busy");
    await cluster.world.until(first);
    assert.equal(await cluster.world.until(codeOf(replica.propose(text("b".repeat(600))))), "ok");
  });

  it("finishes a large burst at a replica that is two long round trips from a commit", async () => {
    const cluster = await ledByOne({
      heartbeatMs: 400,
      make: () => Object.assign(new Sentence(), { apply: () => "" }),
    });
    const { world } = cluster;
    const peers = new Map();
    for (const id of [1, 2, 3]) peers.set(BigInt(id), cluster.at(id).member);
    world.filter = (m) => void world.sleep(Number(m.to), 350).then(() => peers.get(m.to).receive(m));
    // Only a new run measures its distance again.
    await cluster.restart(2);
    peers.set(2n, cluster.at(2).member);
    await cluster.wait(5_000);
    await cluster.wordsAt(2);
    const calls = Array.from({ length: 12_000 }, () => codeOf(cluster.at(2).propose(new Uint8Array(128))));
    assert.deepEqual(new Set(await world.until(Promise.all(calls))), new Set(["ok"]));
  });

  it("does not repeat the commands that the next leader already has", async () => {
    const cluster = await ledByOne();
    const before = cluster.at(1).status().committed;
    cluster.world.filter = (m) => (m.type === MessageType.MsgAppResp ? undefined : m);
    const results = Promise.all(["a", "b", "c"].map((word) => cluster.at(2).propose(text(word))));
    await cluster.wait(300);
    await cluster.world.kill(1);
    cluster.world.filter = (m) => m;
    assert.deepEqual(await cluster.world.until(results), ["a", "a b", "a b c"]);
    await cluster.wait(500);
    // The new leader adds an empty entry.
    assert.equal(cluster.at(2).status().committed, before + 4);
  });

  it("refuses no patient caller because others give up at once", async () => {
    const cluster = await ledByOne({ make: () => Object.assign(new Sentence(), { apply: () => "" }) });
    const patient = [];
    for (let step = 0; step < 200; step++) {
      const controller = new AbortController();
      void codeOf(cluster.at(2).propose(text("a"), { signal: controller.signal }));
      await cluster.world.pass(10);
      controller.abort();
      for (let n = 0; step % 50 === 49 && n < 300; n++)
        patient.push(codeOf(cluster.at(2).propose(new Uint8Array(5_000), { signal: new AbortController().signal })));
      await cluster.wait(40);
    }
    assert.deepEqual(new Set(await cluster.world.until(Promise.all(patient))), new Set(["ok"]));
  });

  it("refuses nothing of a burst after a program has cancelled another", async () => {
    class Slow extends Sentence {
      override apply(): string {
        cluster.world.spend(10);
        return "";
      }
    }
    const cluster = await Cluster.of([1], { members: { 1: url(1) }, make: () => new Slow() });
    await cluster.say(1, "a");
    const burst = (count, signal) =>
      Array.from({ length: count }, () => codeOf(cluster.at(1).propose(text("a"), { signal })));
    const controller = new AbortController();
    setMaxListeners(0, controller.signal);
    cluster.world.stall(1);
    const cancelled = burst(80, controller.signal);
    await cluster.wait(1_000);
    controller.abort();
    cluster.world.resume(1);
    assert.deepEqual(new Set(await Promise.all(cancelled)), new Set(["OutcomeUnknown"]));
    await cluster.wait(200);
    const calls = Array.from({ length: 550 }, () => burst(1, new AbortController().signal)).flat();
    assert.deepEqual(new Set(await cluster.world.until(Promise.all(calls))), new Set(["ok"]));
  });
});
