/**
 * The key-value store, which is the replicated state machine. It owns the pairs and the writes that wait to be
 * committed. It does no network or disk I/O.
 */
import { CodedError, equalBytes, Slab, type TracePoints } from "@quorate/base";
import type { CommittedEntry } from "@quorate/replicate";
import type { Channel } from "./channel.ts";
import { type CommittedPut, type Dump, decodePut, encodePut, pairSize } from "./kv-codec.ts";
import { StoreDump } from "./kv-dump.ts";

/** A proposal that the store sends to the raft node. */
export type ProposeRequest = {
  readonly data: Uint8Array;
  /** Called when raft has appended the proposal or forwarded it to the leader. */
  readonly accepted?: () => void;
  readonly dropped: (reason: string) => void;
};

export type { CommittedEntry };

/** Committed entries to apply, in order. */
export type Commit = readonly CommittedEntry[];

/** Bound on writes that wait to be committed. Further writes fail with `Busy`. */
export const MAX_PENDING_WRITES = 16_384;

const VALUE_BLOCK_BYTES = 4 * 1024;
const PROPOSAL_BLOCK_BYTES = 64 * 1024;

/** A write was not acknowledged. After `TimedOut` or `Stopped` it may still take effect. */
export class WriteError extends CodedError<{ readonly code: "Busy" | "Dropped" | "TimedOut" | "Stopped" }> {
  override readonly name = "WriteError";
}

type Waiter = {
  readonly resolve: () => void;
  readonly reject: (error: WriteError) => void;
  readonly deadline: number;
  isAccepted: boolean;
};

export type KvStoreOptions = {
  /** 8 random bytes that identify this run of the process. */
  readonly origin: Uint8Array;
  readonly memberId: bigint;
  readonly trace: TracePoints;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** How long a write may wait for its commit. */
  readonly timeoutMs: number;
};

export class KvStore {
  readonly #options: KvStoreOptions;
  readonly #proposeC: Channel<ProposeRequest>;
  #pairs = new Map<string, Uint8Array>();
  /**
   * Memory for encoded proposals. The blocks can be large, because a block holds consecutive proposals, and log
   * compaction frees those at about the same time.
   */
  readonly #proposals = new Slab(PROPOSAL_BLOCK_BYTES);
  /** Memory for stored values. Its blocks are small, because one long-lived value keeps its whole block in memory. */
  readonly #values = new Slab(VALUE_BLOCK_BYTES);
  /** The bytes that the key-value pairs would take in a snapshot. Invariant: it is the sum of their `pairSize`. */
  #sizeBytes = 0;
  /** Snapshots of the store that are still being encoded. They need a key's old value before each change. */
  readonly #dumps = new Set<StoreDump>();
  #sequence = 0;
  #leader = 0n;
  /** Sequence numbers of the writes that were submitted to a previous leader. */
  #orphans: readonly number[] = [];
  /** The pending writes by sequence number. The map's order is also the order of their deadlines. */
  readonly #waiting = new Map<number, Waiter>();

  constructor(options: KvStoreOptions, proposeC: Channel<ProposeRequest>, commitC: Channel<Commit>) {
    this.#options = options;
    this.#proposeC = proposeC;
    commitC.receive((commit) => this.readCommits(commit));
  }

  /** The value of a key as this member has applied it. */
  lookup(key: string): Uint8Array | undefined {
    return this.#pairs.get(key);
  }

  get size(): number {
    return this.#pairs.size;
  }

