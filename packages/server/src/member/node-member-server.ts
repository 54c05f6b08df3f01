/**
 * A running member: the host on real files, sockets and clocks, and what the services need from the process. It makes
 * no decision that other members must agree with.
 */
import { randomInt } from "node:crypto";
import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import type {
  Confirmed,
  EtcdServer,
  Failed,
  LeaderRequest,
  PeerResponse,
  ImageExport as ServedImage,
  ServiceLimits,
  SignedTokens,
} from "@quorate/api";
import { type AppliedPosition, idToHex, messageOf, type Timers } from "@quorate/base";
import {
  type AddressedRequest,
  Controller,
  clusterPortOf,
  DEFAULT_DEFRAG_OPTIONS,
  DiskGuard,
  type DiskMonitor,
  type HistoryKeeper,
  NoSpaceDisarmer,
  type PeerAckTracker,
  RepairMonitor,
  type RepairStatus,
  ServingPolicy,
  type Slowness,
  SPACE_PATH,
  STATUS_PATH,
  servingPortsOf,
} from "@quorate/control";
import { type HostEvents, ServedMember, type Waiter } from "@quorate/host";
import { nodeTimers } from "@quorate/http";
import type { InternalRaftRequestBody } from "@quorate/proto";
import type { Transport } from "@quorate/rafthttp";
import { type DurableStorage, freeBytes, type LmdbBackend, LOW_DISK_BYTES } from "@quorate/storage";
import { askVersion } from "../bootstrap/node-join.ts";
import { EtcdCopy } from "../etcd-backend/node-etcd-copy.ts";
import { NodeMemory } from "../memory/node-memory.ts";
import { timed, timedExport } from "../metrics/observers.ts";
import { ServiceTimes } from "../metrics/service-times.ts";
import { TickLog } from "../metrics/tick-log.ts";
import type { PeerImage, PeerLinks } from "../peers/node-peer-links.ts";
import { refuseMisdirected } from "../peers/node-reception.ts";
import { discardDamaged } from "../repair/node-damaged-backend.ts";
import { type NodeBackends, readerOf } from "./node-backends.ts";
import { NodeHistory } from "./node-history.ts";
import { IndexCheckpoints } from "./node-index-checkpoints.ts";
import { NodeLeadership } from "./node-leadership.ts";
import { type MemberServerDeps, type MemberServerOptions, partsOf } from "./node-member-parts.ts";
import type { OpenedMember } from "./node-open-member.ts";
import { TickTimers } from "./tick-timers.ts";

/** A commit that finds the disk full waits until the backend is closed. */
const MAX_COMMIT_WAIT_MS = 5_000;

/** How long a peer may take to respond to a forwarded request or a request for its status. */
const PEER_TIMEOUT_MS = 5_000;
const VERSION_TIMEOUT_MS = 3_000;
/** A removed member keeps running this long, so that its peers learn that the removal is committed (as in etcd). */
const LINGER_AFTER_REMOVAL_MS = 1_000;
/** The longest that slices of background work hold the event loop. */
const SLICE_MS = 2;

export class MemberServer extends ServedMember<LmdbBackend, PeerImage> implements EtcdServer {
  readonly clusterId: bigint;
  /** This start bootstraps the cluster, so the member is a voter before its log says so. */
  readonly isFirstMember: boolean;
  readonly version: string;
  readonly limits: ServiceLimits;
  readonly signedTokens: SignedTokens | undefined;
  readonly storage: DurableStorage;
  readonly timers: Timers = nodeTimers;
  readonly housekeeping: TickTimers;
  readonly observer: ServiceTimes;
  readonly memory: NodeMemory;
  readonly controller: Controller;
  readonly leadership: NodeLeadership;
  readonly serving: ServingPolicy;
  readonly repairMonitor: RepairMonitor;
  readonly noSpace: NoSpaceDisarmer;
  readonly etcdCopy: EtcdCopy;
  readonly #options: MemberServerOptions;
  readonly #deps: MemberServerDeps;
  readonly #links: PeerLinks;
  readonly #backends: NodeBackends;
  readonly #guard: DiskGuard;
  readonly #history: NodeHistory;
  readonly #checkpoints: IndexCheckpoints;
  #ticker: NodeJS.Timeout | undefined;
  #isStopping = false;
  /** Set by `kill`. Resolves when the writes that the log had begun are finished. */
  #killed: Promise<void> | undefined;

