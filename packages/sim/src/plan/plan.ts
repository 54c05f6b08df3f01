/**
 * A run as data, drawn from a seed before the run starts. The same plan always gives the same sequence of events.
 * Removing some faults or clients does not change the others, which makes shrinking possible.
 */

/** A member's position: slot 0 is "m1". A replacement has the slot of the old member, and a new id. */
export type Slot = number;

/**
 * The member that a fault hits, resolved at injection. `nth` selects among the members, the followers or the
 * read replicas, modulo their count.
 */
export type Target = { readonly who: "slot" | "leader" | "follower" | "replica"; readonly nth: number };

/** How a process ends: after a kill its writes survive, and after a power loss unsynced writes may be lost. */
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
  /** The current leader is always slow, as under a load that no member can bear. */
  | { readonly kind: "slowLeaders"; readonly cause: SlowCause; readonly delayMs: number }
  /** Cuts the link to one of the other members; one way: only what the target sends is lost. */
  | { readonly kind: "cutLink"; readonly target: Target; readonly peer: number; readonly oneWay: boolean }
  /** Cuts all links except those of the target. */
  | { readonly kind: "star"; readonly target: Target };

export function isLasting(kind: FaultKind): kind is LastingFault["kind"] {
  return [...SLOW_KINDS, ...CUT_KINDS].some((lasting) => lasting === kind);
}

/** A fault with `ms` undoes itself after that time, so removing it from a plan never leaves half of a pair. */
export type Fault = { readonly atMs: number } & (
  | LastingFault
  | { readonly kind: "crash"; readonly target: Target; readonly loss: Loss; readonly downMs: number }
  /** Power is lost during a disk operation, `operations` operations from now. */
  | { readonly kind: "crashInDisk"; readonly target: Target; readonly operations: number; readonly downMs: number }
  | { readonly kind: "pause"; readonly target: Target; readonly ms: number }
  /** Always forward, because the clock is monotonic. */
  | { readonly kind: "clockJump"; readonly target: Target; readonly jumpMs: number }
  /** Cuts `side` off from the other members. With `oneWay`, only the messages that it sends are lost. */
  | { readonly kind: "partition"; readonly side: readonly Slot[]; readonly oneWay: boolean; readonly ms: number }
  /** Cuts one member off from all others. */
  | { readonly kind: "isolate"; readonly target: Target; readonly oneWay: boolean; readonly ms: number }
  /** A member keeps serving its clients, but is cut off from its peers, and its peer port refuses connections. */
  | { readonly kind: "refuse"; readonly target: Target; readonly ms: number }
  /** Messages from one member to another pile up and arrive in a burst. */
  | { readonly kind: "clog"; readonly from: Slot; readonly to: Slot; readonly ms: number }
  /** Large messages from the target, to it, or between all members are lost, while heartbeats pass. */
  | {
      readonly kind: "dropLarge";
      readonly target: Target;
      readonly way: "from" | "to" | "all";
      readonly maxBytes: number;
      readonly ms: number;
    }
  | { readonly kind: "reset"; readonly from: Slot; readonly to: Slot }
  | { readonly kind: "resetClients"; readonly target: Target }
  /** Each open connection dies silently with this chance, and stays dead. New connections work. */
  | { readonly kind: "forget"; readonly target: Target; readonly percent: number }
  | { readonly kind: "forgetClients"; readonly percent: number }
  | { readonly kind: "diskStall"; readonly target: Target; readonly ms: number }
  | {
      readonly kind: "diskError";
      readonly target: Target;
      readonly what: "EIO" | "ENOSPC" | "short";
      readonly operations: number;
    }
  /** The disks of `count` members, starting with the target, fill up. At `exhausted`, writes to the log block. */
  | {
      readonly kind: "diskFull";
      readonly target: Target;
      readonly count: number;
      readonly level: "low" | "full" | "exhausted";
      readonly ms: number;
    }
  /** One stored row of the keyspace changes silently. `row` is taken modulo the number of rows. */
  | { readonly kind: "diverge"; readonly target: Target; readonly row: number }
  /** The backend fails its checks, in the next operation of this kind. The log is intact. */
  | { readonly kind: "damageBackend"; readonly target: Target; readonly found: (typeof BACKEND_DAMAGES)[number] }
  /** A flipped bit, an unreadable sector or a misdirected write, applied while the member is down. */
  | {
      readonly kind: "damage";
      readonly target: Target;
      readonly what: "bitrot" | "latent" | "misdirected";
      readonly downMs: number;
    }
  | { readonly kind: "wipe"; readonly target: Target; readonly downMs: number }
  /** A data directory is replaced by an earlier copy. */
  | { readonly kind: "oldCopy"; readonly target: Target; readonly downMs: number }
  | { readonly kind: "defragment"; readonly target: Target }
  | { readonly kind: "transfer"; readonly nth: number }
  /** Membership changes through the cluster API: add a learner or a voter in a free slot, promote, remove. */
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
  /** `member shrink` keeps `size` members. The others then rejoin, and each is killed `kills` times. */
  | { readonly kind: "scale"; readonly size: number; readonly kills: number }
  /** A graceful restart. `claim` is the new --advertise-version: a version, "unset" or "same". */
  | { readonly kind: "restart"; readonly target: Target; readonly claim: string; readonly downMs: number }
  /** A copy of the member's directory is started with --force-new-cluster, apart from the run. */
  | { readonly kind: "forceNewCluster"; readonly target: Target }
  /** All members start empty, then copies of their disks return. `hasIds` false: disks from before history IDs. */
  | { readonly kind: "emptyStart"; readonly hasIds: boolean }
  /** Another cluster with these options is restored under running clients, once in a run. */
  | { readonly kind: "restore"; readonly keepsRevisions: boolean }
  /** Another cluster of this size, with --restore-from, loses all its volumes `disasters` times. Once in a run. */
  | { readonly kind: "restoreFrom"; readonly disasters: number }
  /** The member restarts at a new address. Its old one is cached for `ms`, and may go to `reusedBy`. */
  | {
      readonly kind: "move";
      readonly target: Target;
      readonly reusedBy: Slot;
      readonly downMs: number;
      readonly ms: number;
    }
  /** Another cluster of this size starts with --join, and then loses some volumes. Once in a run. */
  | { readonly kind: "firstStart"; readonly cacheMs: number }
  /** Restarts the member with this version. */
  | { readonly kind: "upgrade"; readonly target: Target; readonly version: string }
);

