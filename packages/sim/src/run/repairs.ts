/**
 * The fault `damageBackend`, the restarts around control's repair, and rule C25: a member does not copy from one that
 * has diverged while a voter has the right data, and it is repaired if the rest of the cluster is healthy. The raft
 * checker verifies that a repair loses no vote and no entry.
 */

import { idToHex, messageOf } from "@quorate/base";
import {
  backoffMs,
  NO_REPAIRS,
  type RepairEnd,
  type RepairRecord,
  type RepairRequest,
  withFinished,
  withPending,
} from "@quorate/control";
import { type ClusterMember, Cluster as Membership } from "@quorate/machine";
import { AlarmType, type Message } from "@quorate/proto";
import { peerGetOf } from "../member/peer-request.ts";
import { RepairProcess } from "../member/repair-process.ts";
import { damageError, type SimBackend } from "../member/sim-backend.ts";
import type { SimMember } from "../member/sim-member.ts";
import { type Fault, type Loss, type MemberSettings, OLD_VERSION } from "../plan/plan.ts";
import { violate } from "../start/checks.ts";
import { restartGracefully } from "../start/graceful-restart.ts";
import type { Histories } from "../start/histories.ts";
import type { LostDisks } from "../start/lost-disks.ts";
import { MemberClock } from "../world/member-clock.ts";
import type { Transfer } from "../world/pipeline.ts";
import { canRequest } from "./addresses.ts";
import type { ClusterOps } from "./cluster-ops.ts";
import type { MemberObserver } from "./member-observer.ts";
import type { PeerRequests } from "./peer-requests.ts";

const RESTART_MS = 300;
const MAX_TRANSFER_MS = 300;
/** After the faults: how long a repair may take in a healthy cluster besides its back-off, and in any other. */
const REPAIR_MS = 60_000;
const OPERATOR_MS = 20_000;

type Cluster = ClusterOps & { readonly lostDisks: LostDisks; readonly histories: Histories };

export type RepairsDeps = {
  readonly requests: PeerRequests;
  readonly observer: MemberObserver;
};

/** The members are listed as they were when a repair process started. Those that are damaged later are added. */
type PeersDuringRepair = { diverged: SimMember[]; damaged: Set<SimMember>; learners: ReadonlySet<bigint> };

export class Repairs {
  readonly #cluster: Cluster;
  readonly #settings: MemberSettings;
  readonly #deps: RepairsDeps;
  readonly #records = new Map<SimMember, RepairRecord>();
  readonly #peersDuring = new WeakMap<RepairProcess, PeersDuringRepair>();
  #health: { readonly isHealthy: boolean; readonly sinceMs: number } | undefined;

  constructor(cluster: Cluster, settings: MemberSettings, deps: RepairsDeps) {
    this.#cluster = cluster;
    this.#settings = settings;
    this.#deps = deps;
  }

