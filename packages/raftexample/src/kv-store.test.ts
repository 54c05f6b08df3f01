import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Slab, silentTrace } from "@quorate/base";
import { promiseState } from "@quorate/testkit";
import { Channel } from "./channel.ts";
import { encodePut } from "./kv-codec.ts";
import { type Commit, type CommittedEntry, KvStore, MAX_PENDING_WRITES, type ProposeRequest } from "./kv-store.ts";

const slab = new Slab(1_024);
const TIMEOUT_MS = 7_000;
const OWN = Uint8Array.from([1, 2, 3, 4, 5, 6, 7, 8]);
const FOREIGN = Uint8Array.from([1, 2, 3, 4, 5, 6, 7, 9]);
const text = (value: string): Uint8Array => new TextEncoder().encode(value);

/** A store between two channels; what it proposes waits here until the test commits it. */
class Harness {
  nowMs = 1_000;
  readonly proposals: ProposeRequest[] = [];
  readonly proposeC = new Channel<ProposeRequest>("proposeC");
  readonly commitC = new Channel<Commit>("commitC");
  readonly traced: string[] = [];
  readonly store: KvStore;
  #index = 0;

  constructor(isTraced = false) {
    this.proposeC.receive((request) => void this.proposals.push(request));
    const trace = {
      active: isTraced,
      emit: (name: string, member: bigint, fields: object) =>
        void this.traced.push(`${name} ${member} ${JSON.stringify(fields)}`),
    };
    const init = { origin: OWN, memberId: 3n, trace: isTraced ? trace : silentTrace, timeoutMs: TIMEOUT_MS };
    this.store = new KvStore({ ...init, now: () => this.nowMs }, this.proposeC, this.commitC);
  }

