/**
 * A replicated state machine as a program sees it: every replica applies the same commands in the same order.
 *
 *   propose -> the leader's log -> the disks of a quorum -> apply, on every replica -> the result, to the caller
 *
 * These types, and all types that they refer to, are public API.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import type { Logger } from "@quorate/base";
import type { Codec, OwnBytes } from "./codec.ts";
import type { OpenStorage, OpenTransport } from "./ports.ts";

/** The serialized state of a state machine: one array, or chunks from a generator, a Node stream or a web stream. */
export type State = Uint8Array | Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/**
 * The program's state machine. Its state must depend on the commands alone: `apply` reads no clock, draws no random
 * numbers and awaits nothing. Put such values into the command.
 */
export type StateMachine<Result, Command = Uint8Array, Bytes extends Uint8Array = Uint8Array> = {
  /**
   * Applies a command synchronously. The caller of `propose` gets what it returns or throws. After a restart, the
   * commands since the last snapshot are applied again. `index` grows with every command. The caller gets a copy of
   * the result, except for instances of your own classes in it, which later commands must not change.
   */
  readonly apply: (command: Command, index: number) => Result;
  /**
   * Returns the state as of this call. The bytes may be produced later, but must not reflect commands that are applied
   * meanwhile. If this function throws, the replica keeps its log and tries again later.
   */
  readonly snapshot: () => State | Promise<State>;
  /** Replaces the whole state with a snapshot's state. It may return a promise. Provide this or `restoreStream`. */
  readonly restore?: (bytes: Bytes) => unknown;
  /** Like `restore`, but receives chunks, which may be split differently than in `snapshot`. It overrides `restore`. */
  readonly restoreStream?: (chunks: AsyncIterable<Bytes>) => Promise<unknown>;
  /**
   * Returns a summary of the state, such as a hash, that is equal for equal states. `simulate` uses it, and so do
   * replicas with the option `digestEvery` or `quickRestart`.
   */
  readonly digest?: (() => string | Uint8Array) | undefined;
  /**
   * The version of the state machine, a positive integer that commands can require. If it is set, the replica ends when
   * `apply` throws anything other than a `Rejection`.
   */
  readonly version?: number | undefined;
  /**
   * The `version` in which the format of `snapshot` last changed. A replica with an older machine ends with `Outdated`
   * instead of restoring such a snapshot. Default: `version`. If you raise `version` and the format is unchanged, give
   * the old number here, to allow a rollback. That of a machine without a version is 0.
   */
  readonly snapshotVersion?: number | undefined;
};

/**
 * Keeps a machine's own files across a clean stop. A token is a new string of letters and digits at each stop.
 * The start compares the machine's `digest` with that at the stop. If `version` has changed, it rebuilds the state.
 */
export type QuickRestart = {
  /**
   * Syncs and closes the machine's files, and sets them aside under the token. It may return a promise. The replica
   * never uses the machine afterwards.
   */
  readonly suspend: (token: string) => unknown;
  /**
   * Gives the empty machine the files of this token, and returns true. It must durably give up the token before they
   * can change. Without such files, it returns false and leaves the machine empty. The replica votes meanwhile.
   */
  readonly resume: (token: string) => boolean | Promise<boolean>;
};

/** A command as `apply` receives it: bytes are always a copy in an ArrayBuffer of their own. */
export type Applied<Command> = Command &
  (Uint8Array extends Command ? OwnBytes | Exclude<Command, Uint8Array> : unknown);

/**
 * Returns a new, empty machine. It is called only once the storage is locked. If that machine resumes a wrong state, it
 * is not used any more, and the function is called again.
 */
export type NewMachine<Result, Command = Uint8Array, Machine = unknown> = () =>
  | (Machine & StateMachine<Result, Applied<Command>, OwnBytes>)
  | Promise<Machine & StateMachine<Result, Applied<Command>, OwnBytes>>;

