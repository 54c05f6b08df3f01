/**
 * The apply queue: applies committed entries to the state machine in order, a limited amount at a time, and responds to
 * the callers that wait for them. Owns the applied index. The queue pauses while a received snapshot is installed.
 */
import { assert, type HostBackend } from "@quorate/base";
import {
  type Applied,
  type ApplyOptions,
  type ConfChangeOutcome,
  type Machine,
  membershipChangeOf,
} from "@quorate/machine";
import { type Budget, WRITE_UNITS } from "@quorate/mvcc";
import { AlarmType, type ConfChange, type Entry, EntryType, type Message, type SnapshotMetadata } from "@quorate/proto";
import type { Effects } from "./events.ts";
import type { MemberFigures } from "./member-options.ts";
import type { Proposals } from "./requests/proposals.ts";
import { QuotaRefusals } from "./requests/quota-refusals.ts";

/** How much one `Member.step` may apply, in mvcc's work units: about 1,000 small puts, or a few milliseconds. */
const APPLY_BUDGET = 50_000;
/** No further entry is applied while the write buffer of the backend holds this much. */
const MAX_BUFFERED_BYTES = 64 * 1024 * 1024;

/** The backend, and the state machine that uses it. Both are replaced when a snapshot is installed. */
export type ReplicatedState = { readonly machine: Machine; readonly backend: HostBackend };

type Position = Pick<SnapshotMetadata, "index" | "term">;

/** Committed entries, and the responses to pass to raft once all of the entries are applied. */
export type CommittedBatch = { readonly entries: readonly Entry[]; readonly responses: readonly Message[] };

/** A result of applying entries that the member must handle before the next entry is applied. */
export type ApplyEvent =
  | { readonly kind: "confChange"; readonly change: ConfChange; readonly outcome: ConfChangeOutcome }
  /** A new leader's first entry of its term. */
  | { readonly kind: "emptyEntry"; readonly term: number }
  /** A write found this member's quota exceeded. */
  | { readonly kind: "overQuota" }
  /** An alarm may have been raised or disarmed. */
  | { readonly kind: "alarm" }
  /** A whole batch has been applied, so its responses must be passed to raft. */
  | { readonly kind: "batchApplied"; readonly responses: readonly Message[] };

const OVER_QUOTA: ApplyEvent = { kind: "overQuota" };

export type ApplierOptions = {
  /** The ID of this member. */
  readonly id: bigint;
  /** Returns the size of the backend that is compared with the quota. */
  readonly backendBytes: () => number;
  /** The backend quota, or Infinity if there is no quota. */
  readonly quotaBytes: number;
  readonly maxResponseBytes?: number | undefined;
  readonly figures?: MemberFigures | undefined;
};

export class Applier<W> {
  /** Counts the requests of this member's callers that failed when they were applied. */
  failures = 0;
  /** Counts the applied entries for which a caller was waiting here. */
  answered = 0;
  /**
   * Set after the backend was found damaged. The state may be inconsistent, so nothing more is applied or committed.
   */
  isFrozen = false;
  readonly #proposals: Proposals<W>;
  readonly #refusals: QuotaRefusals<W>;
  readonly #options: ApplyOptions;
  readonly #figures: MemberFigures | undefined;
  #state: ReplicatedState;
  #index: number;
  #term: number;
  #queue: { readonly batch: CommittedBatch; next: number }[] = [];
  #installing: SnapshotMetadata | undefined;

