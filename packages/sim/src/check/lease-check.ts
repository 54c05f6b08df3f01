/**
 * C7, leases. A lease lives for at least its TTL after the last acknowledged keep-alive, and an expired one is
 * eventually revoked. A keep-alive succeeds only if the lease exists, and fails only if it may be gone. Times are
 * simulated time; the options say how much faster a member's clock may run.
 */
import { LEARNER_LEASE_SECONDS } from "@quorate/control";
import type { Call, History, LogEntry, Moment, Operation, Violation } from "../history/history.ts";
import { Findings } from "./findings.ts";
import { inTime } from "./in-time.ts";
import { type LeaseLife, LeaseLives } from "./lease-lives.ts";
import type { Replay } from "./replay.ts";

const MS = 1000;
/** The gRPC status of "requested lease not found". */
const NOT_FOUND = 5;

export type LeaseCheckOptions = {
  /** The rate of the fastest member clock; at least 1. */
  readonly maxClockRate: number;
  /** The time that a lease may lose to clock jumps. */
  readonly toleranceMs: number;
  /** Members raise shorter TTLs to this. */
  readonly minTtlSeconds: number;
  /** What a new leader adds to every lease: an election timeout. */
  readonly extendMs: number;
  /** Set if the run ended with a healthy cluster. */
  readonly liveness?: {
    readonly healedAtMs: number;
    readonly endMs: number;
    /** How late an expired lease may be revoked. */
    readonly boundMs: number;
    /** The rate of the slowest member clock; at most 1. */
    readonly minClockRate: number;
  };
};

export function checkLeases(history: History, replay: Replay, options: LeaseCheckOptions): Violation[] {
  const check = new LeaseCheck(history, replay, options);
  for (const life of check.lives.all) check.end(life);
  for (const at of history.operations.keys()) check.operation(at);
  return check.findings.violations;
}

/** A keep-alive, with its index in the history. */
type KeepAlive = { readonly at: number; readonly operation: Operation };

class LeaseCheck {
  readonly lives: LeaseLives;
  readonly findings: Findings;
  readonly #history: History;
  readonly #options: LeaseCheckOptions;
  /** By lease, in call order. */
  readonly #keepAlives = new Map<bigint, KeepAlive[]>();
  /** The request ids of the revocations that clients requested. */
  readonly #asked = new Set<bigint>();

  constructor(history: History, replay: Replay, options: LeaseCheckOptions) {
    this.#history = history;
    this.#options = options;
    this.lives = new LeaseLives(replay);
    this.findings = new Findings("C7", history);
    for (const { at, isReturn } of inTime(history.operations)) {
      const operation = history.operations[at]!;
      const { call, proposals } = operation;
      if (isReturn) continue;
      if (call.kind === "leaseRevoke") for (const id of proposals) this.#asked.add(id);
      if (call.kind !== "leaseKeepAlive") continue;
      this.#keepAlives.getOrInsert(call.request.ID, []).push({ at, operation });
    }
  }