/** The options of `startReplica`. An option that is `undefined` has its default. */
export type ReplicaOptions<Result, Command = Uint8Array, Machine = unknown> = {
  /** This replica's id in `members`. */
  readonly id: number;
  /**
   * The URL of each member, by id. An id is a positive integer and is never reused. All first members must be given
   * the same list. If a member was added with a different URL, the URL in this list takes precedence.
   */
  readonly members: Readonly<Record<number, string>>;
  /** True for a replica that was added to a running cluster. */
  readonly join?: boolean | undefined;
  /** A function that returns a new, empty machine, or such a machine itself. */
  readonly machine: NewMachine<Result, Command, Machine> | StateMachine<Result, Applied<Command>, OwnBytes>;
  /** Converts commands that are not bytes; see `jsonCodec`. */
  readonly codec?: Codec<Command, Result> | undefined;
  /**
   * With this, a start after a clean stop need not rebuild the state. The machine needs a `version` and a `digest`. A
   * function is called with each machine that the option `machine` returns.
   */
  readonly quickRestart?: QuickRestart | ((machine: Machine) => QuickRestart) | undefined;
  readonly storage: OpenStorage;
  readonly transport: OpenTransport;
  /** Replicas of a cluster with another name are refused. Default: `replicate`. */
  readonly cluster?: string | undefined;
  /**
   * Commands between two snapshots. The default is one for each KiB of the last snapshot's state, but no more than
   * 500,000 or than fit into 128 MiB, and no fewer than 10,000.
   */
  readonly snapshotEvery?: number | undefined;
  /**
   * A snapshot is also taken after this many bytes of commands. If the state is larger than this number, the state's
   * size is the threshold instead. Default: 64 MiB.
   */
  readonly snapshotEveryBytes?: number | undefined;
  /**
   * Replicas compare their machines' `digest` at each index that is a multiple of this number. Use the same number on
   * all replicas. Default: never.
   */
  readonly digestEvery?: number | undefined;
  /** The timeout of each call that has none of its own. Default: 7,000. */
  readonly timeoutMs?: number | undefined;
  /** The heartbeat interval. A leader that is silent for ten to twenty intervals is replaced. Default: 100. */
  readonly heartbeatMs?: number | undefined;
  /** By default, nothing is logged. */
  readonly logger?: Logger | undefined;
  /**
   * Called when this replica learns of a new leader, loses its leader, or ends, but never before `startReplica` has
   * resolved. A replica reports itself as the leader only once it has applied the commands of all earlier leaders.
   */
  readonly onLeaderChange?: ((event: LeaderChange) => void) | undefined;
  /**
   * Called whenever this replica becomes the leader, once it has applied the commands of all earlier leaders. If the
   * task throws or rejects, the replica aborts the task's signal and calls the task again after a second.
   */
  readonly leaderTask?: ((leader: LeaderTerm<Result, Command>) => unknown) | undefined;
};

/** The argument of `leaderTask`. */
export type LeaderTerm<Result, Command = Uint8Array> = {
  readonly term: number;
  /** Aborted when this replica stops, or notices that it is no longer the leader. */
  readonly signal: AbortSignal;
  /**
   * Like the replica's `propose`, but the command is never applied after a command of a later leader. Once `signal` is
   * aborted, the call fails with `Aborted`. If the command is already in the log, the error is `OutcomeUnknown`
   * instead.
   */
  readonly propose: (command: Command, options?: ProposeOptions) => Promise<Result>;
};

export type LeaderChange = {
  /** The leader's id, or undefined if no leader is known. */
  readonly leader: number | undefined;
  readonly isLeader: boolean;
  /** Each term has at most one leader, so the term can serve as a fencing token. */
  readonly term: number;
};

export type CallOptions = {
  readonly signal?: AbortSignal | undefined;
  /** Replaces the replica's `timeoutMs` for this call. The call may end up to one heartbeat later. */
  readonly timeoutMs?: number | undefined;
};

export type BackupOptions = CallOptions & {
  /** With true, the backup needs no quorum, but may lack acknowledged commands. It is meant for an outage. */
  readonly local?: boolean | undefined;
};

export type AddMemberOptions = CallOptions & {
  /** With false, the member gets all commands, but does not vote until you call `promoteMember`. Default: true. */
  readonly voter?: boolean | undefined;
};

export type ProposeOptions = CallOptions & {
  /**
   * An idempotency key. Only the first command with this id is applied. Later calls with the same id, on any replica,
   * return the first command's result.
   */
  readonly id?: string | undefined;
  /** The first command of a version is refused unless the state machine of every member has at least that version. */
  readonly version?: number | undefined;
};

/** Evidence that a peer's state differs: `apply` threw on only one of the two replicas, or their digests differ. */
export type Divergence = {
  readonly member: number;
  /** The index of the first command with different outcomes, or of the first digests that were found to differ. */
  readonly index: number;
  /** The command's outcome on this replica, or `digest` if the digests differ. */
  readonly here: "applied" | "thrown" | "digest";
};

export type PeerProgress = {
  /**
   * The time since this replica last accepted a message from the peer. Healthy peers send at every heartbeat. Between a
   * non-voter and another follower, they send once a second while nothing changes.
   */
  readonly silentMs: number;
  /** The applied index that the peer last reported. */
  readonly applied: number | undefined;
  /** The last index that is known to be on the peer's disk. Only the leader knows it. */
  readonly stored: number | undefined;
};