  constructor(
    proposals: Proposals<W>,
    { id: ownId, backendBytes, quotaBytes, maxResponseBytes, figures }: ApplierOptions,
    state: ReplicatedState,
    { index, term }: Position,
  ) {
    this.#proposals = proposals;
    this.#refusals = new QuotaRefusals(proposals);
    this.#figures = figures;
    const isReplica = (): boolean => this.#state.machine.parts.cluster.isReplica(ownId);
    // The machine queries these options while it applies an entry. Functions and getters save filling in a new object
    // for each entry.
    this.#options = {
      isWanted: (id) => proposals.has(id),
      isAnyWanted: () => proposals.size > 0,
      maxResponseBytes,
      // A read replica has no quota of its own, because it must neither fail an applied write nor raise an alarm.
      get quotaBytes() {
        return isReplica() ? Number.POSITIVE_INFINITY : quotaBytes;
      },
      get sizeBytes() {
        return backendBytes();
      },
    };
    this.#state = state;
    this.#index = index;
    this.#term = term;
    assert(state.machine.appliedIndex === index, "the machine holds what was applied");
  }

  get machine(): Machine {
    return this.#state.machine;
  }

  get backend(): HostBackend {
    return this.#state.backend;
  }

  /** The last entry applied. */
  get index(): number {
    return this.#index;
  }

  get term(): number {
    return this.#term;
  }

  /** Queues committed entries. Raft delivers each entry once, in order. */
  add(batch: CommittedBatch): void {
    this.#queue.push({ batch, next: 0 });
  }

  get hasWork(): boolean {
    return this.#installing === undefined && this.#queue.length > 0 && !this.isBackendBehind && !this.isFrozen;
  }

  /**
   * Whether the backend's write buffer is full, so that applying must wait for a backend commit. A partly applied entry
   * is finished first, because the backend cannot commit in the middle of an entry.
   */
  get isBackendBehind(): boolean {
    return (this.#state.backend.bufferedBytes ?? 0) >= MAX_BUFFERED_BYTES && !this.isMidEntry;
  }

  /** True while an entry is partly applied. The backend must not commit during that time. */
  get isMidEntry(): boolean {
    return this.#state.machine.isMidEntry;
  }

  /** True while a snapshot from the leader is about to replace the backend. */
  get isInstalling(): boolean {
    return this.#installing !== undefined;
  }

  /**
   * Returns the amount of work that one `Member.step` may spend on applying entries.
   *
   * If nothing has been applied yet, the default budget is used instead of `units`. The log's first entries add the
   * founding members, and a small budget could split those entries across steps. After a crash between the steps, the
   * member could restart with only part of the cluster.
   */
  newBudget(units: number = APPLY_BUDGET): Budget {
    return { left: this.#index === 0 ? APPLY_BUDGET : units };
  }

  /**
   * Applies entries and responds to their waiters. It stops at the first event that the member must handle, and returns
   * that event. It returns undefined when the queue is empty or the budget runs out. The budget can run out in the
   * middle of an entry.
   */
  run(budget: Budget, answers: Pick<Effects<W>, "waiters" | "settled">): ApplyEvent | undefined {
    while (this.hasWork) {
      const first = this.#queue[0]!;
      const { entries, responses } = first.batch;
      while (first.next < entries.length) {
        if (budget.left <= 0 || this.isBackendBehind) return undefined;
        const entry = entries[first.next]!;
        const isNormal = entry.type === EntryType.EntryNormal;
        const applied = isNormal ? this.#state.machine.applyWithin(entry, this.#options, budget) : undefined;
        if (isNormal && applied === undefined) return undefined;
        const event = applied === undefined ? this.#applyChange(entry, budget) : this.#answer(entry, applied, answers);
        first.next++;
        this.#index = entry.index;
        this.#term = entry.term;
        if (event !== undefined) return event;
      }
      this.#queue.shift();
      if (responses.length > 0) return { kind: "batchApplied", responses };
    }
    return undefined;
  }

  /** A received snapshot will replace the state: nothing is applied until it is installed. */
  beginInstall(metadata: SnapshotMetadata): void {
    this.#installing = metadata;
  }

  /**
   * Switches to the state of a received snapshot, and drops the queued entries that the snapshot covers. If a newer
   * snapshot has arrived meanwhile, the queue stays paused until that snapshot is installed too.
   * @returns the responses of the dropped batches, which must be passed to raft.
   */
  install(state: ReplicatedState, { index, term }: Position): readonly Message[] {
    assert(state.machine.appliedIndex === index, "the machine holds what the snapshot says");
    if (this.#installing !== undefined && this.#installing.index <= index) this.#installing = undefined;
    this.#state = state;
    this.#index = index;
    this.#term = term;
    const queue = this.#queue;
    this.#queue = [];
    const covered: Message[] = [];
    for (const { batch, next } of queue) {
      const entries = batch.entries.slice(next).filter((entry) => entry.index > index);
      if (entries.length > 0) this.add({ entries, responses: batch.responses });
      else covered.push(...batch.responses);
    }
    return covered;
  }

  #answer(
    { data, term }: Entry,
    { requestId, outcome, overQuota }: Applied,
    { waiters, settled }: Pick<Effects<W>, "waiters" | "settled">,
  ): ApplyEvent | undefined {
    if (data === undefined || data.length === 0) return { kind: "emptyEntry", term };
    const kind = this.#state.machine.lastRequest;
    if (kind !== undefined) this.#figures?.requestApplied?.(kind, outcome.kind === "failed" ? outcome.code : undefined);
    if (overQuota && outcome.kind === "failed" && !this.#hasNoSpaceAlarm) {
      this.#refusals.hold(requestId, outcome);
      return OVER_QUOTA;
    }
    const waiter = requestId === 0n ? undefined : this.#proposals.take(requestId);
    if (waiter !== undefined) {
      assert(outcome.kind !== "skipped", "raft hands out each entry once");
      this.answered++;
      if (outcome.kind === "failed") this.failures++;
      waiters.push(waiter);
      settled.push(outcome);
    }
    if (kind !== "alarm") return overQuota ? OVER_QUOTA : undefined;
    if (this.#hasNoSpaceAlarm) this.failures += this.#refusals.release({ waiters, settled });
    return { kind: "alarm" };
  }

  get #hasNoSpaceAlarm(): boolean {
    return this.#state.machine.parts.alarms.has(AlarmType.NOSPACE);
  }

  #applyChange(entry: Entry, budget: Budget): ApplyEvent {
    budget.left -= WRITE_UNITS;
    const change = membershipChangeOf(entry);
    const outcome = this.#state.machine.applyConfChange(entry.index, change);
    assert(outcome !== undefined, "raft hands out each entry once");
    return { kind: "confChange", change, outcome };
  }
}