  /** The number of finished repairs. */
  get count(): number {
    return [...this.#records.values()].reduce((sum, { endedMs }) => sum + endedMs.length, 0);
  }

  /** A member whose log may be damaged too must be replaced by the operator. */
  mayRepair({ id, isLost, isRemoved }: SimMember): boolean {
    return this.#settings.autoRepair === true && !isLost && !isRemoved && !this.#cluster.atlas.isDamaged(id);
  }

  needsRepair(member: SimMember): boolean {
    return member.backend.damage !== undefined || this.#recordOf(member).pending !== undefined;
  }

  damage(member: SimMember, { found }: Pick<Fault & { readonly kind: "damageBackend" }, "found">): boolean {
    const cluster = this.#cluster;
    if (!this.mayRepair(member) || member.version === OLD_VERSION || this.needsRepair(member)) return false;
    if (member.backend.committed.term < 2) return false;
    cluster.trace(member, "damage", `its backend is damaged, which the next ${found} finds`, "backend");
    member.backend.damage = found;
    for (const { repairing } of cluster.current) if (repairing) this.#peersDuring.get(repairing)?.damaged.add(member);
    if (found === "scan") this.#scan(member);
    else if (found === "start" && member.isUp) this.#restart(member);
    return true;
  }

  /**
   * Stops the member for a repair.
   * @param isServing it has started fully, so it may have to transfer leadership.
   */
  begin(member: SimMember, request: RepairRequest, isServing: boolean): void {
    const { queue } = this.#cluster;
    const { running } = member;
    this.#records.set(member, withPending(this.#recordOf(member), request, queue.nowMs));
    this.#cluster.trace(member, "stop", `needs a repair: ${request.reason}`);
    queue.after(0, () => {
      if (member.running !== running) return;
      if (isServing) restartGracefully(this.#cluster, member, { claim: "same", downMs: 0 });
      else this.#restart(member);
    });
  }

  /** Called before each start. Returns true if a repair must run first. */
  intercept(member: SimMember): boolean {
    if (!this.mayRepair(member)) this.#restore(member);
    if (!this.needsRepair(member)) return false;
    if (member.repairing === undefined) this.#start(member);
    return true;
  }

  /** Delivers the snapshot for a repair. If the repair is already over, raft gets it. */
  deliverSnapshot(from: SimMember, message: Message, image: SimBackend, { bytes, onSegment }: Transfer): void {
    const cluster = this.#cluster;
    const to = cluster.roster.byId(message.to);
    const arrive = (): void => {
      if (to === undefined || !canRequest(cluster, from.id, to.id)) return;
      if (to.isUp) cluster.lostDisks.receive(to.id, message);
      else if (to.repairing?.receive(message, image) === true) this.#checkSource(to, to.repairing, from);
    };
    const path = cluster.network.slowPath(from.id, message.to);
    if (path === undefined)
      return void cluster.queue.after(cluster.randomOf("repair transfer").below(MAX_TRANSFER_MS), arrive);
    const continues = (): boolean => {
      to?.repairing?.noteProgress();
      return path.isOpen && from.isUp && onSegment() === undefined;
    };
    cluster.queue.after(path.drawHandshake(), () =>
      path.transmit(bytes, () => path.carry(path.drawDelay(), arrive), continues),
    );
  }

  /** Call repeatedly after the faults, until it returns true. Then no member needs a repair. */
  settle(): boolean {
    const { current, queue } = this.#cluster;
    const waiting = current.filter((member) => this.needsRepair(member));
    if (waiting.length === 0) return true;
    for (const member of waiting) this.#scan(member);
    const isHealthy = this.#isHealthy(waiting);
    if (this.#health?.isHealthy !== isHealthy) this.#health = { isHealthy, sinceMs: queue.nowMs };
    const limitMs = isHealthy ? REPAIR_MS + 64 * this.#electionMs : OPERATOR_MS;
    if (queue.nowMs - this.#health.sinceMs < limitMs) return false;
    if (isHealthy)
      violate(this.#cluster, "C25 missed repair", `${waiting[0]?.lane} is not repaired in a healthy cluster`);
    for (const member of waiting) {
      this.#restore(member);
      this.#restart(member);
    }
    return false;
  }

  get #electionMs(): number {
    return this.#settings.electionTicks * this.#settings.tickMs;
  }

  #recordOf(member: SimMember): RepairRecord {
    return this.#records.get(member) ?? NO_REPAIRS;
  }

  #scan({ running, backend }: SimMember): void {
    if (backend.damage !== undefined) running?.clock.after(0, () => running.host.noteFailure(damageError()));
  }

  #restart(member: SimMember): void {
    if (member.isUp) this.#cluster.crash(member, "kill");
    this.#cluster.startLater(member, RESTART_MS);
  }

  /** Models an operator who restores good data, because no member can supply it. */
  #restore(member: SimMember): void {
    if (!this.needsRepair(member)) return;
    this.#halt(member, "kill");
    member.backend.damage = undefined;
    member.backend.alteredKey = undefined;
    this.#records.set(member, { ...this.#recordOf(member), pending: undefined });
  }

