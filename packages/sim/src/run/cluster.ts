/**
 * The cluster of one run: its members, their network, which of them are lost, and the current configuration. It passes
 * each member's output to the other members and to the checkers. The nemesis, the clients and the healing phase decide
 * what happens when.
 */

import { fail, idToHex, messageOf, type Prng } from "@quorate/base";
import { isRepairSnapshot } from "@quorate/control";
import type { Waiter } from "@quorate/host";
import { type Effects, isDamage } from "@quorate/member";
import { type Entry, EntryType } from "@quorate/proto";
import { CorruptionCheck } from "../check/cluster/corruption-check.ts";
import { DefragCheck } from "../check/cluster/defrag-check.ts";
import { FullDiskCheck } from "../check/cluster/full-disk-check.ts";
import { limitsWorldOf } from "../check/cluster/limits-check.ts";
import { ReplicaCheck } from "../check/cluster/replica-check.ts";
import { ServingCheck } from "../check/cluster/serving-check.ts";
import type { SimHost, World } from "../member/process.ts";
import type { SimBackend } from "../member/sim-backend.ts";
import { SimMember } from "../member/sim-member.ts";
import { type Loss, type Plan, type Slot, slackMs } from "../plan/plan.ts";
import { checkHandOver } from "../start/graceful-restart.ts";
import { Histories } from "../start/histories.ts";
import { LostDisks } from "../start/lost-disks.ts";
import { VersionClaims } from "../start/version-claims.ts";
import type { TraceKind } from "../trace/trace-event.ts";
import type { EventQueue } from "../world/event-queue.ts";
import { FaultAtlas } from "../world/fault-atlas.ts";
import { SimNetwork } from "../world/network.ts";
import { StaleNames } from "../world/stale-names.ts";
import type { ClusterDeps } from "./cluster-deps.ts";
import type { ClusterCounts, ClusterOps, Configuration } from "./cluster-ops.ts";
import { networkHostOf } from "./network-host.ts";
import { PeerRequests } from "./peer-requests.ts";
import { Repairs } from "./repairs.ts";
import { Roster } from "./roster.ts";

/** How long a removed member keeps running. */
const LINGER_MS = 1_000;
/** The start of the simulated wall clock, from which the ids of new members are derived. */
const EPOCH_SECONDS = 1_700_000_000;

