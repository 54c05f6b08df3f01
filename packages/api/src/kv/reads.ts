/**
 * When reads are done. What is small is answered in the turn in which it comes; what is not goes on in slices, in turn with all others, so
 * that nobody holds the event loop and nobody waits for a longer one to end. A turn's allowance is shared by all: many small reads at once
 * are as much work as a large one.
 *
 *     read --fits into the turn--> answer
 *          --longer--> line --a place is free--> rotation: a slice each --done--> answer
 */
import { RingQueue } from "@quorate/base";
import { checkMayRange, failureCode, type Work } from "@quorate/machine";
import type { Budget, Store } from "@quorate/mvcc";
import type { RangeRequest } from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { passes } from "../call/checks.ts";
import { failCall } from "../call/statuses.ts";
import type { EtcdServer, ReadPace } from "../etcd-server.ts";

const DEFAULT_PACE: ReadPace = { turnUnits: 40_000, sliceUnits: 5_000 };
/** How long slices hold the event loop in a turn, where rows come more slowly than they should. */
const SLICES_MS = 2;
/** Reads that go on side by side. */
const MAX_ROTATION = 64;
/** A read is an open call, and the connections bound these. */
const MAX_LINE = Number.MAX_SAFE_INTEGER;

/**
 * What a read does: it ends by answering. Stepped with `KvReads.budget`. It may start in a later turn, and again after
 * a snapshot, so it checks its caller's permission when it starts: the data may be newer than a revocation.
 */
export type Reading = (store: Store) => Work<void>;

type Read = {
  readonly call: Call<unknown, unknown>;
  readonly begin: Reading;
  readonly kind: "range" | "txn";
  readonly startedMs: number;
  store: Store;
  work: Work<void> | undefined;
  /** Lets go of the store; there once the read goes on over more than one turn. */
  release: (() => void) | undefined;
};

export class KvReads {
  /** What is left of the slice under way. */
  readonly budget: Budget = { left: 0 };
  readonly #server: EtcdServer;
  readonly #rotation: RingQueue<Read> = new RingQueue<Read>(MAX_ROTATION);
  readonly #line: RingQueue<Read> = new RingQueue<Read>(MAX_LINE);
  readonly #pace: ReadPace;
  #turnLeft: number;
  #isWaking = false;

  constructor(server: EtcdServer, pace: ReadPace = DEFAULT_PACE) {
    this.#server = server;
    this.#pace = pace;
    this.#turnLeft = pace.turnUnits;
  }

  /** Whether something short may be read now, without `add`; `spend` tells what it came to. */
  get hasRoom(): boolean {
    return this.#turnLeft > 0;
  }

  /** Takes from the turn's allowance. It is filled up between turns, but not for a few small reads. */
  spend(units: number): void {
    this.#turnLeft -= units;
    if (this.#turnLeft < this.#pace.turnUnits / 2) this.#wakeNextTurn();
  }

  /** Begins a read, which ends in this turn if it is short. */
  add<Req, Res>(call: Call<Req, Res>, begin: Reading, kind: Read["kind"] = "range"): void {
    const { store } = this.#server.machine.parts;
    const read: Read = {
      call: call as Call<unknown, unknown>,
      begin,
      kind,
      startedMs: this.#server.now(),
      store,
      work: undefined,
      release: undefined,
    };
    if (this.hasRoom && this.#step(read)) return;
    this.#line.push(read);
    this.#wakeNextTurn();
  }

  #wakeNextTurn(): void {
    if (this.#isWaking) return;
    this.#isWaking = true;
    this.#server.timers.nextTurn(() => this.#turn());
  }

  #turn(): void {
    this.#isWaking = false;
    this.#turnLeft = this.#pace.turnUnits;
    const untilMs = this.#server.now() + SLICES_MS;
    while (this.#turnLeft > this.#pace.turnUnits / 2 && this.#server.now() < untilMs) {
      if (this.#rotation.length < MAX_ROTATION) {
        const next = this.#line.shift();
        if (next !== undefined) this.#rotation.push(next);
      }
      const read = this.#rotation.shift();
      if (read === undefined) return;
      if (!this.#step(read)) this.#rotation.push(read);
    }
    this.#wakeNextTurn();
  }

  /** One slice. True when the call is answered, or nobody waits for it any more. @throws what should not happen: the member must stop. */
  #step(read: Read): boolean {
    const { call } = read;
    const { store } = this.#server.machine.parts;
    if (read.store !== store) {
      // A snapshot was installed: what the old store said may be compacted in the new one, which is for it to say.
      read.release?.();
      Object.assign(read, { store, work: undefined, release: undefined });
    }
    const units = Math.min(this.#pace.sliceUnits, this.#turnLeft);
    this.budget.left = units;
    let state: ReadState = "failed";
    if (call.isFinished) failCall(call, "Timeout");
    else {
      read.work ??= read.begin(store);
      state = stepped(call, read.work);
    }
    this.spend(units - this.budget.left);
    if (state === "running") {
      read.release ??= store.hold();
      return false;
    }
    read.release?.();
    this.#server.observer?.read(read.kind, state === "done", this.#server.now() - read.startedMs);
    return true;
  }
}

/** Ends the call, and returns false, if its caller may not read the range now. */
export function mayRange<Req, Res>({ machine }: EtcdServer, request: RangeRequest, call: Call<Req, Res>): boolean {
  const { auth, lessor: leases } = machine.parts;
  return !auth.isEnabled || passes(call, () => checkMayRange({ auth, leases }, call.client.caller, request));
}

type ReadState = "running" | "done" | "failed";

/** Ends the call where the work fails as reads may. */
function stepped(call: Call<unknown, unknown>, work: Work<void>): ReadState {
  try {
    return work.next().done === true ? "done" : "running";
  } catch (error) {
    const code = failureCode(error);
    if (code === undefined) throw error;
    failCall(call, code);
    return "failed";
  }
}