export type FaultKind = Fault["kind"];

export type NetworkOptions = {
  /** The one-way delay is a minimum plus an exponentially distributed part with this mean. */
  readonly minDelayMs: number;
  readonly meanDelayMs: number;
  readonly loss: number;
  readonly duplicate: number;
  /** The chance that a copy of a message is delivered much later. */
  readonly replay: number;
  /**
   * Peer traffic is sent as individual messages, or as the byte streams of rafthttp's codecs, split at random offsets.
   */
  readonly level: "messages" | "bytes";
  /** Without it, links have no limit on their rate, and handshakes and requests between peers take next to no time. */
  readonly slow?: SlowLinks | undefined;
};

export type SlowLinks = {
  /** The rate of each direction between two members. It applies at level "bytes". */
  readonly peerBytesPerSecond: number;
  /** The one-way delay of the workload's clients. */
  readonly clientDelayMs: number;
  /** One further client has a link with this delay and rate, and writes values of up to this size. */
  readonly distantDelayMs: number;
  readonly distantBytesPerSecond: number;
  readonly valueBytes: number;
};

export type DiskOptions = {
  readonly meanSyncMs: number;
  readonly maxSyncMs: number;
  /** The size of a WAL segment. */
  readonly segmentBytes: number;
};

/** Simple tokens, simple tokens that expire after a second, or signed ones. */
export const TOKEN_KINDS = ["simple", "shortLived", "signed"] as const;

/** Per member. Every `reloadMs` the limits change, in a cycle: these rates, doubled rates, no limits. */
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
  /**
   * The work per apply step and per read slice, in mvcc's budget units. Undefined uses the server's default, which most
   * requests fit into.
   */
  readonly sliceUnits: number | undefined;
  /** The byte bounds of the in-memory raft log derive from it; undefined for the default. */
  readonly snapshotBytes?: number | undefined;
  /** The tail of the raft log that stays in memory; undefined for all of it. */
  readonly residentLogBytes?: number | undefined;
  readonly checkpointIntervalMs: number | undefined;
  readonly autoCompactionMs: number | undefined;
  readonly quotaBytes: number | undefined;
  /**
   * Turns on the memory guard and automatic defragmentation. The first member has this much memory, the second twice as
   * much, and so on, until the healing lifts the limits.
   */
  readonly memoryBytes?: number | undefined;
  /** The default is "simple". */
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
  /** The speed of slot i's clock relative to simulated time (1 is exact). */
  readonly clockRates: readonly number[];
  /** The version that each slot first starts with. */
  readonly versions: readonly string[];
};

export const PROFILES = ["uniform", "hotKey", "bank", "lock", "kubernetes", "leaseStorm"] as const;
/**
 * Profiles for the client's recipes. They repeat writes, so they do not run on real clusters, where a value must
 * identify its write.
 */
export const RECIPES = ["registration", "semaphore", "queue", "worker", "utilities"] as const;
export type Profile = (typeof PROFILES | typeof RECIPES)[number];

export function isRecipe(profile: Profile): boolean {
  return RECIPES.some((recipe) => recipe === profile);
}

export type WorkloadOptions = {
  readonly profile: Profile;
  readonly clients: number;
  /** Operations per second, over all clients. */
  readonly rate: number;
  readonly keys: number;
  readonly watchers: number;
  /**
   * Clients in addition to the profile's: some that log in, and some of the Lock and Election services. With users, the
   * clients of a recipe log in too.
   */
  readonly users?: number;
  readonly lockers?: number;
  readonly candidates?: number;
  /** The timeout of one request. */
  readonly timeoutMs: number;
  /** Per client. It is Infinity unless the plan has been shrunk. */
  readonly maxOperations: number;
};

export type SimOptions = {
  readonly voters: number;
  /** Free slots for new members. */
  readonly spares: number;
  /** Read replicas have this many further slots, after the spares. */
  readonly replicas?: number;
  /** The length of the fault phase. */
  readonly durationMs: number;
  /** Only lasting faults occur and the network loses nothing, so progress is checked while they last. */
  readonly isSteady?: boolean;
  /** Turns on rule C38, whose probes add requests to the run. */
  readonly checksDiagnosis?: boolean;
  /** Turns on rule C40, which is checked on a separate timeline after the recovery. */
  readonly checksShortStall?: boolean;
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

/** The previous version, for mixed-version clusters. */
export const OLD_VERSION = "3.4.0";
export const CURRENT_VERSION = "3.5.0";

export function slotsOf({ voters, spares }: SimOptions): number {
  return voters + spares;
}

export function electionMs({ member }: SimOptions): number {
  return member.tickMs * member.electionTicks;
}

/** The time that slow links may add to a call. The simulated operator and the checks allow for it. */
export function slackMs(options: SimOptions): number {
  return options.network.slow === undefined ? 0 : 2 * electionMs(options);
}

/** What finds a damaged backend. A member that has found it in a scan can continue. */
export const BACKEND_DAMAGES = ["start", "write", "commit", "scan"] as const;
