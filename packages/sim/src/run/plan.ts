/**
 * A run as data: what is drawn from a seed before anything happens. The same plan gives the same run, event by event; a plan with some
 * faults or clients left out leaves the others as they were, which is what lets a failure shrink.
 */

/** A member's place: slot 0 is "m1". A replaced member has the slot of the old one, and another id. */
export type Slot = number;

/** Whom a fault hits. "leader" and "follower" are resolved when it happens; with none there it hits the slot `nth` modulo the count. */
export type Target = { readonly who: "slot" | "leader" | "follower"; readonly nth: number };

/** How a process ends: killed (what was written survives the process), or the power goes (what was not synced is up to chance). */
export type Loss = "kill" | "power";

/** Syncs and commits take `delayMs` longer; or the process runs 5% of the time, stopped for `delayMs` at a time. */
export const SLOW_CAUSES = ["disk", "cpu"] as const;
export type SlowCause = (typeof SLOW_CAUSES)[number];

export const SLOW_KINDS = ["slowDisk", "starve", "slowAll", "slowLeaders"] as const;
export const CUT_KINDS = ["cutLink", "star"] as const;

/** Lasts until the recovery phase. */
export type LastingFault =
  | { readonly kind: "slowDisk"; readonly target: Target; readonly delayMs: number }
  | { readonly kind: "starve"; readonly target: Target; readonly delayMs: number }
  | { readonly kind: "slowAll"; readonly cause: SlowCause; readonly delayMs: number }
  /** Whoever leads is slow, as under a load that no member can bear. */
  | { readonly kind: "slowLeaders"; readonly cause: SlowCause; readonly delayMs: number }
  /** Cuts the link to one of the other members; one way: only what the target sends is lost. */
  | { readonly kind: "cutLink"; readonly target: Target; readonly peer: number; readonly oneWay: boolean }
  /** Cuts all links except those of the target. */
  | { readonly kind: "star"; readonly target: Target };

export function isLasting(kind: FaultKind): kind is LastingFault["kind"] {
  return [...SLOW_KINDS, ...CUT_KINDS].some((lasting) => lasting === kind);
}