export class Cluster implements ClusterOps {
  readonly queue: EventQueue;
  readonly roster: Roster;
  readonly slackMs: number;
  readonly network: SimNetwork<SimBackend>;
  readonly names: StaleNames;
  readonly atlas: FaultAtlas = new FaultAtlas();
  readonly lostDisks: LostDisks;
  readonly histories: Histories;
  readonly versionClaims: VersionClaims = new VersionClaims(this);
  readonly replicaCheck: ReplicaCheck = new ReplicaCheck(this);
  readonly corruption: CorruptionCheck;
  readonly repairs: Repairs;
  readonly fullDisk: FullDiskCheck;
  /** Called for a member that must be replaced under a new id. */
  onLost: (member: SimMember) => void = () => {};
  /** Called when the leader policy of a member starts a transfer. */
  onTransfer: (leader: SimMember, target: SimMember) => void = () => {};
  /** Whether the operator is changing the membership, which may invalidate a decision made now. */
  isOperatorBusy: () => boolean = () => false;
  /** The healing phase has begun: delayed restarts no longer happen. */
  isHealing = false;
  readonly counts: ClusterCounts = { starts: 0, installs: 0, membershipChanges: 0, leaderChanges: 0 };
  readonly #plan: Plan;
  readonly #deps: ClusterDeps;
  readonly #random: Prng;
  readonly #peerRequests: PeerRequests;
  readonly #servingCheck = new ServingCheck(this);
  readonly #defragCheck = new DefragCheck(
    (id) => this.#configuration.voters.has(id) || this.#configuration.learners.has(id),
  );
  /** The number of random streams forked so far, by label. */
  readonly #forks = new Map<string, number>();
  #configuration: Configuration;
  /** The index of the newest membership change in any log. */
  #newestChange = 0;
  /** For members with a pending disk fault, the count of injected errors before it. A later one excuses a failure. */
  readonly #injectedBefore = new Map<bigint, number>();
  /** How long each member stays down after a disk fault. */
  readonly #downMs = new Map<bigint, number>();
  readonly #rolledBack = new Set<bigint>();
  #leaderTerm = 0;

  constructor(plan: Plan, deps: ClusterDeps) {
    this.#plan = plan;
    this.#deps = deps;
    this.queue = deps.queue;
    this.names = deps.names ?? new StaleNames(deps.queue);
    this.slackMs = slackMs(plan.options);
    this.#random = deps.random.fork("cluster");
    const { voters, spares, replicas, network } = plan.options;
    this.roster = new Roster(voters, spares, replicas, deps.token);
    const host = networkHostOf(this, (member) => this.#removed(member));
    this.network = new SimNetwork(this.queue, deps.random.fork("network"), network, host, deps.trace);
    this.#peerRequests = new PeerRequests(this, plan.options, this.#random.fork("peer requests"));
    this.lostDisks = new LostDisks(this, plan.options.member.protectsLostDisks === true, this.#peerRequests);
    this.histories = new Histories(this, plan.options.member.keepsHistory === true, this.#peerRequests);
    this.corruption = new CorruptionCheck(this, plan.options.member);
    this.repairs = new Repairs(this, plan.options.member, { requests: this.#peerRequests, observer: deps.observer });
    this.fullDisk = new FullDiskCheck(this, plan.options.member);
    const ids = this.roster.founders.map(({ id }) => id);
    this.#configuration = { index: 0, voters: new Set(ids), learners: new Set() };
    for (const [slot, id] of ids.entries()) this.#place(slot, id, true);
  }

  get current(): SimMember[] {
    return this.roster.current;
  }

  get configuration(): Configuration {
    return this.#configuration;
  }

  /** Some log may hold a membership change that no member has applied yet. */
  get hasPendingChange(): boolean {
    return this.#newestChange > this.#configuration.index;
  }

  /** The voters may be about to change, or have already changed on some members. */
  get isChanging(): boolean {
    return this.hasPendingChange || this.isOperatorBusy();
  }

  /** The leader with the highest term. */
  get leader(): SimMember | undefined {
    let leader: SimMember | undefined;
    let term = 0;
    for (const member of this.current) {
      const raft = member.running?.host.member;
      if (raft?.isLeader !== true || raft.term <= term) continue;
      leader = member;
      term = raft.term;
    }
    return leader;
  }

  /** Forks a new random stream on each call. Calls with other labels do not affect it. */
  randomOf(label: string): Prng {
    const nth = (this.#forks.get(label) ?? 0) + 1;
    this.#forks.set(label, nth);
    return this.#random.fork(`${label} ${nth}`);
  }

  idsOf(slots: readonly Slot[]): bigint[] {
    return slots.flatMap((slot) => this.roster.inSlot(slot)?.id ?? []);
  }

  trace(member: SimMember, kind: TraceKind, text: string, what?: string): void {
    const { trace } = this.#deps;
    if (!trace.active) return;
    const event = { ms: this.queue.nowMs, lane: member.lane, kind, text };
    trace.emit(what === undefined ? event : { ...event, what });
  }

  start(member: SimMember): void {
    if (member.isUp || this.repairs.intercept(member) || member.isRemoved) return;
    this.counts.starts++;
    this.trace(
      member,
      "start",
      `starts for the ${ordinal(member.starts + 1)} time, id ${idToHex(member.id)}`,
      member.advertiseVersion,
    );
    try {
      this.#servingCheck.started(member, member.start());
      this.#deps.observer.started(member);
    } catch (error) {
      this.trace(member, "stop", `does not start: ${messageOf(error)}`);
      if (!member.disk.hasPower) this.#powerLost(member);
      else this.#failed(member, error);
    }
  }

  startLater(member: SimMember, ms: number): void {
    this.queue.after(ms, () => {
      if (!this.isHealing && !member.isLost) this.start(member);
    });
  }

  crash(member: SimMember, loss: Loss): void {
    this.trace(member, "crash", loss === "kill" ? "is killed" : "loses its power", loss);
    this.#end(member, () => member.crash(loss));
  }

  /** Stops the member gracefully. */
  stop(member: SimMember): void {
    this.trace(member, "stop", "stops");
    this.#end(member, () => member.stop());
  }

  /** Sets how long it stays down after a power failure during a disk operation. */
  downAfterPowerLoss(member: SimMember, ms: number): void {
    this.#downMs.set(member.id, ms);
  }

  /** Announces a disk fault, which may crash the process without that being a violation. */
  expectDiskFailure(member: SimMember, downMs: number): void {
    this.#injectedBefore.set(member.id, member.disk.injected);
    this.#downMs.set(member.id, downMs);
  }

  /** Partitions the network. Returns a function that heals the partition. */
  partition(side: ReadonlySet<bigint>, oneWay: boolean): () => void {
    return this.network.partition(
      side,
      this.current.map(({ id }) => id),
      oneWay,
    );
  }

  /** Breaks the connections of its clients. */
  resetClients(member: SimMember): void {
    this.trace(member, "reset", "its clients lose their connections");
    this.#deps.onClientsReset(member.id);
  }

  forgetClients(share: number): void {
    for (const member of this.current) this.trace(member, "reset", "connections of its clients are forgotten");
    this.#deps.onClientsForgotten?.(share);
  }

  mayDamage(member: SimMember): boolean {
    if (this.isChanging || member.isLost || this.repairs.needsRepair(member)) return false;
    const voters = [...this.#configuration.voters];
    // A voter that was added but has not started cannot count for a quorum.
    return voters.every((id) => this.roster.byId(id) !== undefined) && this.atlas.mayDamage(member.id, voters);
  }

  damaged(member: SimMember, text: string): void {
    this.trace(member, "damage", text, "damage");
    this.atlas.damaged(member.id);
    this.onLost(member);
  }

  /** Its data is gone, so this id never runs again. */
  markLost(member: SimMember): void {
    member.isLost = true;
  }

  /** Its directory was rolled back, losing later votes and acknowledgements. It may detect that and exit. */
  markRolledBack(member: SimMember): void {
    this.trace(member, "damage", "an old copy of its directory is put back", "old copy");
    this.#rolledBack.add(member.id);
    this.atlas.damaged(member.id);
    this.onLost(member);
  }

  isRolledBack(member: SimMember): boolean {
    return this.#rolledBack.has(member.id);
  }

  isLearner({ id }: SimMember): boolean {
    return this.#configuration.learners.has(id);
  }

  /** Starts a member that was added to the cluster, in place of the slot's previous one. */
  admit(slot: Slot, id: bigint, version?: string): void {
    if (this.roster.byId(id) !== undefined) return;
    const before = this.roster.inSlot(slot);
    if (before !== undefined) this.#dismiss(before);
    const member = this.#place(slot, id, false);
    if (version !== undefined) member.advertiseVersion = version;
    this.start(member);
  }

  /** Returns a separate cluster whose members have not started: the founders, or only one like `survivor`. */
  branch(deps: Partial<ClusterDeps>, survivor?: SimMember): Cluster {
    // The copy may have a CORRUPT alarm whose cause the branch does not know. Its checks expect a stable leader.
    const member = { ...this.#plan.options.member, corruptCheckMs: undefined, priorities: undefined };
    const { spares, replicas = 0 } = this.#plan.options;
    const options = { ...this.#plan.options, member, spares: spares + replicas + 1, replicas: 0 };
    const branch = new Cluster({ ...this.#plan, options }, { ...this.#deps, ...deps });
    if (survivor === undefined) return branch;
    for (const founder of branch.current) branch.#dismiss(founder);
    branch.#place(survivor.slot, survivor.id, false).advertiseVersion = survivor.advertiseVersion;
    return branch;
  }

  /** Stops a member that was removed from the cluster, and frees its slot. */
  dismiss(id: bigint): void {
    const member = this.roster.byId(id);
    if (member === undefined) return;
    if (this.atlas.waiting.includes(id)) this.atlas.replaced(id);
    this.#dismiss(member);
  }

  #dismiss(member: SimMember): void {
    if (member.isUp) this.stop(member);
    member.isRemoved = true;
    this.roster.vacate(member);
  }

  #place(slot: Slot, id: bigint, isFounder: boolean): SimMember {
    const { options } = this.#plan;
    const { queue: timeline } = this;
    const deps = this.#deps;
    const member: SimMember = new SimMember(
      {
        id,
        slot,
        clusterId: this.roster.clusterId,
        settings: options.member,
        disk: options.disk,
        bootstrap: isFounder ? this.roster.founders : undefined,
        version: options.member.versions[slot] ?? "3.5.0",
      },
      {
        timeline,
        random: deps.random,
        raftTrace: deps.raftTrace,
        checkStart: (start, isFirst) => {
          const version = this.versionClaims.claim(member, start, isFirst);
          if (!isFirst) this.histories.checkStart(member, start, version);
          this.lostDisks.checkStart(member, start, isFirst);
          return version;
        },
        progressReportOn: (peer) => this.lostDisks.inboxOf(id).tracker.reportOn(peer),
        worldOf: (own) => this.#worldOf(own),
        unixSeconds: () => EPOCH_SECONDS + Math.floor(timeline.nowMs / 1_000),
        requestPeer: (to, request, done) => this.#peerRequests.ask({ from: id, to, request }, done),
        isEtcd: (peer) => this.corruption.isEtcd(peer),
        corruption: this.corruption.worldOf(() => member),
        history: this.histories.worldOf(() => member),
        disk: this.fullDisk.worldOf(() => member),
        checkHandOver: (server) => checkHandOver(this, member, server),
        limits: limitsWorldOf(this, () => member),
        control: {
          priority: options.member.priorities?.[slot] ?? 0,
          onPolicyTransfer: (to) => this.#transferring(member, to),
          onServingChanged: (state) => this.#servingCheck.changed(member, state),
          linkTo: (peer) => this.network.linkOf(id, peer),
          lastForwardedMs: () => this.lostDisks.inboxOf(id).lastForwardedMs,
          memoryLimitBytes: () => (this.isHealing ? Infinity : (slot + 1) * (options.member.memoryBytes ?? Infinity)),
          defragmenting: () => this.#defragCheck.begin(member),
        },
      },
    );
    this.roster.place(member);
    return member;
  }

  #transferring(leader: SimMember, to: bigint): void {
    const target = this.roster.byId(to) ?? fail("a target has sent a report");
    this.trace(leader, "member", `the leader policy transfers to ${target.lane}`, "transfer");
    this.onTransfer(leader, target);
  }

  #end(member: SimMember, end: () => void): void {
    this.#deps.observer.ended(member);
    end();
    this.network.processEnded(member.id);
    this.#deps.onProcessEnded(member.id);
  }

  #powerLost(member: SimMember): void {
    const downMs = this.#downMs.get(member.id) ?? LINGER_MS;
    // Deferred, because the interrupted disk operation is still on the stack.
    this.queue.after(0, () => {
      if (member.isUp) this.crash(member, "power");
      else member.disk.lose("power", this.randomOf("power"));
      this.startLater(member, downMs);
      if (this.isHealing) this.queue.after(downMs, () => this.start(member));
    });
  }

  /** Its process had a fatal error, or failed to start. */
  #failed(member: SimMember, error: unknown): void {
    this.trace(member, "stop", `cannot continue: ${messageOf(error)}`);
    const { isUp } = member;
    if (isUp) this.crash(member, "kill");
    if (this.atlas.isDamaged(member.id)) return this.markLost(member);
    if (isUp && member.backend.damage !== undefined && isDamage(error)) return this.startLater(member, LINGER_MS);
    if (this.corruption.explainsExit(member, error)) return this.startLater(member, LINGER_MS);
    const injected = this.#injectedBefore.get(member.id);
    if (injected === undefined || injected === member.disk.injected) return this.#deps.observer.failed(member, error);
    this.#injectedBefore.set(member.id, member.disk.injected);
    const downMs = this.#downMs.get(member.id) ?? LINGER_MS;
    this.queue.after(downMs, () => {
      if (!member.isLost) this.start(member);
    });
  }

  #worldOf(member: SimMember): World {
    const { observer } = this.#deps;
    return {
      send: (from, messages) => {
        observer.leaving(member, messages);
        this.replicaCheck.leaving(member, messages);
        this.network.send(from, messages);
      },
      sendSnapshot: (from, message, image, transfer) => {
        if (isRepairSnapshot(message)) return this.repairs.deliverSnapshot(member, message, image, transfer);
        observer.leaving(member, [message]);
        this.replicaCheck.sendingSnapshot(member, message);
        this.network.sendSnapshot(from, message, image, transfer);
      },
      abortSnapshots: (from, to) => this.network.abortSnapshots(from, to),
      isConnected: (from, to) => this.#isConnected(from, to),
      versions: (host) => this.#versions(host),
      imageOf: (index) => member.imageOf(index),
      installed: (backend) => {
        this.counts.installs++;
        this.trace(member, "install", `a snapshot at index ${backend.committed.index} is in place`);
        member.installed(backend);
      },
      durable: (append) => observer.durable(member, append),
      stepped: (host, effects) => this.#stepped(member, host, effects),
      removed: () => this.#removed(member),
      powerLost: () => this.#powerLost(member),
      failed: (error) => this.queue.after(0, () => this.#failed(member, error)),
    };
  }

  #stepped(member: SimMember, host: SimHost, effects: Effects<Waiter>): void {
    const raft = host.member;
    for (const { entries } of effects.appends) for (const entry of entries) this.#noteChange(entry);
    if (raft.isLeader && raft.term > this.#leaderTerm) {
      this.#leaderTerm = raft.term;
      this.counts.leaderChanges++;
    }
    if (effects.leadChanged && raft.lead !== 0n) member.lastToken?.sawLeader();
    this.#noteConfiguration(member, host, effects);
    this.#servingCheck.stepped(member, !effects.leadChanged);
    this.replicaCheck.stepped(member, host);
    this.#deps.observer.stepped(member, host, effects);
  }

  #noteChange({ type, index }: Entry): void {
    if (type !== EntryType.EntryNormal) this.#newestChange = Math.max(this.#newestChange, index);
  }

  /** The first member to apply an index determines the configuration at that index. */
  #noteConfiguration(member: SimMember, host: SimHost, { membership }: Effects<Waiter>): void {
    const index = host.member.appliedIndex;
    if (index <= this.#configuration.index) return;
    if (membership.length === 0) {
      this.#configuration = { ...this.#configuration, index };
      return;
    }
    const { members } = host.machine.parts.cluster;
    const of = (isLearner: boolean): Set<bigint> =>
      new Set([...members.values()].filter((m) => m.isLearner === isLearner).map((m) => m.id));
    this.#configuration = { index, voters: of(false), learners: of(true) };
    for (const { change, member: changed } of membership) {
      this.counts.membershipChanges++;
      const lane = this.roster.byId(changed.id)?.lane ?? changed.id.toString(16);
      this.trace(member, "member", `${change} ${lane}: ${this.#configuration.voters.size} voters`, change);
    }
  }

  #removed(member: SimMember): void {
    const { running } = member;
    this.queue.after(LINGER_MS, () => {
      if (member.running !== running || running === undefined) return;
      this.stop(member);
      member.isRemoved = true;
    });
  }

  #isConnected(from: bigint, to: bigint): boolean {
    const member = this.roster.byId(to);
    return member?.isUp === true && this.network.isOpen(from, to) && this.network.isOpen(to, from);
  }

  #versions(host: SimHost): (string | undefined)[] {
    return host.machine.parts.cluster.list().flatMap(({ id, isReplica }) => {
      if (id === host.id || this.#isConnected(host.id, id)) return this.roster.byId(id)?.running?.server.version;
      return isReplica === true ? [] : undefined;
    });
  }

  /** Runs a member's code. An exception crashes its process. */
  guard(id: bigint, run: () => void): void {
    const member = this.roster.byId(id);
    try {
      run();
    } catch (error) {
      if (member?.isUp !== true) throw error;
      this.queue.after(0, () => this.#failed(member, error));
    }
  }
}

function ordinal(n: number): string {
  return `${n}${n === 1 ? "st" : n === 2 ? "nd" : n === 3 ? "rd" : "th"}`;
}