  #halt(member: SimMember, loss: Loss): void {
    member.repairing?.halt(loss);
    member.repairing = undefined;
  }

  #start(member: SimMember): void {
    const cluster = this.#cluster;
    const { queue, current } = cluster;
    const request = { cause: "damage", reason: messageOf(damageError()) } as const;
    const record = withPending(this.#recordOf(member), request, queue.nowMs);
    this.#records.set(member, record);
    cluster.trace(member, "start", "repairs its backend");
    // Not from inside the operation that has failed.
    const later = (run: () => void): void => void queue.after(0, () => member.repairing === process && run());
    const crashed = (loss: Loss): void =>
      later(() => {
        cluster.trace(member, "crash", "crashes during its repair", loss);
        this.#halt(member, loss);
        this.#restart(member);
      });
    const process: RepairProcess = new RepairProcess(member, {
      clock: new MemberClock(queue, { rate: 1 }),
      random: cluster.randomOf("repair"),
      get: peerGetOf(cluster.roster.clusterId, () => cluster.current.flatMap(listedBy), {
        requestPeer: (to, sent, done) => this.#deps.requests.ask({ from: member.id, to, request: sent }, done),
        isEtcd: () => false,
      }),
      slackMs: cluster.slackMs,
      backoffMs: backoffMs(record, queue.nowMs, this.#electionMs),
      saving: (snapshot) => this.#deps.observer.repairing?.(member, snapshot),
      crashed,
      ended: (end) => later(() => this.#ended(member, end)),
    });
    member.repairing = process;
    this.#peersDuring.set(process, {
      diverged: current.filter(({ backend }) => backend.alteredKey !== undefined),
      learners: new Set(current.flatMap(({ running }) => running?.host.member.confState.learners ?? [])),
      damaged: new Set(current.filter((other) => this.needsRepair(other))),
    });
    const { injected } = member.disk;
    try {
      process.start();
    } catch (error) {
      if (member.disk.hasPower && member.disk.injected === injected) throw error;
      crashed(member.disk.hasPower ? "kill" : "power");
    }
  }

  #ended(member: SimMember, end: RepairEnd | undefined): void {
    const cluster = this.#cluster;
    const record = this.#recordOf(member);
    this.#halt(member, "kill");
    if (end === undefined) this.#restore(member);
    else if (end.kind === "failed") {
      cluster.trace(member, "stop", `its repair fails: ${end.why}`);
      if (end.isLogLost && this.mayRepair(member)) violate(cluster, "C20 intact disk refused", end.why);
    } else {
      cluster.trace(member, "install", `is repaired from ${idToHex(end.source)} at index ${end.index}`);
      this.#records.set(member, withFinished(record, record.pending?.cause ?? "damage", cluster.queue.nowMs));
    }
    this.#restart(member);
  }

  #checkSource(member: SimMember, process: RepairProcess, source: SimMember): void {
    this.#cluster.histories.checkCopy(member, source);
    const { diverged = [], damaged, learners } = this.#peersDuring.get(process) ?? {};
    if (!diverged.includes(source) || !hasOtherHash(source)) return;
    const good = listedBy(source).find(({ id, clientUrls, isLearner }) => {
      const other = isLearner || learners?.has(id) ? undefined : this.#cluster.roster.byId(id);
      return other !== undefined && other !== source && clientUrls.length > 0 && damaged?.has(other) === false;
    });
    if (good === undefined) return;
    const sentence = `${member.lane} copies from ${source.lane}, which has diverged, while ${good.name} has the right data`;
    violate(this.#cluster, "C25 bad source", sentence);
  }

  /** All other voters and all running learners are connected and have the right data, and a possible source leads. */
  #isHealthy(waiting: readonly SimMember[]): boolean {
    const { configuration, roster, leader, isChanging } = this.#cluster;
    const isPresent = (id: bigint): boolean => roster.byId(id)?.isUp === true || waiting.some((one) => one.id === id);
    const ids = [...configuration.voters, ...[...configuration.learners].filter(isPresent)];
    const isSound = (member: SimMember | undefined): boolean =>
      member !== undefined &&
      ids.every((to) => to === member.id || canRequest(this.#cluster, member.id, to)) &&
      (waiting.includes(member) || (member.running?.clock.isPaused === false && !hasOtherHash(member)));
    if (leader === undefined || waiting.includes(leader) || leader.version === OLD_VERSION || isChanging) return false;
    const serving = listedBy(leader).filter(({ id }) => ids.includes(id) && !waiting.some((one) => one.id === id));
    return (
      leader.running?.host.machine.parts.alarms.has(AlarmType.CORRUPT) === false &&
      waiting.every((member) => ids.includes(member.id) && this.mayRepair(member) && !mustKeepData(member, leader)) &&
      waiting.every((member) => knowsAddress(member, serving)) &&
      ids.every((id) => isSound(roster.byId(id)))
    );
  }
}

/**
 * A directory of an earlier release is never overwritten from a history that began empty or from a restore, because it
 * may be the only copy of older data (ADR 8). That also applies if the two releases founded the cluster together.
 */
function mustKeepData(member: SimMember, { history }: SimMember): boolean {
  return member.history.kind === "unmarked" && history.kind === "known" && history.origin !== "upgrade";
}

/** A member cannot find the cluster if all the others have moved to new addresses since it last ran. */
function knowsAddress({ backend }: SimMember, others: readonly ClusterMember[]): boolean {
  const known = new Membership(backend, 0).list().flatMap(({ peerUrls }) => peerUrls);
  return others.some(({ peerUrls }) => peerUrls.some((url) => known.includes(url)));
}

function listedBy({ running }: SimMember): readonly ClusterMember[] {
  return running?.host.machine.parts.cluster.list() ?? [];
}

/** Whether an altered row of this running member counts for its hash. */
function hasOtherHash({ running, backend }: SimMember): boolean {
  const { alteredKey } = backend;
  if (running === undefined || alteredKey === undefined) return false;
  const hash = (): number => running.host.machine.parts.store.hashKv(0).finish().hash;
  const altered = hash();
  backend.alteredKey = undefined;
  const original = hash();
  backend.alteredKey = alteredKey;
  return altered !== original;
}
