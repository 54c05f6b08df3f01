/**
 * Tracks the pending membership changes. A change waits until it is safe to propose. Raft may drop a proposal silently,
 * so the proposal is repeated until the change is applied or times out.
 */
import { CodedError } from "@quorate/base";
import { type ConfChange, ConfChangeType, newConfChange } from "@quorate/proto";
import type { ConfChangeAny } from "@quorate/raft";

const MAX_PENDING_CHANGES = 64;
const RETRY_MS = 500;

export class ChangeError extends CodedError<{ readonly code: "Refused" | "Busy" | "TimedOut" | "Stopped" }> {
  override readonly name = "ChangeError";
}

type Waiter = {
  readonly change: ConfChange;
  readonly resolve: () => void;
  readonly reject: (error: ChangeError) => void;
  readonly requestedAt: number;
  readonly timeoutMs: number;
  proposedAt: number | undefined;
  /** The change was proposed more than once, so the log may have several copies. */
  isRepeated: boolean;
  waitsFor: string | undefined;
};

/** A request for a promotion has no URL, which `admit` adds. */
export function isPromotion({ type, context }: ConfChange): boolean {
  return type === ConfChangeType.ConfChangeAddNode && context === undefined;
}

/** The decision on a membership change. The change to propose may differ from the requested change. */
export type Admission =
  | { readonly kind: "propose"; readonly change: ConfChange }
  /** If the change is never proposed, `problem` is the reason for its refusal at the timeout. */
  | { readonly kind: "wait"; readonly problem?: string }
  | { readonly kind: "done" }
  | { readonly kind: "refuse"; readonly problem: string };

export type PendingChangesOptions = {
  readonly now: () => number;
  readonly timeoutMs: number;
  /** 8 random bytes per process, which make change ids unique across members and restarts. */
  readonly runId: Uint8Array;
  readonly propose: (change: ConfChangeAny & { readonly kind: "v1" }) => void;
  /** Decides whether the change is safe. Called before each attempt to propose it. */
  readonly admit?: (change: ConfChange, requestedAt: number) => Admission;
};

export class PendingChanges {
  readonly #options: PendingChangesOptions;
  readonly #waiting = new Map<bigint, Waiter>();
  #nextId: bigint;

  constructor(options: PendingChangesOptions) {
    this.#options = options;
    this.#nextId = new DataView(options.runId.buffer, options.runId.byteOffset, 8).getBigUint64(0) | 1n;
  }

  /** Resolves once the addition is applied on this member. */
  add(id: bigint, url: string, timeoutMs?: number): Promise<void> {
    return this.#propose(ConfChangeType.ConfChangeAddNode, id, new TextEncoder().encode(url), timeoutMs);
  }

  addNonVoter(id: bigint, url: string, timeoutMs?: number): Promise<void> {
    return this.#propose(ConfChangeType.ConfChangeAddLearnerNode, id, new TextEncoder().encode(url), timeoutMs);
  }

  /** Resolves once this member counts that one as a voter, whoever has promoted it. */
  promote(id: bigint, timeoutMs?: number): Promise<void> {
    return this.#propose(ConfChangeType.ConfChangeAddNode, id, undefined, timeoutMs);
  }

  /** Resolves once the removal is applied on this member. */
  remove(id: bigint, timeoutMs?: number): Promise<void> {
    return this.#propose(ConfChangeType.ConfChangeRemoveNode, id, undefined, timeoutMs);
  }

  /** Settles a change that was committed; `problem` says why it had no effect. */
  applied(id: bigint, problem: string | undefined): void {
    const waiter = this.#waiting.get(id);
    if (waiter === undefined) return;
    // Another copy may still take effect, or may have done so inside a snapshot. So the call must time out.
    // If another promotion came first, the next attempt finds that this one is done.
    if (problem === undefined || !(waiter.isRepeated || isPromotion(waiter.change))) this.#settle(waiter, problem);
  }

  /** Retries pending changes and fails those that have timed out. Called at each tick. */
  expire(): void {
    const now = this.#options.now();
    for (const [id, waiter] of this.#waiting) {
      if (waiter.requestedAt + waiter.timeoutMs <= now) {
        this.#waiting.delete(id);
        if (waiter.proposedAt === undefined && waiter.waitsFor !== undefined) this.#settle(waiter, waiter.waitsFor);
        else waiter.reject(new ChangeError("not applied in time; it may still take effect", { code: "TimedOut" }));
      } else if (waiter.proposedAt === undefined || now - waiter.proposedAt >= RETRY_MS) {
        this.#attempt(waiter);
      }
    }
  }

  stop(): void {
    for (const { reject } of this.#waiting.values())
      reject(new ChangeError("this member is stopping", { code: "Stopped" }));
    this.#waiting.clear();
  }

  #propose(
    type: ConfChangeType,
    nodeId: bigint,
    context: Uint8Array | undefined,
    timeoutMs: number = this.#options.timeoutMs,
  ): Promise<void> {
    if (this.#waiting.size >= MAX_PENDING_CHANGES) {
      return Promise.reject(new ChangeError("too many changes are waiting", { code: "Busy" }));
    }
    // The next id is odd, and `addsNonVoter` recognizes an even one.
    const id = type === ConfChangeType.ConfChangeAddLearnerNode ? this.#nextId - 1n : this.#nextId;
    this.#nextId = BigInt.asUintN(64, this.#nextId + 2n);
    const change = newConfChange({ id, type, nodeId, context });
    return new Promise((resolve, reject) => {
      const waiter = {
        change,
        resolve,
        reject,
        requestedAt: this.#options.now(),
        timeoutMs,
        proposedAt: undefined,
        isRepeated: false,
        waitsFor: undefined,
      };
      this.#waiting.set(id, waiter);
      this.#attempt(waiter);
    });
  }

  #attempt(waiter: Waiter): void {
    const { admit, propose, now } = this.#options;
    const { change, requestedAt } = waiter;
    const admission = admit?.(change, requestedAt) ?? { kind: "propose", change };
    switch (admission.kind) {
      case "propose":
        waiter.isRepeated = waiter.proposedAt !== undefined;
        waiter.proposedAt = now();
        return propose({ kind: "v1", change: admission.change });
      case "wait":
        waiter.waitsFor = admission.problem;
        return;
      case "done":
        return this.#settle(waiter, undefined);
      case "refuse":
        // Refuse only a change that was never proposed. A proposed change may still take effect, so it must time out.
        if (waiter.proposedAt === undefined) this.#settle(waiter, admission.problem);
    }
  }

  #settle({ change, resolve, reject }: Waiter, problem: string | undefined): void {
    this.#waiting.delete(change.id);
    if (problem === undefined) resolve();
    else reject(new ChangeError(problem, { code: "Refused" }));
  }
}
