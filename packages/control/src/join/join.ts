/**
 * Carries out --join for a member without data. A join takes up to three membership changes:
 *
 * 1. Remove the predecessor, which is an existing member with the same name or peer URL. The predecessor must have been
 *    silent for a while.
 * 2. Add the new member as a learner.
 * 3. Promote the learner once it has caught up. A read replica never votes, so it skips this step.
 *
 * A join also removes the learners of abandoned joins. Every joining learner renews an etcd lease. A learner counts as
 * abandoned if it neither renews that lease nor responds.
 *
 * A fixed sequence of calls would not work, because the process can be killed between two of them, and a call that
 * failed may still have been applied. So each attempt lists the members, probes them, and lets next-step.ts choose one
 * step:
 *
 *     step    then
 *     remove  The next attempt follows.
 *     wait    The next attempt follows after a pause. The same happens after a call fails with a temporary error.
 *     add     `join` ends. The caller starts the member, and calls `finishJoin` for the promotion.
 *     refuse  `join` fails, because waiting cannot help.
 */

import { NO_REPLICA_SUPPORT } from "@quorate/api";
import { assert, type Cancel, idToHex, runTask, StartError, type Task, wait } from "@quorate/base";
import { type ClusterMember, newMember } from "@quorate/machine";
import { ClusterService, type Member } from "@quorate/proto";
import { waitForAll } from "../peers/gather.ts";
import { type ClusterVersion, claimVersion, type VersionResponse, versionToJoin } from "../start/version-claim.ts";
import { askIdleMs, grantLearnerLease, type HeldLease, holdLearnerLease, revokeLearnerLease } from "./learner-lease.ts";
import { type ClusterView, isPredecessor, type Joiner, type JoinStep, nextStep } from "./next-step.ts";
import { type CallError, callCluster, isDenied, type JoinRuntime } from "./ports.ts";
import { type RetryPause, retryPause } from "./retry.ts";

const NEEDS_ROOT =
  "--join needs root's rights: set --join-user and ETCD_JOIN_PASSWORD, or --join-cert and --join-key, for a user that " +
  "has the role root";
const NO_QUORUM =
  "nothing is changed until a member with a quorum responds (if all members have lost their data, restore a backup)";
/** The pause after rejected credentials. It is long, because each login costs the cluster a password check. */
const DENIED_PAUSE_MS = 10_000;
/**
 * The pause after the cluster has refused to add this member because there are too many learners. Even a refused
 * addition goes through the raft log, and raft drops other membership changes while one is pending. Frequent retries
 * could therefore block the removal that would free a learner slot.
 */
const LEARNER_LIMIT_PAUSE_MS = 60_000;
const CATCH_UP_POLL_MS = 100;

export type JoinOptions = Joiner & {
  /** The flag --advertise-version. */
  readonly advertiseVersion: string | undefined;
};

export type JoinDeps = JoinRuntime & {
  /** Requests /version from a member's peer URLs. Calls back exactly once, with undefined if there is no response. */
  readonly askVersion: (member: ClusterMember, done: (response: VersionResponse | undefined) => void) => void;
};

/** The identity that the cluster has given the new member. No other process has ever used this member ID. */
export type Admission = {
  readonly id: bigint;
  readonly clusterId: bigint;
  readonly members: readonly ClusterMember[];
  /** The version to advertise. */
  readonly version: string;
};

/** Gets the member added as a learner. `failed` gets a StartError `JoinFailed` or `Incompatible`. */
export function join(
  options: JoinOptions,
  deps: JoinDeps,
  done: (admission: Admission) => void,
  failed: (error: unknown) => void,
): void {
  runTask(new Join(options, deps).run(), (end) => ("error" in end ? failed(end.error) : done(end)));
}

type JoinEnd = Admission | { readonly error: unknown };

/** One step of a join. It returns the join's result, or undefined if the join must list the members and try again. */
type Attempt = Task<JoinEnd | undefined>;

class Join {
  readonly #options: JoinOptions;
  readonly #deps: JoinDeps;
  readonly #pause: RetryPause;
  /**
   * When each member was first probed. The predecessor has been silent since that time, because any response from the
   * predecessor would have ended the join.
   */
  readonly #probedSinceMs = new Map<bigint, number>();
  /**
   * When each member last responded. A learner that was restarted without --join no longer renews its lease, so its
   * responses are the only sign that it is alive.
   */
  readonly #respondedMs = new Map<bigint, number>();
  /** The learners' IDs from the latest member list, joined into one string for comparison with `#learnerLimit`. */
  #learners = "";
  /** The last refusal for too many learners. Only such a refusal reveals the cluster's --max-learners. */
  #learnerLimit: { readonly learners: string; readonly untilMs: number; readonly reason: string } | undefined;

