/**
 * The interfaces through which `MemberHost` uses the WAL, the peers, the backend and the process. The server implements
 * them with files and sockets, and the simulator in memory, so both run the same `MemberHost`.
 */
import type { BackendReader, HostBackend, Logger, Timers } from "@quorate/base";
import type { Machine } from "@quorate/machine";
import type { Effects, MemberEvent, MemberFigures, Settled } from "@quorate/member";
import type { EntryBatch, Message, SnapshotMetadata } from "@quorate/proto";
import type { Append, DurableLog } from "@quorate/raft";
import type { TransferGuard } from "./transfer-guard.ts";

/** A caller that waits for a response. */
export type Waiter = (settled: Settled) => void;

/** The log on disk. A failed call never calls back; the implementation calls `MemberHost.fail` instead. */
export type HostLog = DurableLog & {
  /** Reads a prefix of the durable entries in [lo, hi). Calls `use` with undefined if they cannot be read. */
  readonly read: (lo: number, hi: number, use: (batch: EntryBatch | undefined) => void) => void;
  /** A durable snapshot covers everything up to `index`: older segments and snapshots may be removed. */
  readonly release: (index: number) => void;
};

/** The transport to the other members. `I` is the type of an image: the copy of the backend sent with a MsgSnap. */
export type Peers<I> = {
  readonly send: (messages: readonly Message[]) => void;
  /** Sends a message with an image. The result comes back as the event `snapshotSent`. */
  readonly sendSnapshot: (message: Message, image: I, guard?: TransferGuard) => void;
  readonly addPeer: (id: bigint, urls: readonly string[]) => void;
  readonly updatePeer: (id: bigint, urls: readonly string[]) => void;
  readonly removePeer: (id: bigint) => void;
  readonly removeAllPeers: () => void;
  /** Returns the value of `now()` when the connection to the peer was established, or undefined if disconnected. */
  readonly activeSince: (id: bigint) => number | undefined;
};

/** The backend and the state machine that were opened from a received snapshot. */
export type Opened<B> = { readonly backend: B; readonly machine: Machine };

/** The backend at its last commit, both as rows to read and as an image to send to a peer. */
export type Image<I> = {
  readonly rows: BackendReader;
  readonly applied: { readonly index: number; readonly term: number };
  readonly image: I;
};

export type Backends<B, I> = {
  /** Updates the saved copy of the key index that is sent with a snapshot. It calls `done` even if that fails. */
  readonly prepareImage?: (done: () => void) => void;
  /**
   * Takes an image of the backend at its last commit.
   * @param use takes ownership of the image, but must not read the rows after it returns.
   */
  readonly takeImage: (use: (image: Image<I>) => void, failed: (error: unknown) => void) => void;
  /** Opens the received image as a second backend. If that fails, the member must stop (`MemberHost.fail`). */
  readonly open: (snapshot: SnapshotMetadata, opened: (opened: Opened<B>) => void) => void;
  /** Called when a received snapshot has replaced the backend `old`, which can now be closed. */
  readonly replaced: (old: B, snapshot: SnapshotMetadata) => void;
  /** Returns the size of the backend that is compared with the quota. */
  readonly sizeBytes: () => number;
  /** Returns the size of the backend without its free pages. */
  readonly sizeInUseBytes: () => number;
};

/** Notifications about a member. */
export type HostEvents = {
  /** Called when an append is durable. Its acknowledgements are delivered in the next `Member.step`. */
  readonly appended?: (append: Append) => void;
  /**
   * Returns true while the listener is recording the arrival times of events. No event may then be delayed, so every
   * event schedules a `Member.step`.
   */
  readonly isTiming?: () => boolean;
  /** Called before each `Member.step`, with its events. */
  readonly stepping?: (events: readonly MemberEvent<Waiter>[]) => void;
  /** Called after each `Member.step`, before its effects are performed. */
  readonly stepped?: (effects: Effects<Waiter>) => void;
  /** After a step: applied entries are visible, and responses are being sent. */
  readonly afterStep: () => void;
  readonly leadChanged: () => void;
  /** Requests the versions of all members. The result comes back as the event `versions`. */
  readonly askVersions: () => void;
  /**
   * This member was removed from the cluster. It should run a moment longer, so that the other members learn that the
   * removal is committed, and then stop.
   */
  readonly removed: () => void;
  /**
   * Called when the backend is found to be damaged. If the listener returns true, raft keeps running, and the listener
   * must stop the member later. Otherwise, if `isFatal` is set, the member stops at once and `failed` is called.
   */
  readonly damaged?: (error: unknown, isFatal: boolean) => boolean;
  /** A fatal error: a disk failed, or an invariant broke. Called once. */
  readonly failed: (error: unknown) => void;
};

export type HostPorts<B extends HostBackend, I> = {
  readonly log: HostLog;
  readonly peers: Peers<I>;
  readonly backends: Backends<B, I>;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  readonly timers: Pick<Timers, "after">;
  /** Calls `turn` once, after the event loop has handled the I/O of its current turn. */
  readonly schedule: (turn: () => void) => void;
  readonly logger: Logger;
  readonly figures?: MemberFigures;
};