  /**
   * Proposes a write (step 2 of the write path). Resolves once it is applied on this member, or rejects with a
   * WriteError.
   */
  propose(key: string, value: Uint8Array): Promise<void> {
    if (this.#waiting.size >= MAX_PENDING_WRITES)
      return Promise.reject(writeError("Busy", "too many writes are waiting"));
    this.#sequence = (this.#sequence + 1) >>> 0;
    const sequence = this.#sequence;
    const { origin, memberId, trace, now, timeoutMs } = this.#options;
    return new Promise((resolve, reject) => {
      const waiter = { resolve, reject, deadline: now() + timeoutMs, isAccepted: false };
      this.#waiting.set(sequence, waiter);
      if (trace.active) trace.emit("kvstore.propose", memberId, { note: key });
      const dropped = (reason: string): void => this.#settle(sequence, writeError("Dropped", reason));
      const accepted = (): void => {
        waiter.isAccepted = true;
      };
      const data = encodePut({ origin, sequence, key, value }, this.#proposals);
      if (!this.#proposeC.send({ data, accepted, dropped })) {
        this.#settle(sequence, writeError("Stopped", "this member is stopping"));
      }
    });
  }

  /** Applies committed entries (step 22 of the write path), and completes the writes that this process proposed. */
  readCommits(commit: Commit): void {
    const { trace, memberId } = this.#options;
    for (const { term, index, data } of commit) {
      const put = decodePut(data);
      this.#set(put);
      if (trace.active) trace.emit("kvstore.readCommits", memberId, { term, index });
      if (equalBytes(put.origin, this.#options.origin)) this.#settle(put.sequence, undefined);
    }
  }

  /**
   * Fails the writes that were lost in a leader change, so that their clients can retry at once. It does not propose
   * them again, because they might then be applied twice.
   * @param caughtUp Resolves once all committed entries are applied.
   */
  leaderChanged(leader: bigint, caughtUp: () => Promise<void>): void {
    if (this.#leader !== 0n && this.#leader !== leader)
      this.#orphans = [...this.#waiting].filter(([, { isAccepted }]) => isAccepted).map(([sequence]) => sequence);
    this.#leader = leader;
    const orphans = this.#orphans;
    if (leader === 0n || orphans.length === 0) return;
    this.#orphans = [];
    const fail = (): void => {
      const error = writeError("TimedOut", "the leader changed; the write may still take effect");
      for (const sequence of orphans) this.#settle(sequence, error);
    };
    // Without a quorum `caughtUp` rejects, and the writes are left to time out.
    caughtUp().then(fail, () => undefined);
  }

  /** Fails the writes whose deadline has passed. The member calls it a few times a second. */
  expire(): void {
    const now = this.#options.now();
    for (const [sequence, { deadline }] of this.#waiting) {
      if (deadline > now) return;
      this.#settle(sequence, writeError("TimedOut", "not committed in time; it may still take effect"));
    }
  }

  /**
   * Starts encoding the current pairs for a snapshot. Call `endDump` when the result is finished or abandoned.
   * @param headroom Bytes to reserve before the encoded pairs, for the caller's header.
   */
  startDump(headroom: number): StoreDump {
    const dump = new StoreDump(this.#pairs, this.#sizeBytes, headroom);
    this.#dumps.add(dump);
    return dump;
  }

  endDump(dump: StoreDump): void {
    this.#dumps.delete(dump);
  }

  /**
   * Replaces all pairs with the pairs of a snapshot. A dump in progress is unaffected, because it keeps reading the old
   * map.
   */
  replace({ pairs, sizeBytes }: Dump): void {
    this.#dumps.clear();
    this.#pairs = pairs;
    this.#sizeBytes = sizeBytes;
  }

  /** Fails all pending writes, because the member is stopping. */
  stop(): void {
    for (const sequence of [...this.#waiting.keys()])
      this.#settle(sequence, writeError("Stopped", "this member is stopping"));
  }

  #set({ key, keyBytes, value }: CommittedPut): void {
    const previous = this.#pairs.get(key);
    for (const dump of this.#dumps) dump.beforeChange(key, previous);
    this.#sizeBytes += previous === undefined ? pairSize(keyBytes, value.length) : value.length - previous.length;
    // Copy the value, because the log owns the entry's bytes.
    this.#pairs.set(key, this.#values.copy(value));
  }

  #settle(sequence: number, error: WriteError | undefined): void {
    const waiter = this.#waiting.get(sequence);
    if (waiter === undefined) return;
    this.#waiting.delete(sequence);
    if (error === undefined) waiter.resolve();
    else waiter.reject(error);
  }
}

function writeError(code: WriteError["code"], message: string): WriteError {
  return new WriteError(message, { code });
}
