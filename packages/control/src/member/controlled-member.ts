/**
 * Combines a member with all its policies. The member's host runs raft and the storage, one step at a time. Each policy
 * observes the host and makes one kind of decision. This class constructs the policies, connects them to each other,
 * ticks them and stops them.
 *
 * This wiring can have bugs even if every policy is correct. A policy might miss its ticks, get the wrong input or stop
 * too late. The simulator can find such bugs only if it uses the server's wiring. So the server and the simulator both
 * extend this class, and supply only the I/O. They call these methods in order:
 *
 *     startPolicies   begins the host's steps and the policies
 *     tick            once for each heartbeat interval, until `stopHost`
 *     leave           stops offering to lead or to take clients, may hand the leadership over, and ends the streams
 *     stopPolicies    stops the policies that write or read data; raft continues while the process saves its state
 *     stopHost        fails the waiting requests and takes no further step, so that the storage can be closed
 */
import type { Confirmed, EtcdServer, Failed, ImageExport, LeaderRequest, ServiceLimits } from "@quorate/api";
import { assert, type Cancel, type HostBackend, idToHex, type Timers } from "@quorate/base";
import { type HostEvents, type MemberHost, ServedMember } from "@quorate/host";
import { REPLICA_FORMAT } from "@quorate/machine";
import { CorruptionChecker } from "../corruption/checker.ts";
import { DiskGuard } from "../disk/guard.ts";
import { HistoryKeeper } from "../history/keeper.ts";
import { handOver } from "../leadership/hand-over.ts";
import { DEFAULT_LEADER_TUNING } from "../leadership/options.ts";
import { LeaderPolicy } from "../leadership/policy.ts";
import { NoSpaceDisarmer } from "../nospace/disarmer.ts";
import { SPACE_PATH } from "../nospace/space-report.ts";
import { type MemberStatus, STATUS_PATH } from "../peers/member-status.ts";
import { type AddressedRequest, requestPeer } from "../peers/peer-request.ts";
import type { BackendSize, ClusterPort, PeerResponse } from "../ports.ts";
import { ProgressMonitor } from "../progress/monitor.ts";
import { RepairMonitor } from "../repair/monitor.ts";
import { ServingPolicy } from "../serving/policy.ts";
import type { ControlOptions, ControlPorts, OptionalPolicy } from "./ports.ts";
import { ResourcePolicies } from "./resource-policies.ts";
import { TickTimers } from "./tick-timers.ts";

/** The time limits for forwarded requests and status requests to a peer. They are extended for distant peers. */
const PEER_LIMITS = { connectMs: 5_000, timeoutMs: 5_000 };

type Backend = HostBackend & EtcdServer["backend"];
type Respond = (response: PeerResponse | undefined) => void;

/**
 * A member with its operational policies. `B` is its backend, and `I` is the copy of a backend that a snapshot sends.
 */
export abstract class ControlledMember<B extends Backend, I> extends ServedMember<B, I> implements EtcdServer {
  readonly clusterId: bigint;
  readonly version: string;
  readonly limits: ServiceLimits;
  readonly timers: Timers;
  readonly signedTokens: EtcdServer["signedTokens"];
  /** Timers that run on the raft tick, so that an idle process wakes only once per heartbeat interval. */
  readonly housekeeping: TickTimers;
  /** Refuses writes before the disk is full. */
  readonly diskGuard: DiskGuard;
  /**
   * Refuses peers whose data has another origin, such as a different restore. The keeper exists even if that check is
   * turned off, because repairs need the keeper's history record.
   */
  readonly historyKeeper: HistoryKeeper;
  /** The same object as `historyKeeper`, or undefined if its checks are turned off. */
  readonly history: HistoryKeeper | undefined;
  /** Refuses writes when memory is low, defragments automatically, and warns if nothing compacts old revisions. */
  readonly resources: ResourcePolicies;
  /** Detects stalls in storing, committing and applying entries. */
  readonly progress: ProgressMonitor;
  /** Moves the leadership to a better member. */
  readonly leadership: LeaderPolicy;
  /** Refuses clients while the member lags. */
  readonly serving: ServingPolicy;
  /** Clears the NOSPACE alarm once there is space. */
  readonly noSpace: NoSpaceDisarmer;
  /** Begins the repair of a damaged backend, and helps peers with theirs. */
  readonly repairMonitor: RepairMonitor;
  /**
   * Called after a successful automatic leadership transfer. It is not called for transfers that an operator requests.
   */
  onTransferred: ((target: bigint) => void) | undefined = undefined;
  readonly #options: ControlOptions;
  readonly #ports: ControlPorts;
  /** Created by `startPolicies`, unless corruption checks are turned off. */
  #corruptionChecker: CorruptionChecker | undefined;
  /** Cancels the services' periodic check for a lost leader. Set by `startPolicies`. */
  #stopPolling: Cancel | undefined;

