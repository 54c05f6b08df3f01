/** A member of the fault `restoreFrom`: its volume, and a process that runs `RestoreAgreement` if it has no data. */
import { type Prng, silentLogger } from "@quorate/base";
import {
  type JoinRuntime,
  type PeerGet,
  type PeerReply,
  type PeerResponse,
  RestoreAgreement,
  type RestoreDeps,
  type RestorePlan,
  type RestoreVerdict,
  type Staged,
  untilClusterIsGone,
} from "@quorate/control";
import { ClusterService, encodeUtf8, newMember, newMemberListResponse } from "@quorate/proto";
import { receiveAs } from "../member/peer-request.ts";
import type { EventQueue } from "../world/event-queue.ts";
import type { StaleNames } from "../world/stale-names.ts";
import type { BackupLocation } from "./restore-from-backup.ts";
import type { ModelCluster } from "./restore-from-cluster.ts";

/** What a member can reach. */
export type Site = {
  readonly queue: EventQueue;
  readonly random: Prng;
  readonly members: readonly RestoringMember[];
  readonly names: StaleNames;
  /** A member that has crashed may come back at another address. */
  readonly reschedule: (slot: number) => void;
  readonly backup: BackupLocation;
  readonly hasJoin: boolean;
  /** The cluster that has data on some volume. */
  readonly cluster: ModelCluster | undefined;
  /** Whether a request is lost, or a process is killed at a step. */
  readonly drawsFault: () => boolean;
  /** Checks the verdict, and returns the cluster that the member enters. `plan` is undefined for a bootstrap. */
  readonly enter: (member: RestoringMember, plan: RestorePlan | undefined) => ModelCluster;
};

const FLAGS_CLUSTER_ID = 1n;
/** 2027-01-01. */
const WALL_MS = 1_798_761_600_000;
const MAX_SKEW_MS = 1_000;
const MAX_REQUEST_MS = 150;
const TIMEOUT_MS = 2_000;
const MAX_LISTING_MS = 1_000;
const MAX_RESTORE_MS = 6_000;
const MAX_DOWN_MS = 5_000;
const JOIN_PAUSE_MS = 250;
const UNAVAILABLE = { error: { reason: "Unavailable", message: "down" } };

/** The id that the flags give the member in a slot, or that the token of a plan gives it. */
export function memberIdOf(slot: number, plan?: RestorePlan): bigint {
  return BigInt.asUintN(64, BigInt(`0x${plan?.id ?? 0}`) + BigInt(slot + 1));
}

export class RestoringMember {
  readonly slot: number;
  /** The cluster whose data is on its volume. */
  data: ModelCluster | undefined;
  /** `none`: it lacks --restore-from, and waits. `other`: it reads a location without a backup. */
  flag: "same" | "other" | "none" = "same";
  /** It does not start again while this is set. */
  isHeldDown = false;
  readonly #site: Site;
  readonly #skewMs: number;
  #staged: { readonly plan: RestorePlan; readonly staged: Staged } | undefined;
  /** Undefined while it is down. Each start is another object. */
  #process: { agreement?: RestoreAgreement | undefined } | undefined;

  constructor(slot: number, site: Site) {
    this.slot = slot;
    this.#site = site;
    this.#skewMs = site.random.below(MAX_SKEW_MS);
  }

  get isStaged(): boolean {
    return this.#staged !== undefined;
  }

  start(): void {
    if (this.#process !== undefined || this.isHeldDown) return;
    this.#process = {};
    if (this.data !== undefined) this.data.running.add(this.slot);
    else if (this.flag !== "none") this.#decide();
  }

  /** Its supervisor starts it again. */
  crash(): void {
    this.#process = undefined;
    this.data?.running.delete(this.slot);
    this.#site.reschedule(this.slot);
    this.#site.queue.after(this.#site.random.below(MAX_DOWN_MS), () => this.start());
  }

  loseVolume(): void {
    this.crash();
    this.data?.publish(this.slot);
    this.data = undefined;
    this.#staged = undefined;
  }

  #dial(request: Parameters<PeerGet>[0]): PeerReply | undefined {
    const { names, members } = this.#site;
    const reached = members[names.resolve(this.slot, Number(request.url)) ?? -1];
    if (reached === undefined) return undefined;
    const response = reached.#servePeer(request.path);
    const id = reached.data?.members[reached.slot]?.id ?? memberIdOf(reached.slot);
    const replies: (PeerReply | undefined)[] = [];
    if (response !== undefined)
      receiveAs(
        id,
        request,
        (respond) => respond(response),
        (reply) => replies.push(reply),
      );
    return replies[0];
  }

