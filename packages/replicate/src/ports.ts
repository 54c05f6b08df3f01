/**
 * The interfaces that a replica depends on: storage, transport and host (clock and event loop). Each has a real
 * implementation and one in memory, and programs can supply their own storage and transport.
 */

import type { Cancel, Logger } from "@quorate/base";
import type { Entry, HardState, Message, Snapshot } from "@quorate/proto";
import type { Limits } from "./limits.ts";

/** The replica that opens a storage or a transport. */
export type Identity = {
  readonly id: bigint;
  /** Data and messages of any other cluster are refused. */
  readonly clusterId: bigint;
  /** Where the other replicas reach this one. */
  readonly url: string;
  readonly logger: Logger;
  /** True if the storage is opened only for reading. A missing storage then need not be created, and `url` is empty. */
  readonly mustExist?: boolean;
  /**
   * The index of a snapshot whose state is damaged. A storage that keeps older data should then restore its newest
   * snapshot below this index, or none, with all later entries. Other storages ignore this field.
   */
  readonly snapshotBefore?: number | undefined;
};

/** Opens the replica's storage, which is empty at the first start. Only one process may have it open. */
export type OpenStorage = (owner: Identity) => Promise<ReplicaStorage>;

/** A replica's durable log. Calls take effect in order. A rejection is fatal: the replica ends. */
export type ReplicaStorage = {
  readonly restored: Restored;
  /** Called once the replica has read `restored.entries`. Empty that list, so that its memory can be freed. */
  readonly dropRestoredEntries?: () => void;
  /**
   * Saves the HardState and the entries, and syncs them if `mustSync` is true. Saved entries at or after the index of
   * the first new entry are discarded. If `hardState` is undefined, the previous HardState stays.
   */
  readonly save: (hardState: HardState | undefined, entries: readonly Entry[], mustSync: boolean) => Promise<void>;
  /** Resolves once the snapshot is on stable storage. The storage may take ownership of its data. */
  readonly saveSnapshot: (snapshot: Snapshot) => Promise<void>;
  /** Entries up to `index`, and older snapshots, are no longer needed. */
  readonly release: (index: number) => Promise<void>;
  readonly close: () => Promise<void>;
  /**
   * Saves a small record, replacing the previous one. When the storage is next opened, it returns the record as
   * `restored.peerInfo`. If a storage lacks this function, its replica forgets its peers at each restart.
   */
  readonly savePeerInfo?: (bytes: Uint8Array) => Promise<void>;
  /** Stores large machine states separately from raft's snapshots. If this is missing, snapshots are held in memory. */
  readonly states?: StateStore;
  /** The option `quickRestart` needs this, and `savePeerInfo`. */
  readonly stopRecord?: StopRecordStore;
};

/** Holds one record of up to some tens of MB, from a clean stop until the next start. A rejection is not fatal. */
export type StopRecordStore = {
  readonly save: (bytes: Uint8Array) => Promise<void>;
  /** Returns the record, if there is one. Throws if it is damaged. */
  readonly read: () => Promise<Uint8Array | undefined>;
  /** Deletes the record durably, if there is one. */
  readonly remove: () => Promise<void>;
};

/** Stores large states of the machine, by the index of their snapshot. The storage's `release` removes older states. */
export type StateStore = {
  /** States below this size are stored inside their snapshots instead. It must be at least 1. */
  readonly minBytes: number;
  readonly create: (index: number) => Promise<StateSink>;
  /** Reads the state saved for `index`. The caller owns the chunks. Throws if the data is damaged or incomplete. */
  readonly read: (index: number) => AsyncIterable<Uint8Array>;
};

export type StateSink = {
  /** The caller may reuse the chunk once this has resolved. */
  readonly write: (chunk: Uint8Array) => Promise<void>;
  /** Resolves once the state is on stable storage. Before that, an earlier state with this index stays readable. */
  readonly commit: () => Promise<void>;
  readonly abort: () => Promise<void>;
};

/** What a storage held when it was opened. */
export type Restored = {
  /** Nothing was ever saved. */
  readonly isNew: boolean;
  /** The newest snapshot. */
  readonly snapshot: Snapshot | undefined;
  readonly hardState: HardState;
  /** The entries after the snapshot, without gaps. */
  readonly entries: readonly Entry[];
  /** The snapshots after `snapshot`, which cannot be used. The replica checks that `entries` cover them. */
  readonly skippedSnapshots?: readonly { readonly index: number; readonly term: number }[] | undefined;
  readonly peerInfo?: Uint8Array | undefined;
};

/**
 * Starts to receive messages; resolves once peers can reach this replica. A start that finds a damaged state closes the
 * transport, and calls this again.
 */
export type OpenTransport = (self: Identity, receiver: Receiver) => Promise<ReplicaTransport>;

/**
 * Sends messages to the other replicas. It may lose messages, but must not change or duplicate them. If it reorders
 * them, concurrent commands may be applied in another order than that of their calls.
 */
export type ReplicaTransport = {
  /** Sends or drops each message without blocking. Use `encodeMessage` from `quorate/raft` to serialize a message. */
  readonly send: (messages: readonly Message[]) => void;
  /**
   * Streams the state machine's state to the peer's `receiver.createState`, and then delivers the MsgSnap. If a
   * transport lacks this function, the whole state is sent inside the message.
   */
  readonly sendSnapshot?: (message: Message, state: AsyncIterable<Uint8Array>) => void;
  /** If a peer's URL changes, it is removed and then added again. */
  readonly addPeer: (id: bigint, url: string) => void;
  readonly removePeer: (id: bigint) => void;
  /** Throws if the transport cannot dial such a URL, which `setUrls` then refuses. */
  readonly checkUrl?: (url: string) => void;
  /** Returns the value for `ReplicaStatus.certificateExpiresAt`. */
  readonly certificateExpiresAt?: () => number | undefined;
  readonly close: () => Promise<void>;
};

/** The replica's callbacks for its transport. */
export type Receiver = {
  /** Handles an incoming message. Throws to reject it; the message then counts as lost. */
  readonly process: (message: Message) => void;
  /** A message to this peer was dropped. */
  readonly reportUnreachable: (id: bigint) => void;
  /**
   * Reports that nothing listens at this peer's address. If the peer was the leader, the other replicas start an
   * election without waiting for the election timeout.
   */
  readonly reportDown?: (id: bigint) => void;
  /**
   * Creates the writer for a machine state that a peer streams to us. `index` is the index of the state's snapshot.
   * Pass the MsgSnap to `process` within five seconds of the commit. If either fails, the transfer has failed.
   */
  readonly createState?: StateStore["create"];
  /**
   * Reports whether a MsgSnap reached this peer. Call it for every MsgSnap, because the leader waits for the report.
   */
  readonly reportSnapshot: (id: bigint, outcome: "finish" | "failure") => void;
  /** Whether this sender was removed from the cluster; its messages must then be rejected. */
  readonly isIdRemoved: (id: bigint) => boolean;
  /** A peer reported that this replica was removed. */
  readonly removed: () => void;
};

/** The clock, event loop, randomness and limits that a replica runs on. */
export type Host = {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Calls `wake` once, in the next turn of the event loop. */
  readonly nextTurn: (wake: () => void) => void;
  readonly after: (ms: number, wake: () => void) => Cancel;
  readonly every: (ms: number, wake: () => void) => Cancel;
  /** Returns 8 new random bytes. */
  readonly newRandomId: () => Uint8Array;
  readonly limits: Limits;
};
