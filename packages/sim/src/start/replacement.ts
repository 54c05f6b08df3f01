/**
 * Runs control's --join --replace for a process that has a member's name and no data, and kills it at random steps.
 * Checks that the process never bootstraps a cluster that has run, never removes a responding or unrelated member, and
 * never reuses an id. If the fault has no kills, the process is abandoned once it is added, and another one starts at a
 * new URL.
 */
import { messageOf, type Prng, type Timers } from "@quorate/base";
import {
  type Admission,
  type Founders,
  finishJoin,
  type JoinDeps,
  type JoinRuntime,
  type VersionResponse,
} from "@quorate/control";
import { ClusterService, LeaseService, type MemberRemoveRequest } from "@quorate/proto";
import { MAX_LEARNERS } from "../member/open-state.ts";
import { getRequest } from "../member/peer-request.ts";
import type { Running, SimMember } from "../member/sim-member.ts";
import { EMPTY_DIRECTORY, PLAIN_FLAGS } from "../member/start-flags.ts";
import type { Fault } from "../plan/plan.ts";
import type { Cluster } from "../run/cluster.ts";
import type { Operator } from "../run/operator.ts";
import { callThrough } from "./call-through.ts";
import { addressOf, processReached, replyOf, responder, versionResponseOf, violate } from "./checks.ts";
import { type Launch, launch } from "./launch.ts";
import { isRefusedForOldMember } from "./replicas.ts";
import { checkJoinClaim } from "./version-claims.ts";

type ReplaceFault = Extract<Fault, { readonly kind: "replace" }>;
type Options = Pick<ReplaceFault, "what" | "kills"> & { readonly peerUrls: readonly string[] };

const PEER_REQUEST_MS = 5;
const MAX_DOWN_MS = 1_000;
/** How often to check for a new process of the learner. */
const POLL_MS = 100;
/** The chance of a kill after each request, while kills are left. */
const KILL_CHANCE = 0.3;
const LEARNER_TIMEOUT_MS = 3_000;
const CHANGES = [
  ClusterService.memberAdd,
  ClusterService.memberRemove,
  ClusterService.memberPromote,
  LeaseService.leaseGrant,
];

/** Returns false if the cluster cannot afford to lose the member now. */
export function replaceByJoin(
  cluster: Cluster,
  operator: Operator,
  old: SimMember | undefined,
  fault: ReplaceFault,
): boolean {
  const listed = old?.running?.host.machine.parts.cluster.members.get(old.id);
  // The cluster learns a member's name when it publishes.
  if (old === undefined || listed === undefined || listed.name === "" || !cluster.mayDamage(old)) return false;
  if (fault.what !== "duplicate") {
    cluster.crash(old, "kill");
    cluster.trace(old, "damage", "its directory is gone", "damage");
    cluster.atlas.damaged(old.id);
    cluster.markLost(old);
    old.wipe();
  }
  const peerUrls = fault.what === "sameUrl" ? listed.peerUrls : [cluster.roster.peerUrl(old.slot)];
  new Replacement(cluster, operator, old, { ...fault, peerUrls }, operator.standBy()).start();
  return true;
}

export class Replacement {
  readonly #cluster: Cluster;
  readonly #operator: Operator;
  readonly #old: SimMember;
  #peerUrls: readonly string[];
  /** Whether --initial-cluster lists the process with its peer URL. */
  #isInitial: boolean;
  readonly #random: Prng;
  readonly #finish: () => void;
  #killsLeft: number;
  #isToBeAbandoned: boolean;
  /** The learner of the abandoned process. */
  #abandonedId: bigint | undefined;
  /** The members that responded to their latest probe, with that response. */
  readonly #responding = new Map<bigint, VersionResponse>();

  constructor(cluster: Cluster, operator: Operator, old: SimMember, options: Options, finish: () => void) {
    this.#cluster = cluster;
    this.#operator = operator;
    this.#old = old;
    this.#peerUrls = options.peerUrls;
    this.#isInitial = options.what === "sameUrl" && old.options.bootstrap !== undefined;
    this.#random = cluster.randomOf("replacement");
    this.#finish = finish;
    this.#killsLeft = options.kills;
    this.#isToBeAbandoned = options.kills === 0 && !cluster.roster.isReplica(old.id);
  }