  constructor(host: MemberHost<B, I>, options: ControlOptions, ports: ControlPorts) {
    super(host);
    this.#options = options;
    this.#ports = ports;
    this.clusterId = options.clusterId;
    this.version = options.version;
    this.limits = options.limits;
    this.timers = ports.timers;
    this.signedTokens = ports.signedTokens;
    this.housekeeping = new TickTimers(ports.timers, options.tickMs);
    const common = { server: this, get: ports.get, timers: this.housekeeping, logger: ports.logger };
    this.diskGuard = this.#newDiskGuard();
    this.historyKeeper = new HistoryKeeper(options.history, { ...ports.history, ...common });
    this.history = this.#runs("history") ? this.historyKeeper : undefined;
    this.resources = this.#newResourcePolicies();
    this.progress = this.#newProgressMonitor();
    this.leadership = this.#newLeaderPolicy();
    this.serving = this.#newServingPolicy();
    const requestSpace = (id: bigint, done: Respond): void => this.#askPeer(id, { path: SPACE_PATH }, done);
    this.noSpace = new NoSpaceDisarmer(options.noSpace.disarms, { ...common, requestSpace }, options.noSpace.settleMs);
    this.repairMonitor = new RepairMonitor(options.repair, {
      ...common,
      history: () => this.historyKeeper.label,
      sendSnapshot: (message) => host.sendSnapshot(message),
      begin: ports.onRepair,
    });
  }

  abstract exportImage(done: (image: ImageExport) => void, failed: Failed): void;
  abstract hashBackend(...callbacks: Parameters<EtcdServer["hashBackend"]>): void;