  commit(...data: Uint8Array[]): void {
    this.commitC.send(data.map((each): CommittedEntry => ({ term: 2, index: ++this.#index, data: each })));
  }

  commitProposal(at: number): void {
    this.commit((this.proposals[at] as ProposeRequest).data);
  }
}

describe("raftexample/kv-store", () => {
  it("fails a write that was lost with its leader once the new leader has caught up, and keeps the others", async () => {
    const proposeC = new Channel<ProposeRequest>("proposeC");
    const requests: ProposeRequest[] = [];
    proposeC.receive((request) => void requests.push(request));
    const options = { origin: new Uint8Array(8), memberId: 1n, trace: silentTrace, now: () => 0, timeoutMs: 7_000 };
    const store = new KvStore(options, proposeC, new Channel<Commit>("commitC"));
    const commit = (n: number) => store.readCommits([{ term: 2, index: n + 1, data: requests[n]?.data as Uint8Array }]);
    store.leaderChanged(2n, () => Promise.resolve());
    const [committed, lost, queued] = ["a", "b", "c"].map((key) => store.propose(key, new Uint8Array(1)));
    for (const { accepted } of requests.slice(0, 2)) accepted?.();
    store.leaderChanged(0n, () => Promise.resolve());
    requests[2]?.accepted?.();
    store.leaderChanged(3n, async () => commit(0));
    await assert.rejects(lost as Promise<void>, { message: "the leader changed; the write may still take effect" });
    commit(2);
    await Promise.all([committed, queued]);
  });

  it("settles a write once it is applied here, not before", async () => {
    const h = new Harness();
    const write = h.store.propose("a", text("1"));
    assert.equal(await promiseState(write), "pending");
    assert.equal(h.store.lookup("a"), undefined);
    h.commitProposal(0);
    assert.equal(await promiseState(write), "done");
    assert.deepEqual(h.store.lookup("a"), text("1"));
  });

  it("applies in log order, and completes each write by its sequence number", async () => {
    const h = new Harness();
    const writes = ["1", "2", "3"].map((value) => h.store.propose("a", text(value)));
    h.commitProposal(2);
    assert.deepEqual(await Promise.all(writes.map(promiseState)), ["pending", "pending", "done"]);
    h.commit(...[1, 0].map((at) => (h.proposals[at] as ProposeRequest).data));
    assert.deepEqual(await Promise.all(writes.map(promiseState)), ["done", "done", "done"]);
    assert.deepEqual(h.store.lookup("a"), text("1"));
  });

  it("applies another member's write without completing its own with the same sequence number", async () => {
    const h = new Harness();
    const write = h.store.propose("mine", text("1"));
    h.commit(encodePut({ origin: FOREIGN, sequence: 1, key: "theirs", value: text("2") }, slab));
    assert.deepEqual(h.store.lookup("theirs"), text("2"));
    assert.equal(await promiseState(write), "pending");
    h.commitProposal(0);
    assert.equal(await promiseState(write), "done");
  });

  it("treats a replayed write of an earlier run, which has another origin, as foreign", async () => {
    const before = new Harness();
    void before.store.propose("a", text("old"));
    const replayed = (before.proposals[0] as ProposeRequest).data.slice();
    replayed[0] = 99;
    const after = new Harness();
    const write = after.store.propose("b", text("new"));
    after.commit(replayed);
    assert.equal(await promiseState(write), "pending");
    assert.deepEqual(after.store.lookup("a"), text("old"));
  });

  it("settles a write once, however often it comes out of the log", async () => {
    const h = new Harness();
    const write = h.store.propose("a", text("1"));
    h.commitProposal(0);
    h.commitProposal(0);
    h.proposals[0]?.dropped("too late");
    h.nowMs += 10 * TIMEOUT_MS;
    h.store.expire();
    h.store.stop();
    assert.equal(await promiseState(write), "done");
  });

  it("fails a write that raft drops, with raft's reason", async () => {
    const h = new Harness();
    const write = h.store.propose("a", text("1"));
    h.proposals[0]?.dropped("raft proposal dropped");
    assert.equal(await promiseState(write), "Dropped: raft proposal dropped");
  });

  it("fails a write at its deadline, not a moment earlier, and keeps the younger ones", async () => {
    const h = new Harness();
    const first = h.store.propose("a", text("1"));
    h.nowMs += 10;
    const second = h.store.propose("b", text("2"));
    h.nowMs = 1_000 + TIMEOUT_MS - 0.001;
    h.store.expire();
    assert.equal(await promiseState(first), "pending");
    h.nowMs = 1_000 + TIMEOUT_MS;
    h.store.expire();
    assert.equal(await promiseState(first), "TimedOut: not committed in time; it may still take effect");
    assert.equal(await promiseState(second), "pending");
    // It may indeed still take effect.
    h.commitProposal(0);
    assert.deepEqual(h.store.lookup("a"), text("1"));
  });

  it("fails pending writes when it stops, and new ones once the channel is closed", async () => {
    const h = new Harness();
    const waiting = h.store.propose("a", text("1"));
    h.store.stop();
    assert.equal(await promiseState(waiting), "Stopped: this member is stopping");
    h.proposeC.close();
    assert.equal(await promiseState(h.store.propose("b", text("2"))), "Stopped: this member is stopping");
    assert.equal(h.proposals.length, 1);
  });

  it(`allows ${MAX_PENDING_WRITES} pending writes, rejects the next, and accepts again once one completes`, async () => {
    const h = new Harness();
    const writes = Array.from({ length: MAX_PENDING_WRITES }, () => h.store.propose("a", new Uint8Array(0)));
    assert.equal(await promiseState(h.store.propose("b", text("1"))), "Busy: too many writes are waiting");
    assert.equal(h.proposals.length, MAX_PENDING_WRITES);
    h.commitProposal(0);
    await writes[0];
    const next = h.store.propose("b", text("1"));
    h.commitProposal(MAX_PENDING_WRITES);
    assert.equal(await promiseState(next), "done");
    const rest = Promise.allSettled(writes);
    h.store.stop();
    assert.equal((await rest).filter(({ status }) => status === "rejected").length, MAX_PENDING_WRITES - 1);
  });

  it("does not share memory with an entry", () => {
    const h = new Harness();
    const data = encodePut({ origin: FOREIGN, sequence: 1, key: "a", value: text("1") }, slab);
    h.commit(data);
    data.fill(0);
    assert.deepEqual(h.store.lookup("a"), text("1"));
  });

  it("counts its keys, and distinguishes an empty value from a missing one", () => {
    const h = new Harness();
    for (const [key, value] of [
      ["a", ""],
      ["b", "1"],
      ["a", ""],
    ] as const) {
      h.commit(encodePut({ origin: FOREIGN, sequence: 1, key, value: text(value) }, slab));
    }
    assert.equal(h.store.size, 2);
    assert.deepEqual(h.store.lookup("a"), new Uint8Array(0));
    assert.equal(h.store.lookup("c"), undefined);
  });

  it("throws for an entry that is not a proposal", () => {
    const h = new Harness();
    assert.throws(() => h.commit(text("short")), { code: "Malformed" });
  });

  it("traces a write when it is proposed and when it is applied", () => {
    const h = new Harness(true);
    void h.store.propose("key", text("1"));
    h.commitProposal(0);
    assert.deepEqual(h.traced, ['kvstore.propose 3 {"note":"key"}', 'kvstore.readCommits 3 {"term":2,"index":1}']);
  });
});
