import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { Prng } from "@quorate/base";
import { decodeMessage } from "@quorate/proto";
import { withSeed } from "@quorate/testkit";
import { logColumns } from "../board/log-columns.ts";
import { explainCluster, explainEvent, explainMessage, messageFields } from "../text/explain.ts";
import { translator } from "../text/text.ts";
import { Cluster } from "./cluster.ts";
import { MAX_EVENTS, MAX_PACKETS_PER_LINK, MAX_WAITING_REQUESTS, MEMBER_IDS, QUORUM, SYNC_MS } from "./settings.ts";
import { type ClusterState, type LogEntry, leadersOf, type MemberState } from "./state.ts";
import { type Action, Timeline } from "./timeline.ts";

const t = translator("en");
const LONG_MS = 3_000;

/** Member 1 leads, and all have applied its empty entry. */
function elected(): Cluster {
  const cluster = new Cluster(1);
  cluster.campaign(1);
  cluster.advance(130);
  assert.deepEqual(column(cluster, "applied"), [1, 1, 1, 1, 1]);
  return cluster;
}

function column<K extends keyof MemberState>(cluster: Cluster, name: K): MemberState[K][] {
  return cluster.state().members.map((member) => member[name]);
}

function kindsOf(cluster: Cluster, id: number): string[] {
  return cluster.state().events.flatMap(({ member, kind }) => (member === id ? [kind] : []));
}

function isolate(cluster: Cluster, id: number, isCut: boolean): void {
  for (const peer of MEMBER_IDS) cluster.setLink(id, peer, isCut);
}

function actAtRandom(cluster: Cluster, prng: Prng): void {
  const id = prng.pick(MEMBER_IDS);
  const leader = leadersOf(cluster.state())[0]?.id ?? id;
  const target = prng.chance(0.3) ? leader : id;
  const actions: readonly (readonly [weight: number, act: () => unknown])[] = [
    [30, () => cluster.advance(prng.below(400) / 10)],
    [20, () => cluster.stepMessage()],
    [15, () => cluster.put(target)],
    [2, () => cluster.stop(target)],
    [8, () => cluster.restart(id)],
    [1, () => isolate(cluster, target, true)],
    [4, () => isolate(cluster, id, false)],
    [2, () => cluster.setLink(id, prng.pick(MEMBER_IDS), true)],
    [2, () => cluster.campaign(id)],
    [3, () => cluster.drop(prng.pick([{ id: 0 }, ...cluster.state().packets]).id)],
  ];
  prng.pick(actions.flatMap(([weight, act]) => Array.from({ length: weight }, () => act)))();
}

/** The safety properties of the Raft paper (figure 3), checked on what the page would show. */
class SafetyChecker {
  readonly #leaders = new Map<number, number>();
  /** The write of each entry, by index and term. */
  readonly #writes = new Map<string, number | undefined>();
  /** `by` is the highest term in the cluster when the entry was first seen committed. */
  readonly #committed = new Map<number, { term: number; by: number }>();
  readonly #committedWrites = new Set<number | undefined>();
  readonly #stores = new Map<number, string>();

