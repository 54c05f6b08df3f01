/**
 * What a replica stands on, as small types that are easy to replace: storage, transport, and the process it runs in.
 * Each has a version in files and sockets, and one in memory.
 */
import type { Cancel, Logger } from "@quorate/base";
import type { Entry, HardState, Message, Snapshot } from "@quorate/proto";

/** The replica that opens a storage or a transport. */
export type Identity = {
  readonly id: bigint;
  /** Data and messages of any other cluster are refused. */
  readonly clusterId: bigint;
  /** Where the other replicas reach this one. */
  readonly url: string;
  readonly logger: Logger;
};

/** Opens what the replica kept when it last ran; empty at first. One at a time may have it open. */
export type OpenStorage = (owner: Identity) => Promise<ReplicaStorage>;

/** Where a replica keeps its log. Calls are done in the order made. A rejection is final: the replica ends. */
export type ReplicaStorage = {
  readonly restored: Restored;
  /**
   * Resolves once saved, and on stable storage if `mustSync`. Entries replace those saved before from the index of the
   * first on. A missing HardState leaves the one before.
   */
  readonly save: (hardState: HardState | undefined, entries: readonly Entry[], mustSync: boolean) => Promise<void>;
  /** Resolves once the snapshot is on stable storage. Its data may be taken over. */
  readonly saveSnapshot: (snapshot: Snapshot) => Promise<void>;
  /** Entries up to `index`, and older snapshots, are needed no more. */
  readonly release: (index: number) => Promise<void>;
  readonly close: () => Promise<void>;
  /**
   * Replaces a few bytes that come back as `restored.peerInfo`. Without it, a replica forgets its peers when it restarts.
   */
  readonly savePeerInfo?: (bytes: Uint8Array) => Promise<void>;
  /** Without it, every snapshot is held in memory. */
  readonly states?: StateStore;
};

/** Large states of the machine, each beside the snapshot with the same index. `release` removes the older ones. */
export type StateStore = {
  /** Smaller states stay in their snapshots. At least 1. */
  readonly minBytes: number;
  readonly create: (index: number) => Promise<StateSink>;
  /** The caller owns the chunks. Throws rather than yield damaged or incomplete data. */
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
  /** The newest one. */
  readonly snapshot: Snapshot | undefined;
  readonly hardState: HardState;
  /** Those behind the snapshot, without gaps. */
  readonly entries: readonly Entry[];
  readonly peerInfo?: Uint8Array | undefined;
};

/** Begins to take messages; resolves once others can reach this replica. */
export type OpenTransport = (self: Identity, receiver: Receiver) => Promise<ReplicaTransport>;

/** The way to the other replicas. It may lose messages, and must not change or repeat them. */
export type ReplicaTransport = {
  /** Sends each message to its `to`, or drops it; never waits. `encodeMessage` of `quorate/raft` makes bytes of one. */
  readonly send: (messages: readonly Message[]) => void;
  /**
   * Delivers the state to the peer's `receiver.createState`, and then the MsgSnap. Without it, the state goes into the
   * message.
   */
  readonly sendSnapshot?: (message: Message, state: AsyncIterable<Uint8Array>) => void;
  readonly addPeer: (id: bigint, url: string) => void;
  readonly removePeer: (id: bigint) => void;
  readonly close: () => Promise<void>;
};

/** What a transport tells its replica. */
export type Receiver = {
  /** Takes a message that came. Throws to refuse it: then it is as good as lost. */
  readonly process: (message: Message) => void;
  /** A message to this peer was dropped. */
  readonly reportUnreachable: (id: bigint) => void;
  /**
   * Nothing listens at this peer's address. If it was the leader, the others elect a new one without waiting for a
   * timeout.
   */
  readonly reportDown?: (id: bigint) => void;
  /** Takes the state that belongs to the MsgSnap with this index. */
  readonly createState?: StateStore["create"];
  /** How the sending of a MsgSnap to this peer ended. Each must be reported: the leader waits for it. */
  readonly reportSnapshot: (id: bigint, outcome: "finish" | "failure") => void;
  /** Whether messages of this sender are to be refused, because it was removed. */
  readonly isIdRemoved: (id: bigint) => boolean;
  /** A peer said that this replica was removed. */
  readonly removed: () => void;
};

/** The process that a replica runs in. */
export type Host = {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Calls `wake` once, in the next turn of the event loop. */
  readonly nextTurn: (wake: () => void) => void;
  readonly after: (ms: number, wake: () => void) => Cancel;
  readonly every: (ms: number, wake: () => void) => Cancel;
  /** 8 random bytes, others at each call. */
  readonly newOrigin: () => Uint8Array;
};
