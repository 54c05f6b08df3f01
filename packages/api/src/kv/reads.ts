/**
 * Schedules reads so that they do not block the event loop. All reads share one budget of work per turn of the event
 * loop, because many small reads cost as much as one large read.
 *
 * A small read normally finishes in the turn in which it arrives. A longer read waits in a queue, and then joins the
 * rotation, which is the set of running reads. The reads in the rotation each run for a short slice, round-robin, so no
 * read has to wait for a longer read to finish. Both the queue and the rotation alternate between clients, so no client
 * can starve the others.
 *
 * The response to a sorted or keys-only range is built in memory before it is sent. If twenty large ones advanced at
 * the same pace, all would be in memory together. So the reads of a client that hold a large response give most of
 * their slices to the oldest among them. They keep the rest, so that a very long read never stops the later ones.
 *
 *     read --fits into the turn--> respond
 *          --longer--> queue --a slot is free--> rotation: a slice each --done--> respond
 */
import { checkMayRange, type Work } from "@quorate/machine";
import type { Budget, Store } from "@quorate/mvcc";
import type { RangeRequest } from "@quorate/proto";
import { type Call, certificateNameOf } from "../call/call.ts";
import { failRead, passes } from "../call/checks.ts";
import { failCall } from "../call/statuses.ts";
import { rangeAction } from "../call-record/action.ts";
import type { EtcdServer, ReadPace } from "../etcd-server.ts";
import { FairQueue, type Sender } from "./fair-queue.ts";
import { PART_BYTES } from "./response-rows.ts";

const DEFAULT_PACE: Required<ReadPace> = {
  turnUnits: 40_000,
  sliceUnits: 5_000,
  largeBytes: 3 * 1024 * 1024,
  partBytes: PART_BYTES,
};
/**
 * The bounds on the time that long reads get in one turn of the event loop. Within these bounds, long reads get as much
 * time as other work has taken since their last slice. On a quiet member this keeps turns short, which helps small
 * requests because they need several turns. On a busy member, long reads still make progress.
 */
const SLICES_MS = { least: 0.15, most: 2 } as const;
/** The work that a long read may do each time it is resumed. A unit is about 0.1 microseconds. */
const LATER_SLICE_UNITS = 1_000;
/** The number of concurrent long reads. */
const MAX_ROTATION = 64;
/**
 * The rotation has two reserves of this many slots each. One reserve is for clients that have no running read. The
 * other is for connections that have no running read.
 */
const RESERVED_SLOTS = 8;
/** A large read keeps one in this many of its slices. */
const SLICES_PER_KEPT = 4;

/**
 * A generator that performs a read within `KvReads.budget` and then responds. It may start in a later turn, and
 * restarts after a snapshot is installed. It must check the caller's permission each time it starts, or it could return
 * data that was written after the permission was revoked.
 */
export type Reading = (store: Store) => Work<void>;

type Read = Sender & {
  readonly call: Call<unknown, unknown>;
  readonly begin: Reading;
  /** Only ranges and transactions count in the metrics. */
  readonly kind: "range" | "txn" | "other";
  readonly startedMs: number;
  store: Store;
  work: Work<void> | undefined;
  /** Undoes `store.hold()`. It is set once the read spans more than one turn of the event loop. */
  release: (() => void) | undefined;
  /** The size of the response that this read has built so far. */
  heldBytes: number;
  /** How often it has been this read's turn since it became large. */
  slices: number;
  /** True once the read has ended. If that was during another read's turn, it is still in the rotation. */
  isEnded: boolean;
};

export class KvReads {
  /** The work that the running read may still do before it must yield. */
  readonly budget: Budget = { left: 0, tally: undefined };
  readonly #server: EtcdServer;
  readonly #rotation = new FairQueue<Read>();
  readonly #queue = new FairQueue<Read>();
  /** The large reads, oldest first. */
  readonly #large = new Set<Read>();
  readonly #pace: Required<ReadPace>;
  /** The read whose step is running. */
  #running: Read | undefined;
  #turnLeft: number;
  #isWaking = false;
  #yieldedMs = 0;

  constructor(server: EtcdServer, pace: ReadPace = DEFAULT_PACE) {
    this.#server = server;
    this.#pace = { ...DEFAULT_PACE, ...pace };
    this.#turnLeft = pace.turnUnits;
  }

  get partBytes(): number {
    return this.#pace.partBytes;
  }

  /** Whether a short read may run now, without `add`. Report its cost with `spend`. */
  get hasBudget(): boolean {
    return this.#turnLeft > 0;
  }