  /** Checks that a lease ended neither early nor much too late. */
  end(life: LeaseLife): void {
    const { id, revoke } = life;
    // The calls of --join, which revokes its own lease, are not in the history.
    if (life.ttlSeconds === LEARNER_LEASE_SECONDS) return;
    if (revoke !== undefined && this.#asked.has(revoke.requestId)) return;
    if (revoke !== undefined) {
      const { due, renewal } = this.#meantBy(life, revoke);
      const early = Math.ceil(this.#earliestEndMs(due, renewal) - revoke.proposed.ms);
      if (early > 0) {
        const sentence = `lease ${hex(id)} was revoked by the cluster (entry ${revoke.index}) ${early} ms before its TTL of ${this.#ttlMs(life) / MS} s was over`;
        this.findings.add("early expiry", sentence, renewal === undefined ? [] : [renewal.at], revoke.proposed);
      }
    }
    this.#checkLiveness(life);
  }

  /** Checks the response to a keep-alive or a TimeToLive call. */
  operation(at: number): void {
    const { call, answer, returned } = this.#history.operations[at]!;
    if (returned === undefined || answer === undefined || answer.kind === "unknown") return;
    if (call.kind === "leaseKeepAlive") {
      const ttlSeconds = answer.kind === "leaseKeepAlive" ? answer.response.TTL : 0;
      if (ttlSeconds > 0) this.#found(at, call, ttlSeconds);
      else if (answer.kind !== "refused" || answer.code === NOT_FOUND) this.#notFound(at, call);
    }
    if (call.kind === "leaseTimeToLive" && answer.kind === "leaseTimeToLive") {
      const { TTL, grantedTTL } = answer.response;
      if (TTL < 0) this.#notFound(at, call);
      else if (this.#found(at, call, grantedTTL)) this.#checkLeft(at, call, TTL);
    }
  }

  #ttlMs({ ttlSeconds }: LeaseLife): number {
    return Math.max(ttlSeconds, this.#options.minTtlSeconds) * MS;
  }

  /** The earliest time at which the lease can have expired. */
  #earliestEndMs(life: LeaseLife, renewal: KeepAlive | undefined): number {
    const { maxClockRate, toleranceMs } = this.#options;
    return startMs(life, renewal) + this.#ttlMs(life) / maxClockRate - toleranceMs;
  }

  /** The last successful keep-alive for which `is` holds. */
  #lastRenewal(id: bigint, is: (called: Moment, returned: Moment) => boolean): KeepAlive | undefined {
    return this.#keepAlives.get(id)?.findLast(({ operation: { answer, called, returned } }) => {
      const isRenewal = answer?.kind === "leaseKeepAlive" && answer.response.TTL > 0;
      return isRenewal && returned !== undefined && is(called, returned);
    });
  }

  #renewalAnsweredBefore(id: bigint, { order }: Moment): KeepAlive | undefined {
    return this.#lastRenewal(id, (_, returned) => returned.order < order);
  }

  /**
   * The lease that the leader considered expired. A revocation names only an id: if that is granted again while the
   * entry is in flight, it revokes the new lease, as in etcd.
   */
  #meantBy(life: LeaseLife, revoke: LogEntry): { readonly due: LeaseLife; readonly renewal: KeepAlive | undefined } {
    const { proposed, committed } = revoke;
    const due = this.lives.begunBefore(life.id, proposed) ?? life;
    if (due !== life) return { due, renewal: this.#renewalAnsweredBefore(life.id, proposed) };
    return { due, renewal: this.#lastRenewal(life.id, (called) => called.order < committed.order) };
  }

  #checkLiveness(life: LeaseLife): void {
    const { liveness, extendMs } = this.#options;
    if (liveness === undefined) return;
    const { id, revoke, grant } = life;
    // Even without a response, a keep-alive may have taken effect at any time until it returned.
    const touches = (this.#keepAlives.get(id) ?? [])
      .filter(({ operation }) => operation.answer?.kind !== "refused")
      .map(({ operation }) => operation.returned?.ms ?? Number.POSITIVE_INFINITY);
    const touchedMs = Math.max(liveness.healedAtMs, grant.committed.ms, ...touches);
    const dueMs = touchedMs + (this.#ttlMs(life) + extendMs) / liveness.minClockRate + liveness.boundMs;
    const endMs = revoke?.committed.ms ?? liveness.endMs;
    if (endMs <= dueMs) return;
    const fate = revoke === undefined ? "is still there" : "was revoked only then";
    const sentence = `lease ${hex(id)} should have expired at ${Math.floor(dueMs)} ms, and ${fate} at ${Math.floor(endMs)} ms`;
    this.findings.add("late expiry", sentence, [], revoke?.committed);
  }

  /**
   * The lease must have existed at some point of the call.
   * @param ttlSeconds the TTL in the response.
   */
  #found(at: number, { kind, request }: LeaseCall, ttlSeconds: number): boolean {
    const { called, returned } = this.#history.operations[at]!;
    const name = `lease ${hex(request.ID)}`;
    const life = this.lives.begunBefore(request.ID, returned!);
    const { revoke } = life ?? {};
    if (life === undefined || (revoke !== undefined && revoke.committed.order < called.order)) {
      const fate = revoke && `was revoked by entry ${revoke.index}, committed before the call`;
      this.findings.add("dead lease", `a ${kind} of ${name} found it, which ${fate ?? "was never granted"}`, [at]);
      return false;
    }
    if (ttlSeconds * MS === this.#ttlMs(life) || called.order < life.grant.committed.order) return true;
    const sentence = `${name} has a TTL of ${this.#ttlMs(life) / MS} s, and a ${kind} says ${ttlSeconds} s`;
    this.findings.add("other ttl", sentence, [at]);
    return false;
  }

  /** The lease must have been gone, or possibly expired, at some point of the call. */
  #notFound(at: number, { kind, request: { ID } }: LeaseCall): void {
    const { called, returned } = this.#history.operations[at]!;
    const life = this.lives.begunBefore(ID, called);
    if (life === undefined) return;
    if (life.revoke !== undefined && life.revoke.committed.order < returned!.order) return;
    // TimeToLive finds a lease until it is revoked, but a keep-alive only until it expires.
    const endMs = this.#earliestEndMs(life, this.#renewalAnsweredBefore(ID, called));
    if (kind === "leaseKeepAlive" && endMs <= returned!.ms) return;
    this.findings.add("lease not found", `a ${kind} did not find lease ${hex(ID)}, which existed all the time`, [at]);
  }

  /**
   * The remaining TTL is at most the TTL plus a new leader's extension, and at least the TTL minus the elapsed time.
   */
  #checkLeft(at: number, { request: { ID } }: LeaseCall, leftSeconds: number): void {
    const { maxClockRate, toleranceMs, extendMs } = this.#options;
    const { called, returned } = this.#history.operations[at]!;
    const life = this.lives.begunBefore(ID, called);
    // If the id was granted again during the call, the response may be about either lease.
    if (life === undefined || life !== this.lives.begunBefore(ID, returned!)) return;
    const ttlMs = this.#ttlMs(life);
    const ranMs = returned!.ms - startMs(life, this.#renewalAnsweredBefore(ID, called));
    const leastMs = ttlMs - ranMs * maxClockRate - toleranceMs;
    const isTooLittle = (leftSeconds + 1) * MS < leastMs;
    if (!isTooLittle && leftSeconds * MS <= ttlMs + extendMs) return;
    const bound = isTooLittle
      ? `at least ${Math.floor(leastMs)} ms are left`
      : `no more than ${ttlMs + extendMs} ms can be left`;
    this.findings.add("time to live", `lease ${hex(ID)} is said to have ${leftSeconds} s left, where ${bound}`, [at]);
  }
}

type LeaseCall = Extract<Call, { readonly kind: "leaseKeepAlive" | "leaseTimeToLive" }>;

/** The earliest time at which the TTL last started to run. It never starts before the grant is committed. */
function startMs({ grant }: LeaseLife, renewal: KeepAlive | undefined): number {
  return Math.max(grant.committed.ms, renewal?.operation.called.ms ?? Number.NEGATIVE_INFINITY);
}

function hex(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16);
}
