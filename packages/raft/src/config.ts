/** The options of a raft node, with their defaults and validation. */
import {
  type Logger,
  Prng,
  type Random,
  silentLogger,
  silentTrace,
  type TracePoints,
  unknownOptionIn,
} from "@quorate/base";
import { describeGiven } from "./arguments.ts";
import { RaftError } from "./errors.ts";
import type { Storage } from "./storage.ts";
import type { TraceLogger } from "./trace-event.ts";
import {
  type Index,
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  NONE,
  type NodeId,
  type ReadOnlyOption,
} from "./types.ts";

/** The options of a raft node, named as in etcd's Config. Sizes are in bytes, and Infinity means no limit. */
export type Config = {
  /** This member's id. 0 and the two largest 64-bit values are reserved. */
  readonly id: NodeId;
  /**
   * The election timeout: a follower campaigns after this many ticks without a message from the leader. Each timeout is
   * randomized between this value and twice this value. Must be greater than `heartbeatTick`.
   */
  readonly electionTick: number;
  /** Ticks between a leader's heartbeats. */
  readonly heartbeatTick: number;
  readonly storage: Storage;
  /**
   * The last index that the application applied before it restarted. With 0, raft delivers all committed entries after
   * the snapshot again.
   */
  readonly applied?: Index;
  /**
   * Lets raft continue during disk writes. Raft sends its storage work as messages to local threads, and the threads
   * respond with messages. The application does not call `advance` in this mode.
   */
  readonly asyncStorageWrites?: boolean;
  /**
   * With async storage writes, sends vote requests before the candidate's own vote is durable, as etcd-io/raft does.
   * After a crash, members may then apply different entries. The option exists to replay etcd's transcripts and to show
   * that tests detect the bug. Never set it.
   */
  readonly unsafeEarlyVoteRequests?: boolean;
  /** Limit on the encoded size of the entries in one MsgApp. Default: 1 MiB. 0 means one entry per message. */
  readonly maxSizePerMsg?: number;
  /**
   * Limit on the encoded size of the committed entries that the application has received but not yet applied. If this
   * option is 0, the limit is `maxSizePerMsg`. If both options are 0, raft delivers one entry at a time.
   */
  readonly maxCommittedSizePerReady?: number;
  /** Limit on the payload bytes proposed and not yet applied. Further proposals are dropped. 0 means no limit. */
  readonly maxUncommittedEntriesSize?: number;
  /** Limit on unacknowledged MsgApp messages to one peer. */
  readonly maxInflightMsgs: number;
  /** Limit on unacknowledged payload bytes to one peer: 0 for no limit, otherwise at least `maxSizePerMsg`. */
  readonly maxInflightBytes?: number;
  /**
   * If true, a leader steps down if no quorum responded within an election timeout (thesis 6.2). Also enables the
   * leader lease: a member in recent contact with a leader ignores vote requests (thesis 4.2.3).
   */
  readonly checkQuorum?: boolean;
  /**
   * If true, a member first checks that it could win an election, and only then increments its term. So a member that
   * returns from a partition does not disrupt a healthy leader (thesis 9.6).
   */
  readonly preVote?: boolean;
  /** How reads are confirmed. Default: `safe`. `leaseBased` needs `checkQuorum`, and its reads can be stale. */
  readonly readOnlyOption?: ReadOnlyOption;
  readonly logger?: Logger;
  /** Randomizes election timeouts. Default: a generator seeded with the id. */
  readonly random?: Random;
  /**
   * Adds the commit index to vote requests, so that a learner can find out that it was promoted. etcd ignores that
   * field in a vote request.
   *
   * Suppose that a learner does not know that its promotion is committed, and has a longer log than the candidates. It
   * rejects their vote requests, and does not campaign itself. Without this option, a cluster that needs this member's
   * vote never elects a leader.
   */
  readonly commitInVoteRequests?: boolean;
  /**
   * Makes it safe to remove one of two voters. A leader that is asked to remove itself drops the proposal and transfers
   * the leadership. The application must then propose the removal again. When the removal commits, the leader first
   * syncs the new commit index to disk. Only then does it apply the removal or send that index to peers.
   */
  readonly protectsLastVoter?: boolean;
  /**
   * Limit on the bytes of entries in a probe, which is an append to a peer whose log position is unknown. A probe is
   * repeated after each heartbeat, so large probes would pile up on a slow link. Default: only `maxSizePerMsg` applies,
   * as in etcd.
   */
  readonly maxProbeBytes?: number;
  /** If true, followers drop proposals instead of forwarding them. */
  readonly disableProposalForwarding?: boolean;
  /**
   * If true, the leader appends configuration changes without validating them. Set this if the application validates
   * them.
   */
  readonly disableConfChangeValidation?: boolean;
  /** If true, a leader steps down when its own removal or demotion is applied. */
  readonly stepDownOnRemoval?: boolean;
  /** Receives raft's events, in the schema of the TLA+ trace specification of etcd-io/raft. */
  readonly traceLogger?: TraceLogger;
  /** Receives an event at each step that a write takes through raft. The walkthrough guide lists the steps. */
  readonly trace?: TracePoints;
};

