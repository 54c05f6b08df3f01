/**
 * Carries out --join for a member without data: removes its predecessor, adds it as a learner, and later promotes it.
 * A read replica is added in the same way, and is not promoted.
 * On the way it removes the learners of joins that were abandoned.
 * It waits while the cluster is unreachable or refuses a change for now, and fails only if waiting cannot help.
 */

import { NO_REPLICA_SUPPORT } from "@quorate/api";
import { type Cancel, idToHex, StartError } from "@quorate/base";
import { type ClusterMember, newMember } from "@quorate/machine";
import { ClusterService, type Member, type MemberListResponse } from "@quorate/proto";
import { gather } from "../gather.ts";
import { claimVersion, runningClusterVersion, type VersionResponse } from "../version-claim.ts";
import { askIdleMs, grantLearnerLease, holdLearnerLease, revokeLearnerLease } from "./learner-lease.ts";
import { isPredecessor, type Joiner, type JoinStep, nextStep } from "./next-step.ts";
import { type CallError, isDenied, type JoinRuntime } from "./ports.ts";
import { type Retry, retrier } from "./retry.ts";

const NEEDS_ROOT = "--join needs root's rights: set --join-user and ETCD_JOIN_PASSWORD, or --join-cert and --join-key";
/** Each refused login costs the cluster a password check. */
const DENIED_PAUSE_MS = 10_000;
/** Each attempt is a change in the log. While it is pending, raft drops others, such as the removal that makes room. */
const NO_ROOM_PAUSE_MS = 60_000;
const CATCH_UP_POLL_MS = 100;

export type JoinOptions = Joiner & {
  /** The flag --advertise-version. */
  readonly advertiseVersion: string | undefined;
};

export type JoinDeps = JoinRuntime & {
  /** Requests /version from a member's peer URLs. Calls back exactly once, with undefined if there is no response. */
  readonly askVersion: (member: ClusterMember, done: (response: VersionResponse | undefined) => void) => void;
};

/** The new identity. No other process has ever had it. */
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
  new Join(options, deps, done, failed).list();
}

class Join {
  readonly #options: JoinOptions;
  readonly #deps: JoinDeps;
  readonly #done: (admission: Admission) => void;
  readonly #failed: (error: unknown) => void;
  readonly #retry: Retry;
  /** When each member was first probed. A predecessor that responds ends the join, so it has been silent since. */
  readonly #probedSinceMs = new Map<bigint, number>();
  /** When each member last responded. A learner that was started without --join does not renew its lease. */
  readonly #respondedMs = new Map<bigint, number>();
  /** The ids of the learners in the last list. */
  #learners = "";
  /** The last refusal for too many learners. The cluster's --max-learners is not known otherwise. */
  #noRoom: { readonly learners: string; readonly untilMs: number; readonly reason: string } | undefined;

  constructor(options: JoinOptions, deps: JoinDeps, done: (to: Admission) => void, failed: (error: unknown) => void) {
    this.#options = options;
    this.#deps = deps;
    this.#done = done;
    this.#failed = failed;
    this.#retry = retrier(deps, "waiting to join the cluster", () => this.list());
  }

