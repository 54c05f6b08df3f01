/**
 * The Lock and Election services. Each name has a queue of keys, and the key that was created first owns the lock or
 * leads. The replayed log says which key that was at each revision, and every response is compared with it. So there
 * is one owner at a time, and waiters are served in the order of their revisions. Healing checks that all are served.
 */
import { equalBytes, latin1FromBytes } from "@quorate/base";
import type { KeyValue } from "@quorate/proto";
import type { History, Moment, Violation } from "../history/history.ts";
import { QUEUE_PREFIX, queueKeyOf, type ServiceCall, type ServiceCallOf } from "../history/service-call.ts";
import type { Change } from "../model/keyspace.ts";
import { showKv } from "./describe.ts";
import { isSameKv } from "./difference.ts";
import { Findings } from "./findings.ts";
import { proposedAs, type Replay } from "./replay.ts";
import { reportCall, revisionBefore } from "./service-findings.ts";

const SESSION_EXPIRED = "mutex: session is expired";
const NOT_LEADER = "election: not leader";
const NO_LEADER = "election: no leader";

type Waiter = ServiceCallOf<"lock"> | ServiceCallOf<"campaign">;

/** The first key of a queue from a revision on; undefined while the queue is empty. */
type Owner = { readonly from: number; readonly kv: KeyValue | undefined };

export function checkQueues(history: History, replay: Replay): Violation[] {
  const calls = history.serviceCalls ?? [];
  if (!calls.some(isWaiter)) return [];
  const check = new QueueCheck(history, replay);
  for (const call of calls) check.call(call);
  check.cleanups(calls);
  return [...check.lock.violations, ...check.election.violations];
}

class QueueCheck {
  readonly lock: Findings;
  readonly election: Findings;
  readonly #replay: Replay;
  /** By name. */
  readonly #owners = new Map<string, Owner[]>();

  constructor(history: History, replay: Replay) {
    this.lock = new Findings("lock", history);
    this.election = new Findings("election", history);
    this.#replay = replay;
    const queues = new Map<string, Map<string, KeyValue>>();
    for (let from = 2; from <= replay.model.revision; from++) {
      const changes = replay.model.changesOf(from).filter(({ key }) => key.startsWith(QUEUE_PREFIX));
      for (const { key, kv } of changes) {
        // A Map keeps its keys in the order of their creation.
        const queue = queues.getOrInsertComputed(nameOf(key), () => new Map<string, KeyValue>());
        if (kv === undefined) queue.delete(key);
        else queue.set(key, kv);
      }
      for (const name of new Set(changes.map(({ key }) => nameOf(key)))) {
        const [kv] = queues.get(name)!.values();
        this.#ownersOf(name).push({ from, kv });
      }
    }
  }

  call(call: ServiceCall): void {
    if (isWaiter(call)) this.#waited(call);
    else if (call.kind === "unlock" || call.kind === "resign") this.#released(call);
    else if (call.kind === "proclaim") this.#proclaimed(call);
    else if (call.kind === "leader" || call.kind === "observe") this.#observed(call);
  }