/** A fault with `ms` undoes itself after that time, so that leaving one out leaves no half behind. */
export type Fault = { readonly atMs: number } & (
  | LastingFault
  | { readonly kind: "crash"; readonly target: Target; readonly loss: Loss; readonly downMs: number }
  /** The power goes inside a disk operation: the one with this number from now on. */
  | { readonly kind: "crashInDisk"; readonly target: Target; readonly operations: number; readonly downMs: number }
  | { readonly kind: "pause"; readonly target: Target; readonly ms: number }
  /** Ahead: what its process calls monotonic never goes back. */
  | { readonly kind: "clockJump"; readonly target: Target; readonly jumpMs: number }
  /** `sides` holds one side; one way: only its messages are lost. */
  | { readonly kind: "partition"; readonly side: readonly Slot[]; readonly oneWay: boolean; readonly ms: number }
  /** The leader, or a follower, alone on one side. */
  | { readonly kind: "isolate"; readonly target: Target; readonly oneWay: boolean; readonly ms: number }
  /** A member lives and serves its clients, but is cut off from the others, and its peer port refuses their connections. */
  | { readonly kind: "refuse"; readonly target: Target; readonly ms: number }
  /** Messages from one member to another pile up and arrive in a burst. */
  | { readonly kind: "clog"; readonly from: Slot; readonly to: Slot; readonly ms: number }
  | { readonly kind: "reset"; readonly from: Slot; readonly to: Slot }
  | { readonly kind: "resetClients"; readonly target: Target }
  | { readonly kind: "diskStall"; readonly target: Target; readonly ms: number }
  | {
      readonly kind: "diskError";
      readonly target: Target;
      readonly what: "EIO" | "ENOSPC" | "short";
      readonly operations: number;
    }
  /** The disks of `count` members, from the target on, fill up. At `exhausted` writes of the log wait. */
  | {
      readonly kind: "diskFull";
      readonly target: Target;
      readonly count: number;
      readonly level: "low" | "full" | "exhausted";
      readonly ms: number;
    }
  /** One stored row of the keyspace changes silently: the one with this number, modulo their count. */
  | { readonly kind: "diverge"; readonly target: Target; readonly row: number }
  /** The backend fails its checks, in the next operation of this kind. The log is intact. */
  | { readonly kind: "damageBackend"; readonly target: Target; readonly found: (typeof BACKEND_DAMAGES)[number] }
  /** Bits flip in what is on disk, a sector cannot be read, or a write landed elsewhere. The member is down meanwhile and found damaged. */
  | {
      readonly kind: "damage";
      readonly target: Target;
      readonly what: "bitrot" | "latent" | "misdirected";
      readonly downMs: number;
    }
  | { readonly kind: "wipe"; readonly target: Target; readonly downMs: number }
  /** A directory is replaced by a copy of an earlier one. */
  | { readonly kind: "oldCopy"; readonly target: Target; readonly downMs: number }
  | { readonly kind: "defragment"; readonly target: Target }
  | { readonly kind: "transfer"; readonly nth: number }
  /** Membership through clients' requests: add a learner or a voter in a free slot, promote, remove, replace. */
  | { readonly kind: "addMember"; readonly isLearner: boolean }
  | { readonly kind: "promote" }
  | { readonly kind: "removeMember"; readonly target: Target }
  /**
   * A process with the member's name starts with --join --replace: after the member's directory was lost, or as a
   * duplicate while the member still runs. It is killed `kills` times, at random steps.
   */
  | {
      readonly kind: "replace";
      readonly target: Target;
      readonly what: "sameUrl" | "newUrl" | "duplicate";
      readonly kills: number;
    }
  /** A graceful restart. `claim` is the new --advertise-version: a version, "unset" or "same". */
  | { readonly kind: "restart"; readonly target: Target; readonly claim: string; readonly downMs: number }
  /** A copy of the member's directory is started with --force-new-cluster, apart from the run. */
  | { readonly kind: "forceNewCluster"; readonly target: Target }
  /** All members start empty, then copies of their disks return. `hasIds` false: disks from before history IDs. */
  | { readonly kind: "emptyStart"; readonly hasIds: boolean }
  /** Another cluster with these options is restored under running clients, once in a run. `bump` raises its revision. */
  | { readonly kind: "restore"; readonly bump: number }
  /** Another cluster of this size, with --restore-from, loses all its volumes so many times. Once in a run. */
  | { readonly kind: "restoreFrom"; readonly disasters: number }
  /** The member's next start has this version. */
  | { readonly kind: "upgrade"; readonly target: Target; readonly version: string }
);

export type FaultKind = Fault["kind"];

export type NetworkOptions = {
  /** One way, milliseconds: a least delay, and the mean of an exponential part on top. */
  readonly minDelayMs: number;
  readonly meanDelayMs: number;
  readonly loss: number;
  readonly duplicate: number;
  /** A copy of an old message comes again much later. */
  readonly replay: number;
  /** Peer messages as messages, each on its own; or on the byte streams of rafthttp's codecs, cut at random places. */
  readonly level: "messages" | "bytes";
};

export type DiskOptions = {
  readonly meanSyncMs: number;
  readonly maxSyncMs: number;
  /** WAL segments are this long. */
  readonly segmentBytes: number;
};

/** Simple tokens, simple tokens that expire after a second, or signed ones. */
export const TOKEN_KINDS = ["simple", "shortLived", "signed"] as const;

/** Of each member. The rates are doubled, and then all is lifted, in turns of `reloadMs`. */
export type LimitSettings = {
  readonly callsPerSecond: number;
  readonly bytesPerSecond: number;
  readonly maxQueuedCalls: number;
  readonly maxKeys: number;
  readonly maxBytes: number;
  readonly reloadMs: number;
  /** Only calls with the workload's keys are limited, because the canary's progress is checked. */
  readonly sparesCanary: boolean;
};