  /**
   * Deducts from the work that reads may do in this turn of the event loop. The budget's refill is scheduled only when
   * half is spent, so a few small reads need no timer.
   */
  spend(units: number): void {
    this.#turnLeft -= units;
    if (this.#turnLeft < this.#pace.turnUnits / 2) this.#wakeNextTurn();
  }

  /** Records that the response of the running read has grown. */
  readonly recordGrowth = (bytes: number): void => {
    const read = this.#running;
    if (read === undefined) return;
    read.heldBytes += bytes;
    read.call.keep?.(read.heldBytes);
    if (read.heldBytes >= this.#pace.largeBytes) this.#large.add(read);
  };

  /** Begins a read, which ends in this turn if it is short. */
  add<Req, Res>(call: Call<Req, Res>, begin: Reading, kind: Read["kind"] = "range"): void {
    const read = this.#newRead(call, begin, kind);
    if (this.hasBudget) this.#step(read);
    if (!read.isEnded) this.#enqueue(read);
  }

  /** Schedules the reading of some rows for a response that has begun. A running read may call this. */
  addRows<Req, Res>(call: Call<Req, Res>, begin: Reading): void {
    this.#enqueue(this.#newRead(call, begin, "other"));
  }

  #enqueue(read: Read): void {
    this.#queue.push(read);
    this.#wakeNextTurn();
  }

  #newRead<Req, Res>(call: Call<Req, Res>, begin: Reading, kind: Read["kind"]): Read {
    const { store } = this.#server.machine.parts;
    const { caller, credentials, origin } = call.client;
    return {
      client: `${caller.user || certificateNameOf(credentials)}@${origin?.address}`,
      connection: origin?.port ?? 0,
      call: call as Call<unknown, unknown>,
      begin,
      kind,
      startedMs: this.#server.now(),
      store,
      work: undefined,
      release: undefined,
      heldBytes: 0,
      slices: 0,
      isEnded: false,
    };
  }

  #wakeNextTurn(): void {
    if (this.#isWaking) return;
    this.#isWaking = true;
    this.#yieldedMs = this.#server.now();
    this.#server.timers.nextTurn(() => this.#turn());
  }

  #turn(): void {
    this.#isWaking = false;
    this.#turnLeft = this.#pace.turnUnits;
    const nowMs = this.#server.now();
    const untilMs = nowMs + Math.min(SLICES_MS.most, Math.max(SLICES_MS.least, nowMs - this.#yieldedMs));
    do {
      const next = this.#queue.shift(this.#hasSlot);
      if (next !== undefined) this.#rotation.push(next);
      const read = this.#rotation.shift();
      if (read === undefined) return;
      if (!read.isEnded) this.#step(this.#takerOfSlice(read));
      if (!read.isEnded) this.#rotation.push(read);
    } while (this.#turnLeft > this.#pace.turnUnits / 2 && this.#server.now() < untilMs);
    this.#wakeNextTurn();
  }

  /** Counts a turn of `read`, and returns the read that runs in it. */
  #takerOfSlice(read: Read): Read {
    // While memory is short, only one large response grows, whichever client it is for.
    if (read.heldBytes > 2 * this.partBytes && this.#server.clientMemory?.hasMuchUnread === true)
      return this.#large.values().next().value ?? read;
    if (read.heldBytes < this.#pace.largeBytes || ++read.slices % SLICES_PER_KEPT === 0) return read;
    for (const older of this.#large) if (older.client === read.client) return older;
    return read;
  }

  readonly #hasSlot = (read: Read): boolean => {
    const rotation = this.#rotation;
    const reserves = rotation.hasConnection(read) ? 2 : rotation.hasClient(read) ? 1 : 0;
    return rotation.length < MAX_ROTATION - reserves * RESERVED_SLOTS;
  };

  /**
   * Runs a read until it finishes or must yield.
   * @throws any unexpected error, which must stop the member.
   */
  #step(read: Read): void {
    const { call } = read;
    const { store } = this.#server.machine.parts;
    if (read.store !== store) {
      // A snapshot was installed. The revision may be compacted in the new store, so the read restarts there.
      read.release?.();
      Object.assign(read, { store, work: undefined, release: undefined });
    }
    const units = Math.min(
      this.#pace.sliceUnits,
      this.#turnLeft,
      read.work === undefined ? Infinity : LATER_SLICE_UNITS,
    );
    this.budget.left = units;
    this.budget.tally = call.account;
    let state: ReadState = "failed";
    if (call.isFinished) failCall(call, "Timeout");
    else {
      read.work ??= read.begin(store);
      this.#running = read;
      state = stepped(this.#server, call, read.work);
      this.#running = undefined;
    }
    this.spend(units - this.budget.left);
    if (state === "running") {
      read.release ??= store.hold();
      return;
    }
    read.isEnded = true;
    if (read.heldBytes >= this.#pace.largeBytes) this.#large.delete(read);
    read.release?.();
    if (read.kind === "range" || read.kind === "txn")
      this.#server.observer?.read(read.kind, state === "done", this.#server.now() - read.startedMs);
  }
}

/** Ends the call, and returns false, if its caller may not read the range now. */
export function mayRange<Req, Res>({ machine }: EtcdServer, request: RangeRequest, call: Call<Req, Res>): boolean {
  const { auth, lessor: leases } = machine.parts;
  if (!auth.isEnabled) return true;
  return passes(call, () => {
    try {
      checkMayRange({ auth, leases }, call.client.caller, request);
    } catch (error) {
      if (rangeAction(request).isExempt) call.client = { ...call.client, isHealthCheck: true };
      throw error;
    }
  });
}

type ReadState = "running" | "done" | "failed";

/** Resumes a read until it next yields. If the read throws, fails the call. */
function stepped(server: EtcdServer, call: Call<unknown, unknown>, work: Work<void>): ReadState {
  try {
    return work.next().done === true ? "done" : "running";
  } catch (error) {
    failRead(server, call, error);
    return "failed";
  }
}