  #servePeer(path: string): PeerResponse | undefined {
    if (this.#process === undefined) return undefined;
    if (this.data !== undefined) return this.data.servePeer(path);
    const { agreement } = this.#process;
    // The peer port is closed during a join.
    if (agreement === undefined && this.flag !== "none") return undefined;
    const body = agreement?.serve(path);
    return { status: body === undefined ? 503 : 200, body: encodeUtf8(body ?? "") };
  }

  #decide(): void {
    const process = this.#process!;
    const { queue, members, random, hasJoin } = this.#site;
    const after = (ms: number, wake: () => void) => queue.after(ms, () => void (this.#process === process && wake()));
    const base = { now: () => queue.nowMs, timers: { after }, logger: silentLogger };
    const runtime: JoinRuntime = { ...base, call: this.#callOf(base) };
    const agreement = new RestoreAgreement({
      ...base,
      ...this.#workOf(base, () => process.agreement === agreement),
      id: memberIdOf(this.slot),
      clusterId: FLAGS_CLUSTER_ID,
      members: members.map(({ slot }) => ({ id: memberIdOf(slot), peerUrls: [String(slot)] })),
      call: hasJoin ? runtime.call : undefined,
      get: (request, done) => this.#request(base, () => this.#dial(request), done),
      random,
      wallMs: () => WALL_MS + queue.nowMs + this.#skewMs,
    });
    process.agreement = agreement;
    agreement.decide((verdict) => {
      process.agreement = undefined;
      if (this.#site.drawsFault()) this.crash();
      else this.#carryOut(verdict, runtime);
    });
  }

  #carryOut(verdict: RestoreVerdict, runtime: JoinRuntime): void {
    const plan = verdict === "install" ? this.#staged!.plan : undefined;
    this.#staged = undefined;
    if (verdict === "join") return this.#join(untilClusterIsGone(runtime, () => this.#decide()));
    this.#run(this.#site.enter(this, plan));
    if (this.#site.drawsFault()) this.crash();
  }

  #join(runtime: JoinRuntime): void {
    runtime.call(ClusterService.memberList, { linearizable: true }, ({ error }) => {
      const { cluster, random } = this.#site;
      if (error !== undefined || cluster?.hasQuorum !== true)
        return void runtime.timers.after(JOIN_PAUSE_MS, () => this.#join(runtime));
      cluster.publish(this.slot, BigInt(random.uint32()) << 32n);
      this.#run(cluster);
    });
  }

  #run(cluster: ModelCluster): void {
    this.data = cluster;
    cluster.running.add(this.slot);
  }

  /** @param isWanted False once there is a verdict, which ends the work. */
  #workOf({ timers }: Clock, isWanted: () => boolean): Pick<RestoreDeps, "staged" | "findLatest" | "stage"> {
    const { backup, random } = this.#site;
    const later = (maxMs: number, run: () => void): void =>
      void timers.after(random.below(maxMs), () => isWanted() && run());
    return {
      staged: this.#staged?.staged,
      findLatest: (done) =>
        later(MAX_LISTING_MS, () => {
          const value = this.flag === "same" ? backup.latest : undefined;
          const result = backup.isReachable ? { value } : { error: "it is unreachable" };
          later(MAX_LISTING_MS, () => done(result));
        }),
      stage: (plan, done) => {
        this.#staged = undefined;
        later(MAX_RESTORE_MS, () => {
          if (!backup.isReachable || this.flag !== "same" || !backup.has(plan)) return done({ error: "it is gone" });
          const staged = { planId: plan.id, memberId: memberIdOf(this.slot, plan), clusterId: memberIdOf(-1, plan) };
          this.#staged = { plan, staged };
          if (this.#site.drawsFault()) this.crash();
          else done({ value: staged });
        });
      },
    };
  }

  /** Serves only MemberList. */
  #callOf(clock: Clock): JoinRuntime["call"] {
    return (_method, request, done) => {
      const list = (): unknown => {
        const { cluster } = this.#site;
        if (cluster === undefined || cluster.running.size === 0) return undefined;
        if ((request as { linearizable: boolean }).linearizable && !cluster.hasQuorum) return undefined;
        return newMemberListResponse({ members: cluster.members.map(({ id, name }) => newMember({ ID: id, name })) });
      };
      this.#request(clock, list, (value) => done(value === undefined ? UNAVAILABLE : { value: value as never }));
    };
  }

  /** The response shows the state at some moment in between. */
  #request<T>({ timers }: Clock, serve: () => T | undefined, done: (response: T | undefined) => void): void {
    const { random, drawsFault } = this.#site;
    if (drawsFault() && drawsFault()) return void timers.after(TIMEOUT_MS, () => done(undefined));
    timers.after(random.below(MAX_REQUEST_MS), () => {
      const response = serve();
      timers.after(random.below(MAX_REQUEST_MS), () => done(response));
    });
  }
}

type Clock = Pick<JoinRuntime, "timers">;