  /** A member deletes a key on its own only for a waiter that failed. Otherwise a holder would lose it silently. */
  cleanups(calls: readonly ServiceCall[]): void {
    const requested = new Set(calls.flatMap(({ proposals }) => proposals));
    const failed = calls.filter(isWaiter).filter(({ responses }) => responses.length === 0);
    this.#replay.log.forEach(({ body, requestId, index, proposed }, place) => {
      const key = queueKeyOf(body);
      if (key === undefined || requested.has(requestId) || this.#changesAt(place).length === 0) return;
      if (failed.some((call) => keyOf(call) === key && call.called.order < proposed.order)) return;
      this.lock.add("two holders", `log entry ${index} changed ${key}, but no call of its lease failed.`, [], proposed);
    });
  }

  #waited(call: Waiter): void {
    const { model, results } = this.#replay;
    const key = keyOf(call);
    const entries = proposedAs(this.#replay, call.proposals).map((place) => results[place]!.revision);
    const own = entries[0] === undefined ? undefined : model.valueAt(key, entries[0]);
    const { failure } = call;
    if (failure?.message === SESSION_EXPIRED || failure?.message === NOT_LEADER) {
      if (this.#exists(key, own?.createRevision, failure.at))
        this.#report(call, "key not lost", `failed with "${failure.message}", but its key was still in the queue.`);
    }
    const at = call.responses[0]?.at;
    if (at === undefined) return;
    const owners = this.#between(call.request.name, entries[0] ?? 0, revisionBefore(this.#replay, at));
    if (own === undefined || !owners.some((kv) => kv?.createRevision === own.createRevision)) {
      const rule = call.kind === "lock" ? "two holders" : "two leaders";
      return this.#report(call, rule, `succeeded with ${showKv(own)}, but the first key was ${showKv(owners.at(-1))}.`);
    }
    const returned = call.kind === "lock" ? call.responses[0]!.response : call.responses[0]!.response.leader;
    const isOwn = returned !== undefined && latin1FromBytes(returned.key) === key;
    if (!isOwn || ("rev" in returned && returned.rev !== own.createRevision))
      this.#report(call, "wrong key", `returned another key than ${showKv(own)}.`);
    if (call.kind === "campaign" && !hasValue(model.valueAt(key, entries.at(-1)!), call.request.value))
      this.#report(call, "wrong value", "succeeded without storing its value.");
  }

  /** Unlock deletes its key. Resign does so only if the key is that of the same term. */
  #released(call: ServiceCallOf<"unlock"> | ServiceCallOf<"resign">): void {
    const { model, results } = this.#replay;
    const leader = call.kind === "resign" ? call.request.leader : undefined;
    const key = latin1FromBytes(call.kind === "unlock" ? call.request.key : leader!.key);
    const [place] = proposedAs(this.#replay, call.proposals);
    if (call.responses.length === 0) return;
    if (place === undefined) return this.#report(call, "wrong release", "succeeded, but is not in the log.");
    const before = model.valueAt(key, results[place - 1]!.revision);
    const isMeant = before !== undefined && (leader === undefined || leader.rev === before.createRevision);
    const changed = this.#changesAt(place).map((change) => `${change.kv === undefined ? "-" : "+"}${change.key}`);
    if (changed.join() !== (isMeant ? `-${key}` : ""))
      this.#report(call, "wrong release", `found ${showKv(before)}, and changed [${changed.join(", ")}].`);
  }

  #proclaimed(call: ServiceCallOf<"proclaim">): void {
    const { leader, value } = call.request;
    const { name, key, rev } = leader!;
    const { failure, responses } = call;
    const [place] = proposedAs(this.#replay, call.proposals);
    const [change] = place === undefined ? [] : this.#changesAt(place);
    if (change !== undefined) {
      const [owner] = this.#between(name, change.revision, change.revision);
      if (owner?.createRevision !== rev || !hasValue(owner, value))
        this.#report(call, "deposed leader", `wrote ${showKv(change.kv)} while the leader was ${showKv(owner)}.`);
    } else if (responses.length > 0) this.#report(call, "deposed leader", "succeeded without storing its value.");
    if (failure?.message === NOT_LEADER && this.#exists(latin1FromBytes(key), rev, failure.at))
      this.#report(call, "key not lost", `failed with "${NOT_LEADER}", but its key was still in the queue.`);
  }

  /**
   * Leader is linearizable. Observe reports real leaders in order, and skips no value of one but after a compaction.
   */
  #observed(call: ServiceCallOf<"leader"> | ServiceCallOf<"observe">): void {
    const { request, called, responses, failure } = call;
    const low = revisionBefore(this.#replay, called);
    const seen = responses.map(({ at, response: { kv } }) => ({ at, kv }));
    if (failure?.message === NO_LEADER) seen.push({ at: failure.at, kv: undefined });
    seen.forEach(({ at, kv }, i) => {
      const owners = this.#between(request.name, low, revisionBefore(this.#replay, at));
      if (!owners.some((owner) => (owner && kv ? isSameKv(owner, kv) : owner === kv)))
        this.#report(call, "wrong leader", `returned ${showKv(kv)}, which did not lead during the call.`);
      const last = seen[i - 1]?.kv;
      if (last === undefined || kv === undefined) return;
      const order = `returned ${showKv(kv)} after ${showKv(last)}.`;
      if (kv.createRevision < last.createRevision) this.#report(call, "observe order", order);
      if (kv.createRevision !== last.createRevision) return;
      if (kv.version < last.version) this.#report(call, "observe order", order);
      else if (kv.version !== last.version + 1 && !this.#isCompacted(last.modRevision, at))
        this.#report(call, "observe gap", order);
    });
  }

  #isCompacted(revision: number, { order }: Moment): boolean {
    return this.#replay.compactions.some((one) => one.revision > revision && one.entry.committed.order < order);
  }

  #exists(key: string, created: number | undefined, at: Moment): boolean {
    const kv = this.#replay.model.valueAt(key, revisionBefore(this.#replay, at));
    return kv !== undefined && kv.createRevision === created;
  }

  #changesAt(place: number): readonly Change[] {
    const { model, results, makers } = this.#replay;
    const { revision } = results[place]!;
    return makers[revision] === place ? model.changesOf(revision) : [];
  }

  /** The first keys of a queue at the revisions from `low` to `high`. */
  #between(name: Uint8Array, low: number, high: number): (KeyValue | undefined)[] {
    const owners = this.#ownersOf(latin1FromBytes(name));
    return owners.filter(({ from }, i) => from <= high && (owners[i + 1]?.from ?? Infinity) > low).map(({ kv }) => kv);
  }

  #ownersOf(name: string): Owner[] {
    return this.#owners.getOrInsertComputed(name, () => [{ from: 1, kv: undefined }]);
  }

  #report(call: ServiceCall, rule: string, predicate: string): void {
    reportCall(call.kind === "lock" || call.kind === "unlock" ? this.lock : this.election, call, rule, predicate);
  }
}

function isWaiter(call: ServiceCall): call is Waiter {
  return call.kind === "lock" || call.kind === "campaign";
}

function keyOf({ request: { name, lease } }: Waiter): string {
  return `${latin1FromBytes(name)}/${lease.toString(16)}`;
}

function nameOf(key: string): string {
  return key.slice(0, key.lastIndexOf("/"));
}

function hasValue(kv: KeyValue | undefined, value: Uint8Array): boolean {
  return kv !== undefined && equalBytes(kv.value, value);
}