export type MemberSettings = {
  readonly tickMs: number;
  readonly electionTicks: number;
  readonly preVote: boolean;
  readonly snapshotCount: number;
  readonly catchUpEntries: number;
  readonly backendBatchMs: number;
  readonly backendBatchLimit: number;
  readonly backendDeferMs?: number | undefined;
  readonly compactionBatchRows: number;
  /** How much is applied in a step, and read in a slice, in units of mvcc's budgets; undefined: as in a server, which is more than most requests need. */
  readonly sliceUnits: number | undefined;
  /** The byte bounds of the in-memory raft log derive from it; undefined for the default. */
  readonly snapshotBytes?: number | undefined;
  /** The tail of the raft log that stays in memory; undefined for all of it. */
  readonly residentLogBytes?: number | undefined;
  readonly checkpointIntervalMs: number | undefined;
  readonly autoCompactionMs: number | undefined;
  readonly quotaBytes: number | undefined;
  /**
   * Turns on the memory guard and automatic defragmentation. The first member has this much memory, the second twice as much, and so on,
   * until the healing lifts the limits.
   */
  readonly memoryBytes?: number | undefined;
  /** Simple ones by default. */
  readonly tokens?: (typeof TOKEN_KINDS)[number];
  /** Members run the lost-disk protection, so they are also restarted on wiped disks, and voters on old copies. */
  readonly protectsLostDisks?: boolean | undefined;
  /** Members agree on a history ID, and refuse other histories. */
  readonly keepsHistory?: boolean | undefined;
  /** Turns on the corruption checks, with this interval for the periodic one. `diverge` needs them. */
  readonly corruptCheckMs?: number | undefined;
  /** Members repair their backends. `damageBackend` needs it. */
  readonly autoRepair?: boolean | undefined;
  /** Turns on the full-disk policy. `diskFull` needs it. */
  readonly guardsDisk?: boolean | undefined;
  /** Turns on rate limits and a prefix quota. */
  readonly limits?: LimitSettings | undefined;
  /** The --leader-priority of slot i; 0 where the list has none. */
  readonly priorities?: readonly number[] | undefined;
  /** The clock of slot i runs this much faster than the world's (1: exact). */
  readonly clockRates: readonly number[];
  /** Version of each slot's first start. */
  readonly versions: readonly string[];
};

export const PROFILES = ["uniform", "hotKey", "bank", "lock", "kubernetes", "leaseStorm"] as const;
/** Profiles for the client's recipes. They repeat writes, so they do not run on real clusters, where a value must identify its write. */
export const RECIPES = ["registration", "semaphore", "queue", "utilities"] as const;
export type Profile = (typeof PROFILES | typeof RECIPES)[number];

export function isRecipe(profile: Profile): boolean {
  return RECIPES.some((recipe) => recipe === profile);
}

export type WorkloadOptions = {
  readonly profile: Profile;
  readonly clients: number;
  /** Operations a second, of all clients together. */
  readonly rate: number;
  readonly keys: number;
  readonly watchers: number;
  /** Beside those of the profile: clients that log in, and clients of the Lock and Election services. With users, the clients of a recipe log in too. */
  readonly users?: number;
  readonly lockers?: number;
  readonly candidates?: number;
  /** Patience of a client for one request. */
  readonly timeoutMs: number;
  /** No more than so many operations of each client: Infinity, or what a shrunk plan leaves. */
  readonly maxOperations: number;
};

export type SimOptions = {
  readonly voters: number;
  /** Free slots, where members may be added. */
  readonly spares: number;
  /** Of the phase with faults. */
  readonly durationMs: number;
  /** Only lasting faults occur and the network loses nothing, so progress is checked while they last. */
  readonly isSteady?: boolean;
  readonly network: NetworkOptions;
  readonly disk: DiskOptions;
  readonly member: MemberSettings;
  readonly workload: WorkloadOptions;
};

export type Plan = {
  readonly seed: number;
  readonly options: SimOptions;
  readonly faults: readonly Fault[];
};

/** The version before ours, for clusters of mixed versions. */
export const OLD_VERSION = "3.4.0";
export const CURRENT_VERSION = "3.5.0";

export function slotsOf({ voters, spares }: SimOptions): number {
  return voters + spares;
}

export function electionMs({ member }: SimOptions): number {
  return member.tickMs * member.electionTicks;
}

/** What finds a damaged backend. A member that has found it in a scan can continue. */
export const BACKEND_DAMAGES = ["start", "write", "commit", "scan"] as const;