/** The index of the last entry that a snapshot contains. */
export type SnapshotPoint = { readonly index: number };

export type ReplicaStatus = {
  readonly id: number;
  readonly role: "leader" | "follower" | "candidate";
  /** The leader's id, or undefined if no leader is known. */
  readonly leader: number | undefined;
  readonly term: number;
  /** The index of the last committed entry. `applied` is the index of the last entry that this replica has applied. */
  readonly committed: number;
  readonly applied: number;
  readonly members: Readonly<Record<number, string>>;
  /** The members that will vote once they have caught up. */
  readonly learners: readonly number[];
  /** The members that were added with `voter: false`, and have not been promoted. */
  readonly nonVoters: readonly number[];
  /** The last known version of each member's state machine; 0 if it declares none. */
  readonly versions: Readonly<Record<number, number>>;
  /** The members whose state differs from this replica's. Empty in a healthy cluster. */
  readonly diverged: readonly Divergence[];
  /** The other members, by id. */
  readonly peers: Readonly<Record<number, PeerProgress>>;
  /** The total size of the commands in the in-memory log. */
  readonly logBytes: number;
  /** The newest snapshot, and the size of the machine's state in it. */
  readonly snapshot: (SnapshotPoint & { readonly bytes: number }) | undefined;
  /** Why the last snapshot failed, or cannot be read or received. The next successful snapshot clears this error. */
  readonly snapshotError: string | undefined;
  /** Why the last `digest` failed. States are not compared until a digest succeeds. */
  readonly digestError?: string | undefined;
  /** The last exception of the leader task in this term. It is cleared after five minutes. */
  readonly leaderTaskError: string | undefined;
  /** True if this start has kept the state of a clean stop, through the option `quickRestart`. */
  readonly resumed: boolean;
  /** Why this start has not resumed. Undefined if it has. */
  readonly rebuildReason: string | undefined;
  /** When this replica's certificate or its CA expires, in milliseconds like `Date.now()`. Undefined without TLS. */
  readonly certificateExpiresAt: number | undefined;
};

/** How a replica ended: by `stop`, because the others removed it, or because it could not continue. */
export type ReplicaEnd =
  | { readonly reason: "stopped" }
  | { readonly reason: "removed" }
  | { readonly reason: "failed"; readonly error: Error };

/** Calls reject with a ReplicaError, or with what `apply` threw. */
export type Replica<Result, Command = Uint8Array> = {
  /** Resolves with what `apply` returned here, once a quorum has the command on disk. Any replica accepts commands. */
  propose(command: Command, options?: ProposeOptions): Promise<Result>;
  /** Resolves once this replica has applied every command that any replica acknowledged before the call. */
  read(options?: CallOptions): Promise<void>;
  /** Adds a learner, which becomes a voter when it has caught up. After this resolves, start the member with `join`. */
  addMember(id: number, url: string, options?: AddMemberOptions): Promise<void>;
  /** Resolves once the member is a voter. The call is refused if the member does not catch up before the timeout. */
  promoteMember(id: number, options?: CallOptions): Promise<void>;
  /** Removes a member. The call is refused if too few of the remaining voters are reachable to form a quorum. */
  removeMember(id: number, options?: CallOptions): Promise<void>;
  /**
   * Dials the listed members at these URLs from now on. It affects only this replica, and only until it stops, so
   * change `members` too. This replica's own entry is ignored.
   */
  setUrls(urls: Readonly<Record<number, string>>): Promise<void>;
  /**
   * Resolves once that member is the leader. The transfer begins when the member responds and has caught up. An abort
   * or a timeout prevents further attempts, but cannot recall one that has begun. For 100 heartbeats, the new leader
   * does not pass the leadership on because of its backlog, unless it applies nothing for ten heartbeats.
   */
  transferLeadership(id: number, options?: CallOptions): Promise<void>;
  /**
   * Saves a snapshot of all that this replica knows to be committed. It needs no quorum, and the replica's `timeoutMs`
   * does not apply to it.
   */
  snapshot(options?: CallOptions): Promise<SnapshotPoint>;
  /**
   * Yields the bytes for `restoreReplica`, with every command that was acknowledged before the call. It works like
   * `read` and then `snapshot`, so a timeout applies only until the first chunk.
   */
  backup(options?: BackupOptions): AsyncIterable<Uint8Array>;
  /** Returns the replica's status, or undefined once the replica has ended. */
  status(): ReplicaStatus | undefined;
  /** Resolves when the replica has ended, whatever the reason, and never rejects. */
  readonly ended: Promise<ReplicaEnd>;
  /** Stops gracefully; a leader transfers its leadership first. It waits for the leader task and for `suspend`. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
};