  /** Starts a process without data. The healing phase stops it, and starts the learner that it may have added. */
  start(): void {
    const cluster = this.#cluster;
    let isKilled = false;
    const kill = (): void => {
      isKilled = true;
      cluster.trace(this.#old, "crash", "its replacement is killed", "kill");
      cluster.queue.after(this.#random.below(MAX_DOWN_MS), () => this.start());
    };
    const runtime = this.#runtime(cluster.queue, () => !isKilled && !cluster.isHealing, kill);
    launch(this.#processOf(runtime), (launched) => {
      if (typeof launched === "object") this.#admit(launched);
      else violate(cluster, "C24 second bootstrap", `${this.#old.lane} has lost its data, and bootstraps again`);
    });
  }

  #processOf(runtime: JoinRuntime): Launch {
    const limits = { maxLearners: MAX_LEARNERS, learnerTimeoutMs: LEARNER_TIMEOUT_MS, advertiseVersion: undefined };
    const isReplica = this.#cluster.roster.isReplica(this.#old.id);
    const askVersion: JoinDeps["askVersion"] = ({ id }, done) =>
      this.#requestPeer(runtime, id, (peer) => {
        if (peer === undefined) this.#responding.delete(id);
        else this.#responding.set(id, versionResponseOf(peer));
        done(this.#responding.get(id));
      });
    const refused = (error: unknown): void => {
      this.#cluster.trace(this.#old, "stop", `its replacement exits: ${messageOf(error)}`);
      const isExpected = !this.#old.isLost || (isReplica && isRefusedForOldMember(this.#cluster, error));
      if (!isExpected) violate(this.#cluster, "C24 join refused", `${this.#old.lane}: ${messageOf(error)}`);
      this.#finish();
    };
    return {
      flags: { ...PLAIN_FLAGS, hasInitialPeers: this.#isInitial, joinsAs: isReplica ? "replica" : "voter" },
      directory: EMPTY_DIRECTORY,
      joiner: { name: this.#old.lane, peerUrls: this.#peerUrls, replaces: true, isReplica, ...limits },
      deps: { ...runtime, askVersion },
      founders: this.#foundersOf(runtime),
      refused,
    };
  }

  #foundersOf({ timers }: JoinRuntime): Founders {
    const cluster = this.#cluster;
    const { founders, clusterId } = cluster.roster;
    return {
      id: this.#old.id,
      clusterId,
      members: founders.map(({ id }) => addressOf(id)),
      get: ({ url, path, headers }, done) =>
        void timers.after(PEER_REQUEST_MS, () =>
          done(replyOf(processReached(cluster, this.#old, BigInt(url)), { ...getRequest(path), headers })),
        ),
    };
  }

  #admit({ id, version }: Admission): void {
    const cluster = this.#cluster;
    checkJoinClaim(cluster, version, [...this.#responding.values()]);
    if (cluster.roster.byId(id) !== undefined) return violate(cluster, "C24 id reused", `${id.toString(16)} has run`);
    if (this.#isToBeAbandoned) return this.#abandon(id);
    cluster.dismiss(this.#old.id);
    cluster.admit(this.#old.slot, id);
    if (cluster.roster.isReplica(id)) this.#finish();
    else this.#supervise(cluster.roster.byId(id)!, undefined);
  }

  #abandon(id: bigint): void {
    this.#cluster.trace(this.#old, "crash", "its replacement is abandoned", "kill");
    this.#isToBeAbandoned = false;
    this.#abandonedId = id;
    this.#peerUrls = [this.#cluster.roster.peerUrl(this.#old.slot)];
    this.#isInitial = false;
    this.start();
  }

  /** Every process of the learner continues the join, until one is a voter. */
  #supervise(member: SimMember, last: Running | undefined): void {
    const cluster = this.#cluster;
    const { running } = member;
    if (cluster.isHealing) return;
    if (member.isRemoved || cluster.configuration.voters.has(member.id)) return this.#finish();
    if (running !== undefined && running !== last) {
      const kill = (): void => {
        cluster.crash(member, "power");
        cluster.startLater(member, this.#random.below(MAX_DOWN_MS));
      };
      const runtime = this.#runtime(running.clock, () => member.running === running && !cluster.isHealing, kill);
      // It may also be killed before it has received anything.
      if (this.#drawKill()) kill();
      else finishJoin(running.server, runtime, () => {});
    }
    cluster.queue.after(POLL_MS, () => this.#supervise(member, running));
  }

  /** The process has the old member's place in the network. */
  #requestPeer({ timers }: JoinRuntime, id: bigint, done: (peer: Running | undefined) => void): void {
    const old = this.#old;
    const itself = (): Running | undefined => (old.running?.clock.isPaused === false ? old.running : undefined);
    timers.after(PEER_REQUEST_MS, () => done(id === old.id ? itself() : responder(this.#cluster, old, id)));
  }

  #runtime(clock: Pick<Timers, "after">, isAlive: () => boolean, kill: () => void): JoinRuntime {
    const cluster = this.#cluster;
    const after: Timers["after"] = (ms, wake) => clock.after(ms, () => void (isAlive() && wake()));
    const log = (line: string, fields: object = {}): void =>
      cluster.trace(this.#old, "member", `--join: ${[line, ...Object.values(fields)].join(", ")}`, "join");
    return {
      now: () => cluster.queue.nowMs,
      timers: { after },
      logger: { debug: log, info: log, warn: log, error: log },
      call: (method, request, done) => {
        if (!isAlive()) return;
        if (method.path === ClusterService.memberRemove.path) this.#checkRemoval(request as MemberRemoveRequest);
        // As under --max-learners=1. The two could not share their slot.
        if (
          method.path === ClusterService.memberAdd.path &&
          cluster.configuration.learners.has(this.#abandonedId ?? 0n)
        )
          return void after(0, () => done({ error: { reason: "FailedPrecondition", message: "too many learners" } }));
        const via = this.#operator.connection();
        callThrough(via, { after })(method, request, done);
        if (via === undefined) return;
        // The request is in flight, and its response will be lost.
        if (CHANGES.some(({ path }) => path === method.path) && this.#drawKill()) after(0, kill);
      },
    };
  }

  #drawKill(): boolean {
    if (this.#killsLeft === 0 || !this.#random.chance(KILL_CHANCE)) return false;
    this.#killsLeft--;
    return true;
  }

  #checkRemoval({ ID }: MemberRemoveRequest): void {
    if (this.#responding.has(ID))
      violate(this.#cluster, "C24 running member removed", `${ID.toString(16)} has just responded, and is removed`);
    // The learners of killed and abandoned processes have never started.
    const other = this.#cluster.roster.byId(ID);
    if (other !== undefined && other !== this.#old)
      violate(this.#cluster, "C24 other member removed", `the replacement of ${this.#old.lane} removes ${other.lane}`);
  }
}