  list(): void {
    this.#deps.call(ClusterService.memberList, { linearizable: true }, (result) => {
      if (result.error === undefined) this.#probe(result.value);
      else this.#callFailed("nothing is changed until a member with a quorum responds", result.error);
    });
  }

  #probe(list: MemberListResponse): void {
    const { askVersion, now } = this.#deps;
    // Other read replicas have no bearing on a join, and a frozen one would delay each step.
    const members = list.members.map(fromWire).filter((one) => !one.isReplica || isPredecessor(this.#options, one));
    this.#learners = members.flatMap(({ id, isLearner }) => (isLearner ? id : [])).join();
    gather<ClusterMember, VersionResponse | undefined>(members, askVersion, (responses) => {
      const responding = new Set(members.filter((_, i) => responses[i] !== undefined).map(({ id }) => id));
      for (const { id } of members) if (!this.#probedSinceMs.has(id)) this.#probedSinceMs.set(id, now());
      const silentMs = (id: bigint): number => now() - (this.#probedSinceMs.get(id) ?? now());
      for (const id of responding) this.#respondedMs.set(id, now());
      this.#askIdleTimes(members, (idleMs) => {
        const step = nextStep(this.#options, { members, responding, silentMs, idleMs });
        this.#take(step, runningClusterVersion(responses.filter((response) => response !== undefined)));
      });
    });
  }

  #askIdleTimes(members: readonly ClusterMember[], done: (idleMs: ReadonlyMap<bigint, number>) => void): void {
    const found = new Map<bigint, number>();
    const ask = ({ id }: ClusterMember, asked: () => void): void =>
      askIdleMs(id, this.#deps, (idleMs) => {
        const silentMs = this.#deps.now() - (this.#respondedMs.get(id) ?? Number.NEGATIVE_INFINITY);
        if (idleMs !== undefined) found.set(id, Math.min(idleMs, silentMs));
        asked();
      });
    const learners = members.filter(({ isLearner }) => isLearner);
    gather<ClusterMember, void>(learners, ask, () => done(found));
  }

  #take(step: JoinStep, clusterVersion: string | undefined): void {
    if (step.kind === "refuse") return this.#refuse(step.reason);
    if (step.kind === "wait") return this.#retry(step.reason);
    if (clusterVersion === undefined) return this.#retry("the cluster has not decided on its version");
    let version: string;
    try {
      // Before any change, so that a member that cannot run removes nobody.
      version = claimVersion(this.#options.advertiseVersion, { version: clusterVersion, by: "the running cluster" });
    } catch (error) {
      return this.#failed(error);
    }
    if (step.kind === "remove") this.#remove(step);
    else this.#add(version);
  }

  #remove({ member: { id, peerUrls, isLearner }, why }: Extract<JoinStep, { readonly kind: "remove" }>): void {
    const { call, logger } = this.#deps;
    const who = why === "abandoned" ? "the learner of an abandoned join" : "the member that this one replaces";
    call(ClusterService.memberRemove, { ID: id }, ({ error }) => {
      if (error !== undefined) return this.#callFailed(`${who} is not removed yet`, error);
      logger.info(`removed ${who}`, { "member-id": idToHex(id), "peer-urls": peerUrls });
      if (isLearner) revokeLearnerLease(id, this.#deps, () => this.list());
      else this.list();
    });
  }

  #add(version: string): void {
    const { call, logger, now } = this.#deps;
    if (this.#noRoom?.learners === this.#learners && now() < this.#noRoom.untilMs)
      return this.#retry(this.#noRoom.reason);
    const { isReplica, peerUrls } = this.#options;
    const own = { peerURLs: [...peerUrls] };
    call(
      ClusterService.memberAdd,
      { ...(isReplica ? { peerURLs: [], replica: own } : own), isLearner: true },
      (result) => {
        if (result.error !== undefined) return this.#notAdded(result.error);
        const { header, member, members } = result.value;
        if (header === undefined || member === undefined) return this.#refuse("the response to MemberAdd has no ids");
        const admit = (role: string): void => {
          logger.info(`added this member as a ${role}`, { "local-member-id": idToHex(member.ID) });
          this.#done({ id: member.ID, clusterId: header.clusterId, members: members.map(fromWire), version });
        };
        if (isReplica) return admit("read replica");
        grantLearnerLease(member.ID, this.#deps, (error) => {
          // The join works without the lease, and tries again later.
          if (error !== undefined) logger.warn("cannot mark this learner as joining yet", { error: error.message });
          admit("learner");
        });
      },
    );
  }

  #notAdded(error: CallError): void {
    const state = "this member is not added yet";
    if (this.#options.isReplica === true) {
      if (error.message.includes(NO_REPLICA_SUPPORT)) return this.#refuse(error.message);
      // A member that does not know replicas finds no URLs in the request.
      if (error.message.includes("member URLs are invalid"))
        return this.#refuse(`a member at the endpoints of --join ${NO_REPLICA_SUPPORT}: upgrade all members first`);
    }
    if (this.#learners !== "" && error.message.includes("too many learner")) {
      const untilMs = this.#deps.now() + NO_ROOM_PAUSE_MS;
      this.#noRoom = { learners: this.#learners, untilMs, reason: `${state}: ${error.message}` };
    }
    this.#callFailed(state, error);
  }

  /** A change that failed may still have been applied. The next list shows it. */
  #callFailed(state: string, error: CallError): void {
    if (isDenied(error)) this.#refuse(`${error.message}; ${NEEDS_ROOT}`);
    else if (error.reason === "InvalidArgument" || error.reason === "Unimplemented") this.#refuse(error.message);
    else this.#retry(`${state}: ${error.message}`);
  }

  #refuse(reason: string): void {
    this.#failed(new StartError("JoinFailed", `cannot join the cluster: ${reason}`));
  }
}

/** A running member, as far as it has applied the log. */
export type JoinedMember = {
  readonly memberId: bigint;
  readonly raft: { readonly isPublished: boolean };
  readonly machine: { readonly parts: { readonly cluster: { readonly members: ReadonlyMap<bigint, ClusterMember> } } };
};

/** Promotes the learner once it has caught up, and calls back when it knows that it is a voter. */
export function finishJoin(member: JoinedMember, deps: JoinRuntime, done: () => void): Cancel {
  const { memberId: id } = member;
  const lease = holdLearnerLease(id, deps);
  let isCancelled = false;
  const finish = (): void => {
    if (isCancelled) return;
    deps.logger.info("joined the cluster as a voter", { "local-member-id": idToHex(id) });
    done();
  };
  const attempt = (): void => {
    if (isCancelled) return;
    // It publishes through the log, so by then it has applied all entries from before its start.
    const own = member.raft.isPublished ? member.machine.parts.cluster.members.get(id) : undefined;
    if (own === undefined) return void deps.timers.after(CATCH_UP_POLL_MS, attempt);
    if (!own.isLearner) return lease.release(finish);
    deps.call(ClusterService.memberPromote, { ID: id }, ({ error }) => {
      if (isCancelled) return;
      if (error === undefined) deps.timers.after(CATCH_UP_POLL_MS, attempt);
      else if (isDenied(error)) retry(`${error.message}; ${NEEDS_ROOT}`, DENIED_PAUSE_MS);
      else retry(error.message);
    });
  };
  const retry = retrier(deps, "waiting to be promoted", attempt);
  attempt();
  return () => {
    isCancelled = true;
    lease.cancel();
  };
}

function fromWire({ ID, name, peerURLs, clientURLs, isLearner, isReplica }: Member): ClusterMember {
  return newMember({ id: ID, name, peerUrls: peerURLs, clientUrls: clientURLs, isLearner, isReplica });
}
