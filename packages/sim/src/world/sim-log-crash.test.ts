/**
 * Checks crash recovery of the simulated storage against a plain list of entries. A random member writes appends, local
 * snapshots and received ones. It is killed or loses power at any time, even inside an operation, and what its next
 * process loads is compared with the model.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { Prng } from "@quorate/base";
import type { Append } from "@quorate/member";
import { type Entry, type HardState, newMessage } from "@quorate/proto";
import { dataDir } from "@quorate/storage";
import { entryIds, sampleEntries, sampleSnapshot, sampleState, withSeed } from "@quorate/testkit";
import { EventQueue } from "./event-queue.ts";
import { SimDisk } from "./sim-disk.ts";
import { SimLog } from "./sim-log.ts";
import { AppendTo } from "./testing/append-to.ts";

const VOTE = 0x8e9e05c52164694dn;

/** A member's view of its log: the entries after `base`. */
type Log = { readonly base: number; readonly entries: readonly Entry[] };

class Model {
  readonly disk = new SimDisk(dataDir("/m1"));
  readonly timeline = new EventQueue();
  /** How often something was checked that could have failed. */
  readonly seen = { torn: 0, ahead: 0, snapshots: 0 };
  readonly #prng: Prng;
  /** The log as of the last acknowledged append, and then as of each later record. */
  #durable: Log = { base: 0, entries: [] };
  #later: { log: Log; seq: number }[] = [];
  /** The hard states that a restart may load, starting with the acknowledged one. */
  #states: { state: HardState; seq: number }[] = [{ state: sampleState(0, 0, 0n), seq: 0 }];
  #snapshotIndex = 0;
  /** The newest snapshot ever received. The cluster has committed it, even if this disk lost it. */
  #received = { index: 0, term: 0 };
  #log: Log = this.#durable;
  #state: HardState = sampleState(0, 0, 0n);
  #seq = 0;
  #appends: AppendTo | undefined;
  #isGone = false;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** One process, from its start to its end. */
  live(): void {
    const storage = this.#open();
    if (storage === undefined) return;
    if (this.#prng.chance(0.4)) this.disk.armPowerLoss(this.#prng.below(60));
    for (let step = this.#prng.below(60); step > 0 && !this.#isGone; step--) {
      this.#act(storage);
      const untilMs = this.timeline.nowMs + this.#prng.below(6);
      while (!this.#isGone && this.timeline.step(untilMs));
    }
    storage.crash();
    const isPower = !this.disk.hasPower || this.#prng.chance(0.6);
    this.disk.lose(isPower ? "power" : "kill", this.#prng);
  }

  #open(): SimLog | undefined {
    this.#isGone = false;
    this.disk.armPowerLoss(this.#prng.chance(0.1) ? this.#prng.below(20) : Number.POSITIVE_INFINITY);
    let storage: SimLog;
    try {
      storage = new SimLog({
        timeline: this.timeline,
        random: this.#prng.fork("storage"),
        disk: this.disk,
        metadata: Uint8Array.of(8, 1),
        options: { meanSyncMs: 2, maxSyncMs: 10, segmentBytes: 8_192 },
        onPowerLoss: () => {
          this.#isGone = true;
        },
        onFatal: (error) => {
          throw error;
        },
      });
    } catch (error) {
      if (this.disk.hasPower) throw error;
      this.disk.lose("power", this.#prng);
      return undefined;
    }
    this.#verify(storage);
    this.#appends = new AppendTo(storage);
    return storage;
  }

  /** Checks that everything acknowledged is there, nothing else but what was written, and that there are no gaps. */
  #verify({ restored }: SimLog): void {
    const base = restored.snapshot?.metadata.index ?? 0;
    const found = entryIds(restored.entries);
    const candidates = [{ log: this.#durable, seq: -1 }, ...this.#later];
    const match = candidates.findLast(({ log }) => idsAfter(log, base) === found && log.base <= base);
    assert.ok(
      match !== undefined,
      `found ${found} after ${base}, which is none of\n${candidates.map(({ log }) => idsAfter(log, base)).join("\n")}`,
    );
    if (match.seq >= 0) this.seen.ahead++;
    if (this.#later.length > 0 && match !== this.#later.at(-1)) this.seen.torn++;
    assert.ok(base >= this.#snapshotIndex, `the snapshot at ${this.#snapshotIndex} is gone, ${base} is there`);
    for (const [i, { index }] of restored.entries.entries()) assert.equal(index, base + i + 1);
    const { term, vote, commit } = restored.hardState;
    const states = this.#states.map(({ state }) => state);
    const isKnown = states.some((known) => known.term === term && known.vote === vote);
    assert.ok(isKnown, `unexpected term ${term}`);
    assert.ok(commit <= this.#state.commit, "a commit index that was never written");
    assert.ok(commit <= base + restored.entries.length, "the commit index is beyond the log");
    this.#durable = { base, entries: restored.entries };
    this.#log = this.#durable;
    this.#later = [];
    this.#state = restored.hardState;
    this.#states = [{ state: restored.hardState, seq: this.#seq }];
    this.#snapshotIndex = base;
  }

  #act(storage: SimLog): void {
    const kind = this.#prng.below(20);
    if (lastOf(this.#log) < this.#received.index) {
      if (kind < 10) this.#receive();
      else this.#catchUp();
    } else if (kind < 12) this.#write();
    else if (kind < 16) this.#commit();
    else if (kind < 18) this.#saveOwn(storage);
    else if (kind < 19) this.#receive();
    else storage.stall(this.#prng.below(10));
  }

  /** New entries, which may replace what is not committed. */
  #write(): void {
    const newest = this.#log.entries.at(-1)?.term ?? 0;
    const last = lastOf(this.#log);
    // After a torn write the log may be ahead of the term.
    const isNewTerm = this.#prng.chance(0.2) || this.#state.term === 0 || newest > this.#state.term;
    const term = isNewTerm ? Math.max(newest, this.#state.term) + 1 : this.#state.term;
    const hardState = isNewTerm ? this.#stateOf(term) : undefined;
    const fixed = Math.max(hardState?.commit ?? this.#state.commit, this.#received.index);
    const first = isNewTerm && this.#prng.chance(0.5) ? fixed + 1 + this.#prng.below(last - fixed + 1) : last + 1;
    const entries = sampleEntries(first, first + this.#prng.below(4), term, 20 + this.#prng.below(400));
    this.#submit({ hardState, entries, mustSync: true });
  }

  /** Appends the entries that a received snapshot covered, after a crash has lost it. */
  #catchUp(): void {
    const { index, term } = this.#received;
    const hardState = this.#stateOf(Math.max(term, this.#state.term));
    this.#submit({ hardState, entries: sampleEntries(lastOf(this.#log) + 1, index, term), mustSync: true });
  }

  #commit(): void {
    const state = this.#stateOf(this.#state.term);
    if (state.term === 0) return;
    const responses = this.#prng.chance(0.5) ? [newMessage({})] : [];
    this.#submit({ hardState: state, responses });
  }

  /** A hard state whose commit index is covered by both the durable and the current log. */
  #stateOf(term: number): HardState {
    const { commit } = this.#state;
    const durable = new Map(this.#durable.entries.map((entry) => [entry.index, entry.term]));
    const same = this.#log.entries.findLast((entry) => durable.get(entry.index) === entry.term)?.index ?? 0;
    return sampleState(term, commit + this.#prng.below(Math.max(same - commit, 0) + 1), VOTE);
  }

  #receive(): void {
    const { term } = this.#state;
    if (term === 0) return;
    const index = Math.max(lastOf(this.#log), this.#received.index) + 1 + this.#prng.below(5);
    this.#received = { index, term };
    this.#submit({
      snapshot: sampleSnapshot(index, term),
      hardState: sampleState(term, index, VOTE),
      entries: this.#prng.chance(0.5) ? [] : sampleEntries(index + 1, index + 3, term, 200),
      mustSync: true,
    });
  }

  #saveOwn(storage: SimLog): void {
    const index = this.#state.commit;
    const at = this.#log.entries.find((known) => known.index === index);
    if (at === undefined || index <= this.#snapshotIndex) return;
    this.#appends?.saveSnapshot(sampleSnapshot(index, at.term), () => {
      this.#snapshotIndex = Math.max(this.#snapshotIndex, index);
      this.seen.snapshots++;
      storage.release(index);
    });
  }

  #submit(partial: Partial<Append>): void {
    const append = {
      hardState: undefined,
      entries: [],
      snapshot: undefined,
      mustSync: false,
      responses: [],
      ...partial,
    };
    const seq = ++this.#seq;
    const { hardState, entries, snapshot } = append;
    // Record by record: a power loss may cut between any two.
    if (snapshot !== undefined) this.#become({ base: snapshot.metadata.index, entries: [] }, seq);
    for (const entry of entries) this.#become(appended(this.#log, entry), seq);
    if (hardState !== undefined) {
      this.#state = hardState;
      this.#states.push({ state: hardState, seq });
    }
    this.#appends?.append(append, () => this.#acknowledge(append, seq));
  }

  #become(log: Log, seq: number): void {
    this.#log = log;
    this.#later.push({ log, seq });
  }

  #acknowledge({ snapshot }: Append, seq: number): void {
    if (snapshot !== undefined) this.#snapshotIndex = Math.max(this.#snapshotIndex, snapshot.metadata.index);
    this.#durable = this.#later.findLast((later) => later.seq <= seq)?.log ?? this.#durable;
    this.#later = this.#later.filter((later) => later.seq > seq);
    const known = this.#states.findLastIndex((known) => known.seq <= seq);
    if (known > 0) this.#states.splice(0, known);
  }
}

function lastOf({ base, entries }: Log): number {
  return entries.at(-1)?.index ?? base;
}

function appended({ base, entries }: Log, entry: Entry): Log {
  return { base, entries: [...entries.filter(({ index }) => index < entry.index), entry] };
}

function idsAfter({ entries }: Log, base: number): string {
  return entryIds(entries.filter(({ index }) => index > base));
}

describe("sim/world/sim-log-crash", () => {
  it("recovers everything acknowledged after each crash, and nothing that was not written", () => {
    withSeed("world/sim-log-crash", ({ prng }) => {
      const seen = { torn: 0, ahead: 0, snapshots: 0 };
      for (let run = 0; run < 20; run++) {
        const model = new Model(prng.fork(`${run}`));
        for (let lives = 0; lives < 10; lives++) model.live();
        for (const key of ["torn", "ahead", "snapshots"] as const) seen[key] += model.seen[key];
      }
      assert.ok(seen.torn > 0, "no crash lost anything");
      assert.ok(seen.ahead > 0, "no crash left more than was acknowledged");
      assert.ok(seen.snapshots > 0, "no snapshot was saved");
    });
  });
});
