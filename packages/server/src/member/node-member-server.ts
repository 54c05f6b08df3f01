/** A running member on real files, sockets and clocks. The logic that needs no I/O is in the base class. */
import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import type { Confirmed, Failed, ImageExport as ServedImage, Settled } from "@quorate/api";
import { type AppliedPosition, messageOf } from "@quorate/base";
import { ControlledMember, type HistoryKeeper, type RepairStatus } from "@quorate/control";
import type { HostEvents, Waiter } from "@quorate/host";
import type { InternalRaftRequestBody } from "@quorate/proto";
import type { Transport } from "@quorate/rafthttp";
import { type DurableStorage, type LmdbBackend, LOW_DISK_BYTES } from "@quorate/storage";
import { EtcdCopy } from "../data-dir/node-etcd-copy.ts";
import { TickLog } from "../observe/logs/tick-log.ts";
import { timed, timedExport } from "../observe/metrics/observers.ts";
import { ServiceTimes } from "../observe/metrics/service-times.ts";
import type { PeerImage, PeerLinks } from "../peers/node-peer-links.ts";
import { refuseMisdirected } from "../peers/node-reception.ts";
import type { OpenedData } from "../start/node-open-data.ts";
import { type NodeBackends, readerOf } from "./node-backends.ts";
import { controlOptionsOf, controlPortsOf } from "./node-control-ports.ts";
import { type HistoryFile, refuseOtherHistory } from "./node-history.ts";
import { IndexCheckpoints } from "./node-index-checkpoints.ts";
import { type NodeMemberDeps, type NodeMemberOptions, partsOf } from "./node-member-parts.ts";
import type { NodeMemory } from "./node-memory.ts";
import type { SharedTimers } from "./shared-timers.ts";

/** Bounds a shutdown's wait for the last commit. On a full disk, a commit would wait until the backend is closed. */
const MAX_COMMIT_WAIT_MS = 5_000;

/** A removed member keeps running this long, so that its peers learn that the removal is committed (as in etcd). */
const LINGER_AFTER_REMOVAL_MS = 1_000;
/** How long background work may run before it yields to the event loop. */
const SLICE_MS = 2;

export class NodeMember extends ControlledMember<LmdbBackend, PeerImage> {
  declare readonly history: HistoryKeeper;
  /**
   * Whether this start bootstraps the cluster. The member is then a voter even before it has applied its membership.
   */
  readonly isFirstMember: boolean;
  readonly storage: DurableStorage;
  readonly observer: ServiceTimes;
  readonly memory: NodeMemory;
  readonly etcdCopy: EtcdCopy;
  readonly links: PeerLinks;
  readonly #options: NodeMemberOptions;
  readonly #deps: NodeMemberDeps;
  readonly #backends: NodeBackends;
  readonly #historyFile: HistoryFile;
  readonly #checkpoints: IndexCheckpoints;
  readonly #sharedTimers: SharedTimers;
  #ticker: NodeJS.Timeout | undefined;
  #isStopping = false;
  /** Set by `kill`. Resolves when the writes that the log had begun are finished. */
  #killed: Promise<void> | undefined;