  /**
   * Starts the host, which runs raft and the storage, and then the policies.
   * @param events The process's own handlers. `events.afterStep` runs after the policies' work for a step. The other
   * handlers override the defaults.
   */
  protected startPolicies(events: Omit<HostEvents, "askVersions"> & Partial<HostEvents>): void {
    assert(this.#stopPolling === undefined, "a member starts once");
    const { get, logger } = this.#ports;
    const services = this.#ports.services();
    this.host.start({
      askVersions: () => this.diskGuard.poll((versions) => this.host.push({ kind: "versions", versions })),
      damaged: (error, isFatal) => this.repairMonitor.damaged(this.locate(error), isFatal),
      ...events,
      afterStep: () => {
        this.afterStep();
        this.history?.afterStep();
        this.serving.afterStep();
        this.noSpace.afterStep();
        services.afterStep();
        events.afterStep();
      },
    });
    if (this.#runs("disk")) this.diskGuard.start();
    if (this.#runs("resources")) this.resources.start();
    if (this.#runs("history")) this.historyKeeper.start();
    if (this.#runs("noSpace")) this.noSpace.start();
    this.#hastenElection();
    this.#stopPolling = this.housekeeping.every(this.limits.electionTimeoutMs, () => services.pollLeader());
    const checks = { ...this.#options.corruption, repair: this.repairMonitor };
    if (this.#runs("corruption"))
      this.#corruptionChecker = new CorruptionChecker(checks, { server: this, get, logger });
  }

  protected tick(): void {
    this.host.push({ kind: "tick" });
    this.progress.tick();
    if (this.#runs("leadership")) this.leadership.tick();
    this.serving.tick();
    this.housekeeping.tick();
  }

  /**
   * Begins the shutdown. Client streams end only after the leadership transfer, so that clients find a leader when they
   * reconnect to another member.
   */
  leave(handsOver: boolean, done: () => void): void {
    this.#corruptionChecker?.stop();
    this.leadership.stop();
    this.serving.stop();
    let isOver = false;
    const finish = (): void => {
      if (isOver) return;
      isOver = true;
      cancelTimer();
      this.#stopPolling?.();
      this.#ports.services().stop();
      done();
    };
    // The timer is needed because the transfer never calls back if the member fails during it.
    const cancelTimer = this.timers.after(this.limits.requestTimeoutMs, finish);
    if (handsOver) this.#handOver(finish);
    else finish();
  }

  protected stopPolicies(): void {
    for (const policy of [this.resources, this.repairMonitor, this.noSpace, this.historyKeeper]) policy.stop();
  }

  protected stopHost(done: () => void): void {
    this.diskGuard.stop();
    this.endWaits();
    this.host.stop(done);
  }

  get backendSize(): BackendSize {
    return this.#ports.backend.size();
  }

  get hasDiskSpace(): boolean {
    return this.diskGuard.hasSpace(this.memberId);
  }

  /** Whether new data is refused for lack of disk space. A leader also refuses it if too few voters have space. */
  get isDiskLow(): boolean {
    return this.diskGuard.refusesGrowth;
  }

  get clientMemory(): ResourcePolicies["clientMemory"] {
    return this.resources.clientMemory;
  }

  get isMemoryLow(): boolean {
    return this.resources.isMemoryLow;
  }

  /** The status that this member returns to a peer's `requestStatus`. */
  get status(): MemberStatus {
    // The simulator turns the leader policy off to model older releases, which send neither of these fields.
    const own = this.#runs("leadership") && { leadership: this.leadership.report(), replicaFormat: REPLICA_FORMAT };
    return { ...this.resources.status, serving: this.serving.report, ...own };
  }

  /** Requests a peer's status. If the peer is not connected, calls back with undefined at once. */
  readonly requestStatus: ClusterPort["requestStatus"] = (id, done) =>
    this.activeSince(id) === undefined ? done(undefined) : this.#askPeer(id, { path: STATUS_PATH }, done);

  askLeader({ path, contentType, body, token }: LeaderRequest, done: Respond): void {
    const known = { "content-type": contentType, "x-etcd-cluster-id": idToHex(this.clusterId) };
    const headers = token === undefined ? known : { ...known, authorization: token };
    this.#askPeer(this.raft.lead, { method: "POST", path, headers, body }, done);
  }

  defragment(done: () => void, failed: Failed): void {
    this.resources.defragmenter.runManually(done, failed);
  }

  /** Transfers leadership at an operator's request. The leader policy respects that choice for a while. */
  override moveLeader(target: bigint, confirmed: Confirmed): void {
    this.leadership.noteManualTransfer();
    super.moveLeader(target, confirmed);
  }

  /** A subclass may add the file's name to an error of the backend. */
  protected locate(error: unknown): unknown {
    return error;
  }

  /** Runs an automatic leadership transfer. An operator's transfer goes through `moveLeader` instead. */
  #transfer(target: bigint, done: Confirmed, observe: ((target: bigint) => void) | undefined): void {
    observe?.(target);
    super.moveLeader(target, (failure) => {
      if (failure === undefined) this.onTransferred?.(target);
      done(failure);
    });
  }

  /** If this member is the leader, tries to transfer the leadership to each connected voter until one takes over. */
  #handOver(done: () => void): void {
    const observer = this.#ports.observeHandOver?.();
    const member = {
      raft: this.raft,
      now: () => this.now(),
      activeSince: (id: bigint) => this.activeSince(id),
      moveLeader: (target: bigint, moved: Confirmed) => this.#transfer(target, moved, observer?.trying),
    };
    const hasDiskSpace = (id: bigint): boolean => this.diskGuard.hasSpace(id);
    const preferenceFor = (id: bigint): number => this.leadership.preferenceFor(id);
    handOver(member, { ...this.#ports, heartbeatMs: this.#options.tickMs, hasDiskSpace, preferenceFor }, () => {
      observer?.ended();
      done();
    });
  }

  #runs(policy: OptionalPolicy): boolean {
    return this.#options.off?.[policy] !== true;
  }

  /**
   * Shortens the wait for the first election. If this member is the only voter, it campaigns at once. Otherwise it may
   * skip most of its first election timeout, as with etcd's advanceTicks.
   */
  #hastenElection(): void {
    const { foundsAlone, advancesTicks, electionTicks } = this.#options;
    const { voters } = this.raft.confState;
    if (foundsAlone || (voters.length === 1 && voters[0] === this.memberId)) this.host.push({ kind: "campaign" });
    if (!advancesTicks) return;
    this.#ports.whenConnected(() => {
      if (this.raft.lead === 0n) this.host.push({ kind: "advanceTicks", ticks: electionTicks - 1 });
    });
  }

  /** Sends a request to the peer with this ID. Never calls back synchronously. */
  #askPeer(id: bigint, request: AddressedRequest, done: Respond): void {
    const peerUrls = this.machine.parts.cluster.members.get(id)?.peerUrls ?? [];
    if (peerUrls.length === 0) this.timers.nextTurn(() => done(undefined));
    else requestPeer(this.#ports.get, { id, peerUrls }, { ...request, ...PEER_LIMITS }, done);
  }

  #newDiskGuard(): DiskGuard {
    const { disk, logger } = this.#ports;
    return new DiskGuard({
      ...{ ...disk, logger, memberId: this.memberId, version: this.version, timers: this.housekeeping },
      members: () => this.machine.parts.cluster.list(),
      isLeader: () => this.raft.isLeader,
      transferLeadership: (done) => this.#handOver(done),
      onState: (space) => {
        this.host.push({ kind: "disk", space });
        disk.onState(space);
      },
    });
  }

  #newResourcePolicies(): ResourcePolicies {
    const { backend, disk, random, logger, memory } = this.#ports;
    const { retentionQuotaBytes: quota } = this.#options;
    return new ResourcePolicies(this.#options, {
      ...{ random, logger, memory, timers: this.housekeeping, now: () => this.now() },
      retention: quota === undefined ? undefined : { store: () => this.machine.parts.store, quotaBytes: () => quota },
      cluster: {
        peers: () => this.machine.parts.cluster.list().filter(({ id }) => id !== this.memberId),
        appliedIndex: () => this.raft.appliedIndex,
        catchUp: (done) => this.confirmRead((failure) => done(failure === undefined)),
        requestStatus: this.requestStatus,
      },
      backend: {
        ...backend,
        isCompacting: () => this.machine.parts.store.compacting,
        needsSpace: () => this.noSpace.needsSpace,
        spareDiskBytes: () => (this.diskGuard.monitor.freeBytes ?? Number.POSITIVE_INFINITY) - disk.lowBytes,
      },
    });
  }

  #newProgressMonitor(): ProgressMonitor {
    return new ProgressMonitor(this.#options, {
      member: this,
      leaderPosition: this.host.leaderPosition,
      linkTo: this.#ports.linkTo,
      disk: () => this.diskGuard.space,
      isOpen: () => this.serving.isOpen,
      logger: this.#ports.logger,
    });
  }

  #newLeaderPolicy(): LeaderPolicy {
    const { leadership, tickMs } = this.#options;
    const options = { ...DEFAULT_LEADER_TUNING, ...leadership, tickMs, electionMs: this.limits.electionTimeoutMs };
    return new LeaderPolicy(options, {
      member: this,
      requestStatus: this.requestStatus,
      moveLeader: (target, done) => this.#transfer(target, done, this.#ports.onPolicyTransfer),
      stepDown: () => void this.host.push({ kind: "stepDown" }),
      progress: this.progress,
      canLead: () => this.hasDiskSpace && this.serving.isOpen && !this.repairMonitor.hasBegun,
      isDefragmenting: this.#ports.backend.isDefragmenting,
      isDiskFull: () => this.diskGuard.monitor.level === "full",
      logger: this.#ports.logger,
    });
  }

  #newServingPolicy(): ServingPolicy {
    return new ServingPolicy(this.#options, {
      member: this,
      leaderPosition: this.host.leaderPosition,
      ownListing: () => this.machine.parts.cluster.members.get(this.memberId),
      isAway: () => this.diskGuard.isAway,
      requestStatus: this.requestStatus,
      onChange: (state) => {
        // Update the connections before the services, so that a client does not retry a refused call on the same
        // connection.
        this.#ports.onServingChanged(state);
        this.#ports.services().servingChanged();
      },
      logger: this.#ports.logger,
    });
  }
}