const DEFAULT_SIZE_PER_MESSAGE = 1 << 20;

/** A validated configuration with all defaults filled in. */
export type ResolvedConfig = Required<Omit<Config, "traceLogger">> & { readonly traceLogger: TraceLogger | undefined };

/**
 * Validates `config` and fills in defaults.
 * @throws RaftError `InvalidConfig`, with etcd's text if it has one.
 */
export function resolveConfig(config: Config): ResolvedConfig {
  const wrong = typeProblemOf(config);
  if (wrong !== undefined) throw new RaftError("InvalidConfig", wrong);
  // The default message size must not exceed the limit on bytes in flight.
  const maxSizePerMsg =
    config.maxSizePerMsg ?? Math.min(DEFAULT_SIZE_PER_MESSAGE, config.maxInflightBytes || Number.POSITIVE_INFINITY);
  const resolved: ResolvedConfig = {
    id: config.id,
    electionTick: config.electionTick,
    heartbeatTick: config.heartbeatTick,
    storage: config.storage,
    applied: config.applied ?? 0,
    asyncStorageWrites: config.asyncStorageWrites ?? false,
    unsafeEarlyVoteRequests: config.unsafeEarlyVoteRequests ?? false,
    maxSizePerMsg,
    // A limit of 0 would stop the log from returning any entry. A limit of 1 byte makes it return one at a time.
    maxCommittedSizePerReady: config.maxCommittedSizePerReady || maxSizePerMsg || 1,
    maxUncommittedEntriesSize: config.maxUncommittedEntriesSize || Number.POSITIVE_INFINITY,
    maxInflightMsgs: config.maxInflightMsgs,
    maxInflightBytes: config.maxInflightBytes ?? 0,
    checkQuorum: config.checkQuorum ?? false,
    preVote: config.preVote ?? false,
    readOnlyOption: config.readOnlyOption ?? "safe",
    logger: config.logger ?? silentLogger,
    random: config.random ?? new Prng(`raft:${config.id}`),
    commitInVoteRequests: config.commitInVoteRequests ?? false,
    protectsLastVoter: config.protectsLastVoter ?? false,
    maxProbeBytes: config.maxProbeBytes ?? Number.POSITIVE_INFINITY,
    disableProposalForwarding: config.disableProposalForwarding ?? false,
    disableConfChangeValidation: config.disableConfChangeValidation ?? false,
    stepDownOnRemoval: config.stepDownOnRemoval ?? false,
    traceLogger: config.traceLogger,
    trace: config.trace ?? silentTrace,
  };
  const problem = unknownOptionIn(config, [Object.keys(resolved)]) ?? problemOf(resolved);
  if (problem !== undefined) throw new RaftError("InvalidConfig", problem);
  return resolved;
}

const REQUIRED_NUMBERS = ["electionTick", "heartbeatTick", "maxInflightMsgs"] as const;
const OPTIONAL_NUMBERS = [
  "applied",
  "maxSizePerMsg",
  "maxCommittedSizePerReady",
  "maxUncommittedEntriesSize",
  "maxInflightBytes",
  "maxProbeBytes",
] as const;
const STORAGE_METHODS = ["initialState", "entries", "term", "lastIndex", "firstIndex", "snapshot"] as const;

/**
 * Checks the types of the options, for JavaScript callers. The range checks would not catch a missing number, because
 * `<` and `<=` are always false for undefined.
 */
function typeProblemOf(config: Config): string | undefined {
  if (typeof config.id !== "bigint") return `id must be a bigint, not ${describeGiven(config.id)}`;
  const given = OPTIONAL_NUMBERS.filter((name) => (config[name] ?? undefined) !== undefined);
  for (const name of [...REQUIRED_NUMBERS, ...given]) {
    const value: unknown = config[name];
    if (typeof value !== "number" || Number.isNaN(value))
      return `${name} must be a number, not ${describeGiven(value)}`;
  }
  const missing = config.storage && STORAGE_METHODS.find((name) => typeof config.storage[name] !== "function");
  return missing && `storage must have a method ${missing}`;
}

function problemOf(config: ResolvedConfig): string | undefined {
  if (config.id === NONE) return "cannot use none as id";
  if (config.id === LOCAL_APPEND_THREAD || config.id === LOCAL_APPLY_THREAD) return "cannot use local target as id";
  if (config.heartbeatTick <= 0) return "heartbeat tick must be greater than 0";
  if (config.electionTick <= config.heartbeatTick) return "election tick must be greater than heartbeat tick";
  if (config.storage === undefined) return "storage cannot be nil";
  if (config.maxInflightMsgs <= 0) return "max inflight messages must be greater than 0";
  if (config.maxInflightBytes !== 0 && config.maxInflightBytes < config.maxSizePerMsg) {
    return "max inflight bytes must be >= max message size";
  }
  if (config.readOnlyOption === "leaseBased" && !config.checkQuorum) {
    return "CheckQuorum must be enabled when ReadOnlyOption is ReadOnlyLeaseBased";
  }
  return undefined;
}