  check({ members, events }: ClusterState): void {
    for (const member of members) {
      const { compacted, entries, stored, committed, applied, store } = member;
      const last = compacted + entries.length;
      assert.ok(applied <= Math.min(committed, stored) && Math.max(committed, stored) <= last, "marks are in order");
      const data = [...store].join();
      assert.equal(data, remember(this.#stores, applied, data), "the same index gives the same data");
      for (const entry of entries) {
        const { index, term, write } = entry;
        assert.equal(write?.id, remember(this.#writes, `${index}/${term}`, write?.id), "log matching");
        if (index <= committed) this.#checkCommitted(entry, members);
      }
      if (member.role === "leader") this.#checkLeader(member);
    }
    for (const event of events) {
      if (event.kind === "succeeded") assert.ok(this.#committedWrites.has(event.write.id), "a success is committed");
    }
  }

  #checkCommitted(entry: LogEntry, members: readonly MemberState[]): void {
    const known = this.#committed.get(entry.index);
    if (known !== undefined) return assert.equal(entry.term, known.term, "a committed entry is never replaced");
    assert.ok(copiesOf(entry, members) >= QUORUM, "a quorum has stored a committed entry");
    this.#committed.set(entry.index, { term: entry.term, by: Math.max(...members.map(({ term }) => term)) });
    this.#committedWrites.add(entry.write?.id);
  }

  #checkLeader({ id, term, compacted, entries }: MemberState): void {
    assert.equal(id, remember(this.#leaders, term, id), "one leader in a term");
    for (const [index, known] of this.#committed) {
      if (known.by >= term || index <= compacted) continue;
      assert.equal(entries[index - compacted - 1]?.term, known.term, "leader completeness");
    }
  }
}

function remember<K, V>(map: Map<K, V>, key: K, value: V): V {
  if (!map.has(key)) map.set(key, value);
  return map.get(key)!;
}

function copiesOf({ index, term }: LogEntry, members: readonly MemberState[]): number {
  const has = ({ compacted, entries, stored }: MemberState): boolean =>
    index <= compacted || (index <= stored && entries[index - compacted - 1]?.term === term);
  return members.filter(has).length;
}

function checkBoundsAndWords(state: ClusterState): void {
  assert.ok(state.events.length <= MAX_EVENTS && state.packets.length <= 20 * MAX_PACKETS_PER_LINK);
  const columns = new Set(logColumns(state.members).map(({ index }) => index));
  for (const { entries, waitingRequests } of state.members) {
    assert.ok(waitingRequests.length <= MAX_WAITING_REQUESTS);
    assert.ok(entries.length <= 60 && entries.every(({ index }) => columns.has(index)));
  }
  const messages = state.packets.map(({ bytes }) => decodeMessage(bytes));
  const texts = [
    explainCluster(t, state).text,
    ...state.events.slice(-3).map((event) => explainEvent(t, event)),
    ...messages.flatMap((message) => [explainMessage(t, message), ...messageFields(message)]),
  ];
  for (const text of texts) assert.doesNotMatch(text, /^$|undefined/);
}

describe("dashboard/playground/model", () => {
  it("stays safe and bounded under random actions, and converges once all is repaired", () => {
    withSeed("playground/model", ({ seed, prng }) => {
      const checker = new SafetyChecker();
      // A snapshot may follow an apply at once, and would hide committed entries from the checker.
      const emit = (point: string): void => void (point === "kvstore.readCommits" && checker.check(cluster.state()));
      const cluster: Cluster = new Cluster(seed, { active: true, emit });
      for (let i = 0; i < 2_000; i++) {
        actAtRandom(cluster, prng);
        const state = cluster.state();
        checker.check(state);
        checkBoundsAndWords(state);
      }
      for (const id of MEMBER_IDS) {
        cluster.restart(id);
        isolate(cluster, id, false);
      }
      cluster.advance(LONG_MS);
      cluster.put(3, "last", "word");
      cluster.advance(LONG_MS);
      checker.check(cluster.state());
      assert.equal(new Set(column(cluster, "applied")).size, 1);
      for (const store of column(cluster, "store")) assert.equal(store.get("last"), "word");
    });
  });

  it("gives the same run for the same seed, however time is sliced", () => {
    const run = (seed: number, sliceMs: number): ClusterState => {
      const cluster = new Cluster(seed);
      cluster.put(2);
      while (cluster.now < 1_000) cluster.advance(sliceMs);
      return cluster.state();
    };
    assert.deepEqual(run(7, 0.25), run(7, 500));
    assert.notDeepEqual(run(8, 500), run(7, 500));
  });

  it("rewinds to exactly the states that it has been in, and continues differently from there", () => {
    withSeed("model/cluster", ({ seed, prng }) => {
      const timeline = new Timeline(() => new Cluster(seed));
      let seen = [timeline.cluster.state()];
      for (let i = 0; i < 150; i++) {
        const id = prng.pick(MEMBER_IDS);
        if (prng.chance(0.15)) {
          const position = prng.below(timeline.position + 1);
          timeline.seek(position);
          if (seen[position] !== undefined) assert.deepEqual(timeline.cluster.state(), seen[position]);
          seen = seen.slice(0, position + 1);
        }
        if (prng.chance(0.6)) timeline.pass((cluster) => cluster.stepMessage());
        else timeline.act(prng.pick<Action>([(c) => c.put(id), (c) => c.stop(id), (c) => c.restart(id)]));
        timeline.mark();
        seen[timeline.position] = timeline.cluster.state();
        assert.equal(timeline.position, timeline.length - 1);
      }
    });
  });

  it("gives up rewinding when a run is too long to repeat", () => {
    const timeline = new Timeline(() => new Cluster(1), { maxEvents: 100, maxActions: 2 });
    const isRewindable = (): boolean => timeline.length > 1;
    timeline.act((cluster) => cluster.put(1));
    assert.ok(isRewindable());
    timeline.pass((cluster) => cluster.advance(1_000));
    assert.ok(!isRewindable());
  });

  it("loses what is not synced when a member stops, and keeps the rest", () => {
    const cluster = elected();
    cluster.put(1);
    const before = cluster.state().members[0]!;
    assert.deepEqual([before.entries.length, before.stored, before.isSyncing], [2, 1, true]);
    cluster.stop(1);
    assert.deepEqual(kindsOf(cluster, 1).slice(-2), ["role", "disconnected"]);
    cluster.restart(1);
    const { role, term, vote, entries } = cluster.state().members[0]!;
    assert.deepEqual([role, term, vote, entries.length], ["follower", 1, 1, 1]);
  });

  it("replaces the entry that an isolated leader has taken", () => {
    const cluster = elected();
    isolate(cluster, 1, true);
    cluster.put(1);
    assert.match(explainCluster(t, cluster.state()).text, /cannot reach a quorum/);
    cluster.advance(LONG_MS);
    assert.equal(column(cluster, "entries")[0]?.[1]?.write?.key, "x");
    isolate(cluster, 1, false);
    cluster.advance(LONG_MS);
    assert.deepEqual(
      kindsOf(cluster, 1).filter((kind) => /timedOut|overwritten|succ/.test(kind)),
      ["timedOut", "overwritten"],
    );
    for (const store of column(cluster, "store")) assert.equal(store.size, 0);
  });

  it("commits nothing with two members, and continues with three", () => {
    const cluster = elected();
    for (const id of [3, 4, 5]) cluster.stop(id);
    cluster.put(1);
    cluster.advance(LONG_MS);
    assert.deepEqual(
      [column(cluster, "stored"), column(cluster, "committed")],
      [
        [2, 2, 1, 1, 1],
        [1, 1, 1, 1, 1],
      ],
    );
    assert.match(explainCluster(t, cluster.state()).text, /^No quorum/);
    cluster.restart(3);
    cluster.advance(LONG_MS);
    assert.deepEqual(
      column(cluster, "store").map((store) => store.get("x")),
      ["1", "1", "1", undefined, undefined],
    );
  });

  it("compacts its logs, and sends a snapshot to a member that is far behind", () => {
    const cluster = elected();
    cluster.stop(5);
    for (let i = 0; i < 99; i++) {
      cluster.put(2);
      cluster.advance(60);
    }
    assert.deepEqual(
      logColumns(cluster.state().members).map(({ index, isGap }) => (isGap ? `..${index}` : index)),
      [1, "..92", 93, 94, 95, 96, 97, 98, 99, 100],
    );
    cluster.restart(5);
    cluster.advance(LONG_MS);
    assert.ok(kindsOf(cluster, 5).includes("snapshotRestored"));
    assert.deepEqual(column(cluster, "store")[4], new Map(Object.entries({ x: "97", y: "98", z: "99" })));
  });

  it("refuses puts beyond its bound, and on a stopped member", () => {
    const cluster = new Cluster(1);
    cluster.stop(2);
    cluster.put(2);
    for (let i = 0; i <= MAX_WAITING_REQUESTS; i++) cluster.put(1);
    assert.deepEqual([kindsOf(cluster, 1).at(-1), kindsOf(cluster, 2).at(-1)], ["refused", "refused"]);
    assert.equal(column(cluster, "waitingRequests")[0]?.length, MAX_WAITING_REQUESTS);
  });

  it("steps by one message, and reports when none can be sent", () => {
    const cluster = elected();
    cluster.put(1);
    cluster.advance(SYNC_MS.max);
    const [first, ...rest] = cluster.state().packets;
    assert.ok(cluster.stepMessage());
    assert.equal(cluster.state().lastArrival?.packet, first);
    assert.deepEqual(cluster.state().packets, rest);
    for (const id of MEMBER_IDS) isolate(cluster, id, true);
    assert.equal(cluster.stepMessage(), false);
    for (const id of MEMBER_IDS) cluster.stop(id);
    assert.equal(cluster.stepMessage(), false);
  });
});