  constructor(options: MemberServerOptions, opened: OpenedMember, deps: MemberServerDeps) {
    const { host, links, backends } = partsOf(options, opened, deps, () => this.#checkpoints);
    super(host);
    this.#options = options;
    this.#deps = deps;
    this.#links = links;
    this.#backends = backends;
    this.clusterId = opened.clusterId;
    this.isFirstMember = opened.isNew;
    this.version = options.version;
    this.limits = options.limits;
    this.signedTokens = options.signedTokens;
    this.storage = opened.storage;
    this.housekeeping = new TickTimers(nodeTimers, options.member.tickMs);
    this.observer = new ServiceTimes(deps.metrics, () => performance.now());
    this.#guard = this.#newDiskGuard();
    this.#history = new NodeHistory(opened, { ...deps, server: this, name: options.member.name, dir: options.dir });
    this.etcdCopy = new EtcdCopy(options.config.etcdCopy, {
      dir: options.dir,
      backend: () => backends.maintenance.backend,
      raft: this.raft,
      hasSpace: () => this.disk.level === "enough",
      onFailure: (error) => this.noteFailure(error),
      logger: deps.logger,
    });
    this.#checkpoints = new IndexCheckpoints({
      compare: () => this.repairMonitor.check(0),
      host: this.host,
      hasSpace: (bytes) => (this.disk.freeBytes ?? Infinity) > bytes + 2 * LOW_DISK_BYTES,
      logger: deps.logger,
    });
    this.memory = new NodeMemory(() => this.machine, options.config.memoryLimitBytes);
    host.watchable.maxRevisionEvents = this.memory.maxRevisionEvents;
    this.controller = this.#newController();
    this.leadership = this.#newLeadership();
    this.serving = new ServingPolicy(
      { ...options.member, history: opened.history },
      {
        ...servingPortsOf(this),
        requestStatus: (id, done) => this.requestStatus(id, done),
        onChange: deps.onServingChanged,
        logger: deps.logger,
      },
    );
    this.noSpace = new NoSpaceDisarmer(options.config.autoDisarmNospace, {
      server: this,
      timers: this.housekeeping,
      requestSpace: (id, done) => void this.#askPeer(id, { method: "GET", path: SPACE_PATH }).then(done),
      logger: deps.logger,
    });
    this.repairMonitor = new RepairMonitor(options.config.autoRepair, {
      server: this,
      history: () => this.history.label,
      get: deps.peerClient.get,
      logger: deps.logger,
      sendSnapshot: (message) => host.sendSnapshot(message),
      begin: deps.onRepair,
    });
  }

  #newDiskGuard(): DiskGuard {
    const { logger, peerClient, suspendClients, resumeClients } = this.#deps;
    return new DiskGuard({
      memberId: this.memberId,
      version: this.version,
      timers: this.housekeeping,
      logger,
      dirs: [this.#options.dir.root, this.#options.dir.wal],
      lowBytes: LOW_DISK_BYTES,
      freeBytes: (dir, done, failed) => void freeBytes(dir).then(done, failed),
      members: () => this.machine.parts.cluster.list(),
      requestVersion: (peer, done) => void askVersion(peerClient, peer, VERSION_TIMEOUT_MS).then(done),
      isLeader: () => this.raft.isLeader,
      transferLeadership: (done) => void this.handOver().then(done),
      suspendClients: (done) => void suspendClients().then(done),
      resumeClients,
      onState: (space) => {
        this.host.push({ kind: "disk", space });
        if (space === "enough") return;
        discardDamaged(this.#options.dir).catch((error) => logger.warn(`freeing space failed: ${messageOf(error)}`));
      },
    });
  }

  #newController(): Controller {
    const { memoryLimitBytes, autoDefrag, autoCompaction } = this.#options.config;
    const retention = { store: () => this.machine.parts.store, quotaBytes: () => this.limits.quotaBytes };
    return new Controller(
      { guardsMemory: memoryLimitBytes >= 0, autoDefrag: autoDefrag ? DEFAULT_DEFRAG_OPTIONS : undefined },
      {
        now: () => this.now(),
        timers: this.housekeeping,
        random: { below: (bound) => randomInt(bound) },
        logger: this.#deps.logger,
        memory: this.memory,
        retention: autoCompaction.mode === "off" ? retention : undefined,
        cluster: clusterPortOf(this, (id, done) => this.requestStatus(id, done)),
        backend: {
          size: () => this.backendSize,
          isCompacting: () => this.machine.parts.store.compacting,
          needsSpace: () => this.noSpace.needsSpace,
          spareDiskBytes: () => (this.disk.freeBytes ?? Number.POSITIVE_INFINITY) - LOW_DISK_BYTES,
          defragment: (done, failed) => this.#defragmentBackend(done, failed),
        },
      },
    );
  }

  #newLeadership(): NodeLeadership {
    const { logger, metrics } = this.#deps;
    const { autoLeaderTransfer: transfers, leaderPriority: priority } = this.#options.config;
    return new NodeLeadership({ transfers, priority }, this.#options.member.tickMs, {
      member: this,
      requestStatus: (id, done) => this.requestStatus(id, done),
      moveLeader: (target, done) => super.moveLeader(target, done),
      canLead: () => this.disk.level === "enough" && this.serving.isOpen && !this.repairMonitor.hasBegun,
      isDefragmenting: () => metrics.disk.defragInflight > 0,
      hasDiskSpace: (id) => this.#guard.hasSpace(id),
      lastForwardedMs: () => this.#links.lastForwardedMs,
      logger,
    });
  }

  /** Connects to the known peers and starts ticking. @param steps observes every step. */
  start(
    peers: readonly (readonly [bigint, readonly string[]])[],
    steps: Pick<HostEvents, "isTiming" | "stepping" | "stepped"> = {},
  ): void {
    const { onLeadChanged, onRemoved, onFatal, afterStep } = this.#deps;
    for (const [id, urls] of peers) this.#links.addPeer(id, urls);
    this.host.start({
      ...steps,
      afterStep: () => {
        this.afterStep();
        this.history.afterStep();
        this.serving.afterStep();
        this.noSpace.afterStep();
        this.etcdCopy.afterStep();
        afterStep();
      },
      leadChanged: onLeadChanged,
      askVersions: () => this.#guard.poll((versions) => this.host.push({ kind: "versions", versions })),
      removed: () => void setTimeout(onRemoved, LINGER_AFTER_REMOVAL_MS),
      damaged: (error, isFatal) => this.repairMonitor.damaged(this.#backends.locate(error), isFatal),
      failed: (error) => onFatal(this.#backends.locate(error)),
    });
    if (this.#options.config.initialElectionTickAdvance) void this.#advanceTicks(peers.map(([id]) => id));
    this.#guard.start();
    this.controller.start();
    this.history.start();
    this.noSpace.start();
    this.#checkpoints.start();
    const { member, metrics, logger } = { ...this.#options, ...this.#deps };
    const lines = new TickLog(member.tickMs, logger);
    this.#ticker = setInterval(() => {
      const { isLeader, readFigures } = this.raft;
      const alarms = this.machine.parts.alarms.list();
      const isLate = lines.ticked({ nowMs: performance.now(), isLeader, slowReads: readFigures.slow, alarms });
      if (isLate) metrics.server.heartbeatSendFailuresTotal++;
      this.host.push({ kind: "tick" });
      this.leadership.policy.tick();
      this.serving.tick();
      this.etcdCopy.tick();
      this.housekeeping.tick();
    }, member.tickMs);
  }

  /** Fast-forwards the election timer once a peer is reachable and no leader is known (etcd: advanceTicks). */
  async #advanceTicks(peers: readonly bigint[]): Promise<void> {
    const others = peers.filter((id) => id !== this.memberId);
    if (others.length === 0) return;
    await Promise.race(others.map((id) => this.transport.whenActive(id)));
    if (this.raft.lead === 0n) this.host.push({ kind: "advanceTicks", ticks: this.#options.member.electionTicks - 1 });
  }

  /** Disconnects the peers and takes no further step. `stop` must follow, and then commits nothing. */
  kill(): void {
    if (this.#isStopping || this.#killed !== undefined) return;
    clearInterval(this.#ticker);
    this.history.stop();
    this.transport.stop();
    this.#killed = new Promise((done) => this.host.stop(done));
  }

  /** Fails all waiting requests, disconnects the peers and closes the storage. */
  async stop(): Promise<void> {
    if (this.#isStopping) return;
    this.#isStopping = true;
    this.controller.stop();
    this.repairMonitor.stop();
    this.noSpace.stop();
    const historyStopped = this.#history.stop();
    // Before a repair nothing is worth saving.
    const isAbrupt = this.#killed !== undefined || this.repairMonitor.hasBegun;
    const abandoned = isAbrupt ? this.#checkpoints.abandon() : await this.#checkpoints.stop();
    clearInterval(this.#ticker);
    this.#guard.stop();
    this.endWaits();
    this.storage.endWaits?.();
    await (this.#killed ?? new Promise<void>((done) => this.host.stop(done)));
    this.transport.stop();
    if (!isAbrupt && this.disk.level === "enough") await this.#commitApplied();
    await (isAbrupt ? this.etcdCopy.abandon() : this.etcdCopy.stop(this.raft.appliedIndex));
    try {
      await Promise.all([this.#backends.maintenance.close(), abandoned, historyStopped]);
    } finally {
      // A WAL that was waiting for disk space fails to close, but it holds everything that was acknowledged.
      await this.storage.close().catch((error: unknown) => this.#endOnFullDisk(error));
    }
  }

  /** Tools read the backend of a stopped member, and its copy for etcd, without the WAL. */
  async #commitApplied(): Promise<void> {
    const { backend } = this.host;
    const timeout = delay(MAX_COMMIT_WAIT_MS, false, { ref: false });
    const isIdle = (): Promise<boolean> => Promise.race([backend.commitsFinished().then(() => true), timeout]);
    if (!(await isIdle())) return;
    this.host.commitApplied();
    if (await isIdle()) this.host.saveLastSnapshot();
  }

  #endOnFullDisk(error: unknown): void {
    if (this.disk.level === "enough") throw error;
    this.#deps.logger.warn("the log was closed on a full disk", { error: messageOf(error) });
  }

  get transport(): Transport {
    return this.#links.transport;
  }

  get history(): HistoryKeeper {
    return this.#history.keeper;
  }

  /** The peer port before its other endpoints: refuses misdirected requests and other histories, and serves raft. */
  get peerPort(): Pick<Transport, "handle"> {
    return {
      handle: (request, response) =>
        refuseMisdirected(this.memberId, request, response) ||
        this.#history.refuse(request, response) ||
        this.transport.handle(request, response),
    };
  }

  get disk(): DiskMonitor {
    return this.#guard.monitor;
  }

  /** The votes and acknowledgements that this member has received. */
  get peerAcks(): PeerAckTracker {
    return this.#links.peerAcks;
  }

  get backendSize(): { readonly sizeBytes: number; readonly sizeInUseBytes: number } {
    return this.#backends.maintenance.backend.stats;
  }

  get isDiskLow(): boolean {
    return this.#guard.refusesGrowth;
  }

  get isMemoryLow(): boolean {
    return this.controller.isMemoryLow;
  }

  /** Undefined unless this member is much slower than its peers. */
  get slowness(): Slowness | undefined {
    return this.leadership.policy.slowness;
  }

  get repairs(): RepairStatus {
    return this.#deps.repairs();
  }

  get isAway(): boolean {
    return this.#guard.isAway;
  }

  /** If this member is the leader, transfers leadership, preferably to a member with free disk space. */
  handOver(): Promise<void> {
    return this.leadership.handOver();
  }

  /** An operator's request, which the leader policy respects for a while. */
  override moveLeader(target: bigint, confirmed: Confirmed): void {
    this.leadership.policy.noteManualTransfer();
    super.moveLeader(target, confirmed);
  }

  protected override timed(kind: InternalRaftRequestBody["kind"], settle: Waiter): Waiter {
    return this.observer.proposing(kind, settle);
  }

  protected override isUrgent({ kind }: InternalRaftRequestBody): boolean {
    // With etcd's feature gate, lease revocations are accepted even when the proposal queue is full.
    return this.#options.config.featureGates.PriorityRequest && kind === "leaseRevoke";
  }

  askLeader(
    { path, contentType, body, token }: LeaderRequest,
    answer: (answer: PeerResponse | undefined) => void,
  ): void {
    const known = { "content-type": contentType, "x-etcd-cluster-id": idToHex(this.clusterId) };
    const headers = token === undefined ? known : { ...known, authorization: token };
    void this.#askPeer(this.raft.lead, { method: "POST", path, headers, body }).then(answer);
  }

  defragment(done: () => void, failed: Failed): void {
    this.controller.defragmenter.runManually(done, failed);
  }

  #defragmentBackend(done: () => void, failed: Failed): void {
    const { disk } = this.#deps.metrics;
    disk.defragInflight++;
    timed(disk.backendDefragSeconds, () => this.#backends.maintenance.defragment())
      .finally(() => disk.defragInflight--)
      .then(done, (error: unknown) => {
        failed(error);
        this.noteFailure(error);
      });
  }

  exportImage(done: (image: ServedImage) => void, failed: Failed): void {
    this.#backends.maintenance
      .exportImage(this.raft.appliedIndex)
      .then((image) => done(timedExport(this.#deps.metrics, readerOf(image))), failed);
  }

  hashBackend(done: (hashed: { readonly hash: number; readonly at: AppliedPosition }) => void, failed: Failed): void {
    const { hashSeconds } = this.#deps.metrics.mvcc;
    timed(hashSeconds, () => this.#backends.maintenance.hash(this.raft.appliedIndex)).then(
      ({ hash, applied }) => done({ hash, at: applied }),
      failed,
    );
  }

  /** Calls `step` until it returns true, yielding to the event loop between slices. */
  async slice(step: () => boolean): Promise<void> {
    for (;;) {
      const until = performance.now() + SLICE_MS;
      do if (step()) return;
      while (performance.now() < until);
      await nextTurn();
    }
  }

  /** Called when the backend has finished a commit. */
  committed(): void {
    this.#backends.maintenance.committed();
    this.etcdCopy.afterStep();
  }

  requestStatus(id: bigint, done: (response: PeerResponse | undefined) => void): void {
    if (this.activeSince(id) === undefined) done(undefined);
    else void this.#askPeer(id, { method: "GET", path: STATUS_PATH }).then(done, () => done(undefined));
  }

  #askPeer(id: bigint, request: AddressedRequest): Promise<PeerResponse | undefined> {
    const peerUrls = this.machine.parts.cluster.members.get(id)?.peerUrls ?? [];
    const limits = { connectMs: PEER_TIMEOUT_MS, timeoutMs: PEER_TIMEOUT_MS };
    return this.#deps.peerClient.askPeer({ id, peerUrls }, { ...request, ...limits });
  }
}