  constructor(options: JoinOptions, deps: JoinDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#pause = retryPause(deps, "waiting to join the cluster");
  }

  *run(): Task<JoinEnd> {
    for (;;) {
      const end = yield* this.#attempt();
      if (end !== undefined) return end;
    }
  }

  *#attempt(): Attempt {
    const list = yield* callCluster(this.#deps, ClusterService.memberList, { linearizable: true });
    if (list.error !== undefined) {
      // A member is replaced only after it has ignored probes for a while. No probes are sent without a member list, so
      // restart that wait.
      this.#probedSinceMs.clear();
      return yield* this.#callFailed(NO_QUORUM, list.error);
    }
    // Ignore read replicas, unless this member replaces one. They do not affect a join, and probing a hung replica
    // would delay each step.
    const members = list.value.members
      .map(fromWire)
      .filter((one) => !one.isReplica || isPredecessor(this.#options, one));
    this.#learners = members.flatMap(({ id, isLearner }) => (isLearner ? id : [])).join();
    const responses = yield* waitForAll(members, this.#deps.askVersion);
    const responding = new Set(members.filter((_, i) => responses[i] !== undefined).map(({ id }) => id));
    const step = nextStep(this.#options, yield* this.#viewOf(members, responding));
    const versions = responses.filter((response) => response !== undefined);
    return yield* this.#take(step, versionToJoin(versions, "the running cluster"));
  }

  /** Measures how long each member has been silent, and how long ago each learner last renewed its lease. */
  *#viewOf(members: readonly ClusterMember[], responding: ReadonlySet<bigint>): Task<ClusterView> {
    const { now } = this.#deps;
    for (const { id } of members) if (!this.#probedSinceMs.has(id)) this.#probedSinceMs.set(id, now());
    for (const id of responding) this.#respondedMs.set(id, now());
    const idleMs = new Map<bigint, number>();
    const learners = members.filter(({ isLearner }) => isLearner);
    yield* waitForAll<ClusterMember, void>(learners, ({ id }, asked) =>
      askIdleMs(id, this.#deps, (sinceRenewalMs) => {
        const sinceResponseMs = now() - (this.#respondedMs.get(id) ?? Number.NEGATIVE_INFINITY);
        if (sinceRenewalMs !== undefined) idleMs.set(id, Math.min(sinceRenewalMs, sinceResponseMs));
        asked();
      }),
    );
    return { members, responding, idleMs, silentMs: (id) => now() - (this.#probedSinceMs.get(id) ?? now()) };
  }

  *#take(step: JoinStep, clusterVersion: ClusterVersion | undefined): Attempt {
    if (step.kind === "refuse") return refusal(step.reason);
    if (step.kind === "wait") return yield* this.#pause(step.reason);
    if (clusterVersion === undefined) return yield* this.#pause("the cluster has not decided on its version");
    let version: string;
    try {
      // Check the version before any membership change, so that an incompatible member removes nobody.
      version = claimVersion(this.#options.advertiseVersion, clusterVersion);
    } catch (error) {
      return { error };
    }
    return yield* step.kind === "remove" ? this.#remove(step) : this.#add(version);
  }

  *#remove({ member: { id, peerUrls, isLearner }, why }: Extract<JoinStep, { readonly kind: "remove" }>): Attempt {
    assert(why !== "abandoned" || isLearner, "only a learner is removed as abandoned");
    const who = why === "abandoned" ? "the learner of an abandoned join" : "the member that this one replaces";
    const { error } = yield* callCluster(this.#deps, ClusterService.memberRemove, { ID: id });
    if (error !== undefined) return yield* this.#callFailed(`${who} is not removed yet`, error);
    this.#deps.logger.info(`removed ${who}`, { "member-id": idToHex(id), "peer-urls": peerUrls });
    if (isLearner) yield* wait((done) => revokeLearnerLease(id, this.#deps, done));
    return undefined;
  }

  *#add(version: string): Attempt {
    const { logger, now } = this.#deps;
    if (this.#learnerLimit?.learners === this.#learners && now() < this.#learnerLimit.untilMs)
      return yield* this.#pause(this.#learnerLimit.reason);
    const { isReplica, peerUrls } = this.#options;
    const own = { peerURLs: [...peerUrls] };
    // A replica leaves `peerURLs` empty, so that a server without support for replicas refuses the request instead of
    // adding a plain learner.
    const request = { ...(isReplica ? { peerURLs: [], replica: own } : own), isLearner: true };
    const result = yield* callCluster(this.#deps, ClusterService.memberAdd, request);
    if (result.error !== undefined) return yield* this.#notAdded(result.error);
    const { header, member, members } = result.value;
    if (header === undefined || member === undefined) return refusal("the response to MemberAdd has no ids");
    if (!isReplica) {
      const error = yield* wait<CallError | undefined>((done) => grantLearnerLease(member.ID, this.#deps, done));
      // The lease only lets other joins detect that this join was abandoned. Continue; `finishJoin` grants it later.
      if (error !== undefined) logger.warn("cannot mark this learner as joining yet", { error: error.message });
    }
    const role = isReplica ? "read replica" : "learner";
    logger.info(`added this member as a ${role}`, { "local-member-id": idToHex(member.ID) });
    return { id: member.ID, clusterId: header.clusterId, members: members.map(fromWire), version };
  }

  *#notAdded(error: CallError): Attempt {
    const state = "this member is not added yet";
    if (this.#options.isReplica === true) {
      if (error.message.includes(NO_REPLICA_SUPPORT)) return refusal(error.message);
      // A server without support for read replicas sees only the empty `peerURLs`, and responds with this error.
      if (error.message.includes("member URLs are invalid"))
        return refusal(`a member at the endpoints of --join ${NO_REPLICA_SUPPORT}: upgrade all members first`);
    }
    if (this.#learners !== "" && error.message.includes("too many learner")) {
      const untilMs = this.#deps.now() + LEARNER_LIMIT_PAUSE_MS;
      this.#learnerLimit = { learners: this.#learners, untilMs, reason: `${state}: ${error.message}` };
    }
    return yield* this.#callFailed(state, error);
  }

  /**
   * Ends the join on a permanent error, and otherwise pauses. The next member list shows whether a failed change was
   * applied anyway.
   */
  *#callFailed(state: string, error: CallError): Attempt {
    if (isDenied(error)) return refusal(`${error.message}; ${NEEDS_ROOT}`);
    if (error.reason === "InvalidArgument" || error.reason === "Unimplemented") return refusal(error.message);
    return yield* this.#pause(`${state}: ${error.message}`);
  }
}

function refusal(reason: string): JoinEnd {
  return { error: new StartError("JoinFailed", `cannot join the cluster: ${reason}`) };
}

/** The parts of a running member that `finishJoin` reads. They reflect the entries that it has applied. */
export type JoinedMember = {
  readonly memberId: bigint;
  readonly raft: { readonly isPublished: boolean };
  readonly machine: { readonly parts: { readonly cluster: { readonly members: ReadonlyMap<bigint, ClusterMember> } } };
};

/** Promotes the learner once it has caught up, and calls back when it knows that it is a voter. */
export function finishJoin(member: JoinedMember, deps: JoinRuntime, done: () => void): Cancel {
  const lease = holdLearnerLease(member.memberId, deps);
  const cancel = runTask(promote(member, lease, deps), done);
  return () => {
    cancel();
    lease.cancel();
  };
}

function* promote(member: JoinedMember, lease: HeldLease, deps: JoinRuntime): Task<void> {
  const { memberId: id } = member;
  const pause = retryPause(deps, "waiting to be promoted");
  for (;;) {
    // At startup, a member publishes its name and client URLs through the raft log. Once it has applied that entry, it
    // has caught up with all earlier entries, and can ask to be promoted.
    const own = member.raft.isPublished ? member.machine.parts.cluster.members.get(id) : undefined;
    if (own !== undefined && !own.isLearner) break;
    const error = own && (yield* callCluster(deps, ClusterService.memberPromote, { ID: id })).error;
    if (error === undefined) yield* wait((wake) => deps.timers.after(CATCH_UP_POLL_MS, wake));
    else if (isDenied(error)) yield* pause(`${error.message}; ${NEEDS_ROOT}`, DENIED_PAUSE_MS);
    else yield* pause(error.message);
  }
  yield* wait(lease.release);
  deps.logger.info("joined the cluster as a voter", { "local-member-id": idToHex(id) });
}

function fromWire({ ID, name, peerURLs, clientURLs, isLearner, isReplica }: Member): ClusterMember {
  return newMember({ id: ID, name, peerUrls: peerURLs, clientUrls: clientURLs, isLearner, isReplica });
}