  constructor(options: NodeMemberOptions, opened: OpenedData, deps: NodeMemberDeps) {
    const parts = partsOf(options, opened, deps, () => this.#checkpoints);
    super(parts.host, controlOptionsOf(options, opened, deps), controlPortsOf(options, opened, deps, parts));
    const [{ host }, { logger }] = [parts, deps];
    this.#options = options;
    this.#deps = deps;
    this.links = parts.links;
    this.#backends = parts.backends;
    this.#historyFile = parts.historyFile;
    this.memory = parts.memory;
    this.isFirstMember = opened.isNew;
    this.storage = opened.storage;
    this.observer = new ServiceTimes(deps.metrics, () => performance.now());
    this.etcdCopy = new EtcdCopy(options.config.etcdCopy, {
      dir: options.dir,
      backend: () => this.#backends.maintenance.backend,
      raft: this.raft,
      hasSpace: () => this.hasDiskSpace,
      onFailure: (error) => this.noteFailure(error),
      logger,
    });
    const hasSpace = (bytes: number): boolean =>
      (this.diskGuard.monitor.freeBytes ?? Infinity) > bytes + 2 * LOW_DISK_BYTES;
    this.#sharedTimers = parts.sharedTimers;
    const compare = (): void => this.repairMonitor.check(0);
    this.#checkpoints = new IndexCheckpoints({ compare, host, hasSpace, timers: parts.sharedTimers, logger });
    deps.peerClient.historyHeader = () => this.history.header;
  }

  /**
   * Connects to the known peers and starts ticking.
   * @param steps hooks that run around each batch of events that the member processes.
   */
  start(steps: Pick<HostEvents, "isTiming" | "stepping" | "stepped"> = {}): void {
    const { knownMembers, onLeadChanged, onRemoved, onFatal, afterStep, metrics, logger } = this.#deps;
    for (const { id, peerUrls } of knownMembers) this.links.addPeer(id, peerUrls);
    this.startPolicies({
      ...steps,
      afterStep: () => {
        this.etcdCopy.afterStep();
        afterStep();
      },
      leadChanged: onLeadChanged,
      removed: () => void setTimeout(onRemoved, LINGER_AFTER_REMOVAL_MS),
      failed: (error) => onFatal(this.locate(error)),
    });
    this.#checkpoints.start();
    const { tickMs } = this.#options.member;
    const lines = new TickLog(tickMs, logger);
    this.#ticker = setInterval(() => {
      const { isLeader, readFigures } = this.raft;
      const alarms = this.machine.parts.alarms.list();
      const nowMs = performance.now();
      const hasPeers = this.machine.parts.cluster.members.size > 1;
      const isLate = lines.ticked({ nowMs, isLeader, hasPeers, slowReads: readFigures.slow, alarms });
      if (isLate) metrics.server.heartbeatSendFailuresTotal++;
      this.tick();
      this.etcdCopy.tick();
      this.#sharedTimers.tick(nowMs);
    }, tickMs);
  }

  /** Simulates a crash: disconnects the peers and stops raft. `stop` must still be called, and then commits nothing. */
  kill(): void {
    if (this.#isStopping || this.#killed !== undefined) return;
    clearInterval(this.#ticker);
    this.history.stop();
    this.transport.stop();
    this.#killed = new Promise((done) => this.stopHost(done));
  }

  /** Fails all waiting requests, disconnects the peers and closes the storage. */
  async stop(): Promise<void> {
    if (this.#isStopping) return;
    this.#isStopping = true;
    this.stopPolicies();
    // A stop for a repair saves nothing, because the backend is about to be replaced.
    const isAbrupt = this.#killed !== undefined || this.repairMonitor.hasBegun;
    const abandoned = isAbrupt ? this.#checkpoints.abandon() : await this.#checkpoints.stop();
    clearInterval(this.#ticker);
    this.storage.endWaits?.();
    await (this.#killed ?? new Promise<void>((done) => this.stopHost(done)));
    this.transport.stop();
    if (!isAbrupt && this.hasDiskSpace) await this.#commitApplied();
    await (isAbrupt ? this.etcdCopy.abandon() : this.etcdCopy.stop(this.raft.appliedIndex));
    try {
      await Promise.all([this.#backends.maintenance.close(), abandoned, this.#historyFile.saving]);
    } finally {
      // Closing fails if the WAL was waiting for disk space. That is harmless: it has every acknowledged entry.
      await this.storage.close().catch((error: unknown) => this.#endOnFullDisk(error));
    }
  }

  /** Commits all applied entries to the backend, because offline tools read the backend without replaying the WAL. */
  async #commitApplied(): Promise<void> {
    const { backend } = this.host;
    const timeout = delay(MAX_COMMIT_WAIT_MS, false, { ref: false });
    const isIdle = (): Promise<boolean> => Promise.race([backend.commitsFinished().then(() => true), timeout]);
    if (!(await isIdle())) return;
    this.host.commitApplied();
    if (await isIdle()) this.host.saveLastSnapshot();
  }

  #endOnFullDisk(error: unknown): void {
    if (this.hasDiskSpace) throw error;
    this.#deps.logger.warn("the log was closed on a full disk", { error: messageOf(error) });
  }

  get tickMs(): number {
    return this.#options.member.tickMs;
  }

  get sharedTimers(): SharedTimers {
    return this.#sharedTimers;
  }

  get transport(): Transport {
    return this.links.transport;
  }

  /** The first handler of the peer port. It refuses requests with the wrong member or history ID, and serves raft. */
  get peerPort(): Pick<Transport, "handle"> {
    return {
      handle: (request, response) =>
        refuseMisdirected(this.memberId, request, response) ||
        refuseOtherHistory(this.history, request, response) ||
        this.transport.handle(request, response),
    };
  }

  /** Tells for each of these files whether the last attempt to write it has failed. */
  get unwrittenFiles(): Readonly<Record<"checkpoint" | "history", boolean>> {
    return { checkpoint: this.#checkpoints.isFailing, history: this.#historyFile.isFailing };
  }

  get repairs(): RepairStatus {
    return this.#deps.repairs();
  }

  protected override locate(error: unknown): unknown {
    return this.#backends.locate(error);
  }

  protected override timed(kind: InternalRaftRequestBody["kind"], settle: Waiter): Waiter {
    return this.observer.proposing(kind, this.#deps.tracer?.waiting("propose", settle, failureOf) ?? settle);
  }

  override confirmRead(confirmed: Confirmed): void {
    super.confirmRead(this.#deps.tracer?.waiting("read index", confirmed, (code) => code) ?? confirmed);
  }

  protected override isUrgent({ kind }: InternalRaftRequestBody): boolean {
    // With etcd's feature gate, lease revocations are accepted even when the proposal queue is full.
    return this.#options.config.featureGates.PriorityRequest && kind === "leaseRevoke";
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
}

function failureOf(settled: Settled): string | undefined {
  return settled.kind === "failed" ? settled.code : undefined;
}
