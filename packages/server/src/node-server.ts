/**
 * Starts a server from its configuration (identity, stored data, member, services, ports, in dependency order) and
 * shuts it down again. This file only wires the parts together.
 */

import { setTimeout as after } from "node:timers/promises";
import type { AuditLog } from "@quorate/api";
import { assert, idToHex, messageOf, type StartError } from "@quorate/base";
import {
  type BlankLogGate,
  blankLogGateOf,
  CorruptionChecker,
  describeHistory,
  formatLabel,
  type RepairRequest,
} from "@quorate/control";
import { textsOf } from "@quorate/flags";
import type { HealthDeps, Services } from "@quorate/fronts";
import { Router, Turn } from "@quorate/grpc";
import { checkPortsFree, type Traces } from "@quorate/http";
import type { MemberInspector } from "@quorate/inspect";
import { type ClusterMember, SimpleTokens, withoutOtherReplicas } from "@quorate/machine";
import { isDamage, minLeaseTtl } from "@quorate/member";
import type { TlsOptions as PeerTls } from "@quorate/rafthttp";
import type { DataDir, DataDirLock } from "@quorate/storage";
import { Metrics, RecentLogs, SlowLog, type StructuredLogger } from "@quorate/telemetry";
import { NodePasswords } from "./auth/node-passwords.ts";
import { verifyHash } from "./bootstrap/node-initial-check.ts";
import { askClusterVersion } from "./bootstrap/node-join.ts";
import { type KnownPeers, lostDiskDeps, undoFirstStart, verifyRestart } from "./bootstrap/node-lost-disk.ts";
import { planStart, type StartPlan } from "./bootstrap/node-start-plan.ts";
import { claimInDirectory } from "./bootstrap/node-stored-version.ts";
import type { Config } from "./config/config.ts";
import { finishOwnJoin } from "./join/node-joining.ts";
import type { MemberServerDeps, MemberServerOptions } from "./member/node-member-parts.ts";
import { MemberServer } from "./member/node-member-server.ts";
import { type FirstStart, type OpenedMember, openMember } from "./member/node-open-member.ts";
import { openServices } from "./member/node-open-services.ts";
import { warmUp } from "./member/warm-up.ts";
import { backendObserver, logObserver } from "./metrics/observers.ts";
import { clientUrls, dataDirOf, peerTlsOf, servedOptions } from "./node-server-options.ts";
import { PeerClient } from "./peers/node-peer-client.ts";
import { Ports } from "./ports/node-ports.ts";
import type { RepairJournal } from "./repair/node-repair-journal.ts";
import { RepairNeeded } from "./repair/repair-needed.ts";
import type { RunningServer, ServerDeps, ServerEnd } from "./running-server.ts";
import { TracedMember, Tracing } from "./tracing/node-tracing.ts";

/** `graceMs` is how long open calls may take to finish. */
type ShutdownOptions = { readonly transfersLeadership: boolean; readonly graceMs: number };

/**
 * The grace period for open calls after a failure, or when other members can serve them. A graceful stop waits for the
 * request timeout instead.
 */
const DRAIN_MS = 2_000;
/** A nearby peer that does not accept a connection within this time counts as down. */
const PEER_CONNECT_MS = 500;
const ABRUPT: ShutdownOptions = { transfersLeadership: false, graceMs: DRAIN_MS };
/** A pause of the process counts against lease TTLs for at most this many heartbeats. */
const CLOCK_STEP_HEARTBEATS = 3;

/**
 * Resolves once the ports are listening.
 * @throws StartError or StorageError, with nothing left running.
 */
export async function openServer(
  options: Config,
  deps: ServerDeps & Pick<OpenDeps, "journal" | "audit" | "onLeader"> & { readonly onForced: () => void },
): Promise<RunningServer> {
  const recentLines = options.log.level === "debug" ? new RecentLogs(deps.logger, Date.now) : undefined;
  const { logger } = recentLines ?? deps;
  const peerTls = peerTlsOf(options, logger);
  const { electionTimeoutMs } = options;
  const peerClient = new PeerClient(peerTls, logger, { electionTimeoutMs, wrapDialer: deps.wrapDialer });
  const dir = dataDirOf(options);
  let lock: DataDirLock | undefined;
  try {
    await checkPortsFree([...options.listenPeerUrls, ...clientUrls(options)]);
    const plan = await planStart(options, dir, { ...deps, client: peerClient, logger, peerTls });
    lock = plan.lock;
    // If a repair is still pending, the operator has chosen to use the data as it is.
    deps.journal.cancel();
    const { claimed, journal, audit, onLeader } = deps;
    const effective = { ...options, forceNewCluster: plan.forced !== undefined };
    const server = new QuorateServer(effective, {
      dir,
      logger,
      recentLines,
      peerClient,
      lock,
      peerTls,
      claimed,
      journal,
      audit,
      onLeader,
    });
    await server.open(plan);
    if (effective.forceNewCluster) deps.onForced();
    finishOwnJoin(options, dir, server, logger);
    return server;
  } catch (error) {
    peerClient.close();
    await lock?.release();
    throw error;
  }
}

type OpenDeps = {
  readonly dir: DataDir;
  readonly logger: StructuredLogger;
  /** Backs /debug/events. Only present at log level debug. */
  readonly recentLines: RecentLogs | undefined;
  readonly peerClient: PeerClient;
  readonly lock: DataDirLock;
  readonly peerTls: PeerTls | undefined;
  readonly claimed: ServerDeps["claimed"];
  readonly journal: RepairJournal;
  readonly audit?: AuditLog | undefined;
  readonly onLeader: () => void;
};

class QuorateServer implements RunningServer {
  readonly ready: Promise<void>;
  readonly ended: Promise<ServerEnd>;
  readonly #options: Config;
  readonly #deps: OpenDeps;
  readonly #metrics: Metrics;
  readonly #slow: SlowLog;
  readonly #turn = new Turn();
  readonly #router = new Router();
  readonly #passwords: NodePasswords;
  /** Issued simple tokens; undefined with JWT. */
  readonly #tokens: SimpleTokens | undefined;
  readonly #tracing: Tracing | undefined;
  readonly #ports: Ports;
  #member: MemberServer | undefined;
  #opened: OpenedMember | undefined;
  #services: Services | undefined;
  #inspector: MemberInspector | undefined;
  #health: HealthDeps | undefined;
  #traces: Traces | undefined;
  #readyTimer: NodeJS.Timeout | undefined;
  #stopPolicy: (() => void) | undefined;
  #stopPolling: (() => void) | undefined;
  #corruptionChecker: CorruptionChecker | undefined;
  #resolveReady: () => void = () => {};
  #resolveEnded: (end: ServerEnd) => void = () => {};
  #isStopping = false;
  /** Runs after everything is closed. */
  #undo: () => void = () => {};

  constructor(options: Config, deps: OpenDeps) {
    this.#options = options;
    this.#deps = deps;
    const { metrics, warningApplyDurationMs: applyMs, warningUnaryRequestDurationMs: unaryMs } = options;
    this.#metrics = new Metrics({ isExtensive: metrics === "extensive" });
    this.#slow = new SlowLog({ applyMs, unaryMs }, deps.logger);
    const { token, bcryptCost, tokenTtlMs } = options.auth;
    this.#passwords = new NodePasswords(bcryptCost);
    this.#tokens = token.kind === "simple" ? new SimpleTokens(tokenTtlMs) : undefined;
    const { logger, peerTls } = deps;
    if (options.tracing !== undefined) this.#tracing = new Tracing(options.tracing, { logger, metrics: this.#metrics });
    this.#ports = new Ports(options, { logger, peerTls, router: this.#router, turn: this.#turn });
    this.ready = new Promise((resolve) => {
      this.#resolveReady = resolve;
    });
    this.ended = new Promise((resolve) => {
      this.#resolveEnded = resolve;
    });
  }

  get member(): MemberServer {
    assert(this.#member !== undefined, "the server is open");
    return this.#member;
  }

  /** Opens everything, storage first and ports last. On failure it closes what it opened and throws. */
  async open({ first, peers, version: planned, forced }: StartPlan): Promise<void> {
    try {
      const opened = await this.#openMember(first);
      this.#opened = opened;
      const version = planned ?? (await this.#claimIn(opened));
      this.#deps.claimed?.(version);
      if (!opened.storage.restored.isNew && !this.#options.forceNewCluster) {
        const known = this.#knownPeers(opened, peers);
        const label = { clusterId: opened.clusterId, memberId: opened.id, history: opened.history };
        this.#deps.peerClient.historyHeader = () => formatLabel(label);
        await verifyRestart(known, opened.start, label, this.#deps.dir);
        await verifyHash(known, opened, this.#options, this.#deps.logger);
      }
      this.#member = this.#createMember(opened, version, peers);
      this.#openServices(this.#member);
      assert(this.#health !== undefined, "services are open");
      const { enableGrpcGateway, enablePprof: hasProfiles } = this.#options;
      const methods = enableGrpcGateway ? this.#services?.served : undefined;
      const isAuthEnabled = (): boolean => this.member.machine.parts.auth.isEnabled;
      const optional = { methods, hasProfiles, traces: this.#traces, isAuthEnabled };
      await forced?.release();
      await this.#ports.listen(this.#member.peerPort, this.#health, optional);
      // Last, so that a failed start leaves etcd's file as it was.
      await this.#member.etcdCopy.start();
      this.#begin(this.#member, opened, peers);
    } catch (error) {
      await this.#drain(ABRUPT);
      await this.#close();
      throw error;
    }
  }

  #knownPeers(opened: OpenedMember, first: readonly ClusterMember[]): KnownPeers {
    const { id } = opened;
    return { client: this.#deps.peerClient, id, others: withoutOtherReplicas(membersOf(opened, first), id) };
  }

  stop(): void {
    this.#end({ kind: "stopped" }, { transfersLeadership: true, graceMs: this.member.limits.requestTimeoutMs });
  }

  abandon(): void {
    this.#end({ kind: "stopped" }, { transfersLeadership: false, graceMs: 0 });
  }

  kill(): void {
    // The connections first, so that no client or peer gets notice of the stop.
    this.#ports.destroy();
    this.#deps.peerClient.close();
    this.member.kill();
    this.abandon();
  }

  async #openMember(first: FirstStart | undefined): Promise<OpenedMember> {
    const { dir, logger } = this.#deps;
    const options = this.#options;
    return openMember({
      ...this.#backendOptions(),
      dir,
      first,
      forceNewCluster: options.forceNewCluster,
      peerUrls: options.hasGivenPeerUrls ? textsOf(options.initialAdvertisePeerUrls) : undefined,
      keepSegments: options.maxWals,
      keepSnapshots: options.maxSnapshots,
      defragThresholdBytes: options.bootstrapDefragThresholdMegabytes * MEGABYTE,
      logObserver: logObserver(this.#metrics, this.#slow, () => this.#member?.leadership.policy.meter),
      logger,
    });
  }

  #backendOptions(): MemberServerOptions["backend"] {
    const { quotaBackendBytes, electionTimeoutMs, heartbeatIntervalMs, maxLearners, featureGates } = this.#options;
    const electionTicks = Math.floor(electionTimeoutMs / heartbeatIntervalMs);
    return {
      quotaBytes: quotaBackendBytes,
      maxLearners,
      lessor: {
        minTtlSeconds: minLeaseTtl({ electionTicks, tickMs: heartbeatIntervalMs }),
        maxClockStepMs: CLOCK_STEP_HEARTBEATS * heartbeatIntervalMs,
        checkpointIntervalMs: featureGates.LeaseCheckpoint ? LEASE_CHECKPOINT_MS : undefined,
        persistsCheckpoints: featureGates.LeaseCheckpointPersist,
        counts: this.#metrics.lease,
      },
      storeCounts: this.#metrics.mvcc,
      tokens: this.#tokens,
      observer: backendObserver(this.#metrics, () => this.#member?.leadership.policy.meter),
      onCommitted: () => this.#member?.committed(),
      onFailure: (error) =>
        isDamage(error) && this.#member ? this.#member.fail(error) : this.#end({ kind: "failed", error }),
    };
  }

  /**
   * The cluster version is in the backend. A member that stopped before it was stored asks its peers.
   * @throws StartError `Incompatible`
   */
  async #claimIn({ state }: OpenedMember): Promise<string> {
    const { name, initialCluster, advertiseVersion } = this.#options;
    const others = [...initialCluster].filter(([other]) => other !== name);
    const peers = others.map(([, urls]) => ({ peerUrls: textsOf(urls) }));
    const version =
      state.machine.parts.cluster.version ?? (await askClusterVersion(this.#deps.peerClient, peers, PEER_CONNECT_MS));
    const by = `the cluster of ${this.#deps.dir.root}`;
    return claimInDirectory(advertiseVersion, version === undefined ? undefined : { version, by }, this.#deps);
  }

  #gateOf(opened: OpenedMember, first: readonly ClusterMember[]): BlankLogGate | undefined {
    const clusterVersion = (): string | undefined => this.member.machine.parts.cluster.version;
    return blankLogGateOf(lostDiskDeps(this.#knownPeers(opened, first)), opened.start.log, clusterVersion, (error) =>
      this.#refused(error),
    );
  }

  /** If the peers show that a member with a blank log has run before, the data that this start created is removed. */
  #refused(error: StartError): void {
    if (error.code === "Forgetful") this.#undo = () => undoFirstStart(this.#deps.dir);
    this.#end({ kind: "failed", error });
  }

  #createMember(opened: OpenedMember, version: string, first: readonly ClusterMember[]): MemberServer {
    const options = this.#options;
    const { logger, peerClient, dir, peerTls } = this.#deps;
    const served = {
      ...servedOptions(options, opened.id, version, logger),
      peerTls,
      dir,
      backend: this.#backendOptions(),
    };
    const deps: MemberServerDeps = {
      logger,
      peerClient,
      metrics: this.#metrics,
      slow: this.#slow,
      gate: this.#gateOf(opened, first),
      firstMembers: first,
      onOtherHistory: (error) => this.#refused(error),
      afterStep: () => {
        this.#services?.afterStep();
        // Send responses in the turn that produced them.
        this.#turn.flush();
      },
      onLeadChanged: () => this.#leadChanged(),
      suspendClients: () => this.#ports.suspend("disk", DRAIN_MS),
      resumeClients: () => this.#ports.resume("disk"),
      onServingChanged: (state) => {
        // The connections come first, so that a client does not repeat a refused call on the same one.
        if (state === "behind") void this.#ports.suspend("behind", served.limits.requestTimeoutMs);
        else this.#ports.resume("behind");
        this.#services?.servingChanged();
      },
      repairs: () => this.#deps.journal.status,
      onRepair: (request, error) => this.#endForRepair(request, error),
      onRemoved: () => this.#end({ kind: "removed" }),
      onFatal: (error) => this.#end({ kind: "failed", error }),
    };
    return this.#tracing === undefined
      ? new MemberServer(served, opened, deps)
      : new TracedMember(served, opened, deps, this.#tracing.tracer);
  }

  #openServices(member: MemberServer): void {
    const own = { router: this.#router, metrics: this.#metrics, slow: this.#slow, passwords: this.#passwords };
    const deps = { ...this.#deps, ...own, tracer: this.#tracing?.tracer, clientCredentials: this.#ports.credentials };
    const { services, inspector, health, traces, stopPolicy } = openServices(member, this.#options, deps);
    this.#services = services;
    this.#inspector = inspector;
    this.#stopPolicy = stopPolicy;
    this.#health = health;
    this.#traces = traces;
  }

  /** Starts ticking and connects to the known peers. */
  #begin(member: MemberServer, opened: OpenedMember, first: readonly ClusterMember[]): void {
    const peers = membersOf(opened, first).map(({ id, peerUrls }) => [id, peerUrls] as const);
    member.start(peers, this.#inspector?.recorder);
    const isAlone = opened.start.confState.voters.length === 1 && opened.start.confState.voters[0] === opened.id;
    // The only voter need not wait for an election timeout.
    if (isAlone || (opened.isNew && first.length === 1)) member.host.push({ kind: "campaign" });
    const { electionTimeoutMs, logger } = { ...this.#options, ...this.#deps };
    this.#stopPolling = member.housekeeping.every(electionTimeoutMs, () => this.#services?.pollLeader());
    const { corruptCheckTimeMs, compactHashCheckTimeMs, featureGates } = this.#options;
    this.#corruptionChecker = new CorruptionChecker(
      {
        intervalMs: corruptCheckTimeMs,
        compactionIntervalMs: featureGates.CompactHashCheck ? compactHashCheckTimeMs : 0,
        repair: member.repairMonitor,
      },
      { server: member, get: this.#deps.peerClient.get, logger },
    );
    logger.info("starting local member", {
      "local-member-id": idToHex(opened.id),
      "cluster-id": idToHex(opened.clusterId),
      history: describeHistory(opened.history),
      "local-server-version": member.version,
      "initial-advertise-peer-urls": textsOf(this.#options.initialAdvertisePeerUrls),
      "advertise-client-urls": textsOf(this.#options.advertiseClientUrls),
    });
    this.#awaitReady(member);
    member.slice(stepsOf(warmUp())).catch((error) => logger.warn(`warming up failed: ${messageOf(error)}`));
  }

  /** etcd's tooling waits for this line. */
  #awaitReady(member: MemberServer): void {
    const { logger } = this.#deps;
    // A member that has served before may be ready without a quorum.
    const awaitsHistory = !member.raft.isPublished;
    this.#readyTimer = setInterval(() => {
      if (member.serving.isCatchingUp || !member.raft.isPublished || (awaitsHistory && member.history.isPending))
        return;
      clearInterval(this.#readyTimer);
      const { name, advertiseClientUrls } = this.#options;
      logger.info("published local member to cluster through raft", {
        "local-member-id": idToHex(member.memberId),
        "local-member-attributes": `{Name:${name} ClientURLs:[${textsOf(advertiseClientUrls).join(" ")}]}`,
        "cluster-id": idToHex(member.clusterId),
      });
      logger.info("ready to serve client requests");
      this.#ports.announce();
      this.#resolveReady();
    }, READY_POLL_MS);
  }

  #leadChanged(): void {
    const { raft: member } = this.member;
    this.#inspector?.reporter.leadChanged();
    if (member.lead !== 0n) this.#deps.onLeader();
    this.#deps.logger.info(
      member.lead === 0n
        ? `lost leader at term ${member.term}`
        : `elected leader ${idToHex(member.lead)} at term ${member.term}`,
    );
  }

  #endForRepair(request: RepairRequest, cause: unknown): void {
    const { logger, journal } = this.#deps;
    logger.error("stopping for a repair", request);
    try {
      journal.begin(request);
    } catch (error) {
      logger.warn("cannot record the repair yet", { error: messageOf(error) });
    }
    this.#end({ kind: "failed", error: new RepairNeeded(request, cause) }, { ...ABRUPT, transfersLeadership: true });
  }

  #end(end: ServerEnd, shutdown: ShutdownOptions = ABRUPT): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    this.#drain(shutdown)
      .then(() => this.#close())
      .then(
        () => this.#resolveEnded(end),
        (error: unknown) => this.#resolveEnded(end.kind === "failed" ? end : { kind: "failed", error }),
      );
  }

  /**
   * Refuses new calls at once and lets open ones finish. Streams end only after leadership is transferred, so that
   * their clients find a leader at the next member.
   */
  async #drain({ transfersLeadership, graceMs }: ShutdownOptions): Promise<void> {
    clearInterval(this.#readyTimer);
    this.#corruptionChecker?.stop();
    this.#member?.leadership.policy.stop();
    this.#member?.serving.stop();
    const closed = this.#ports.closeForClients(graceMs);
    // A member that fails during the transfer never reports its end.
    if (transfersLeadership) {
      const timeout = after(this.member.limits.requestTimeoutMs, undefined, { ref: false });
      await Promise.race([this.member.handOver(), timeout]);
    }
    this.#stopPolling?.();
    this.#stopPolicy?.();
    this.#services?.stop();
    await closed;
  }

  /** Releases the ports and the lock even if the storage fails to close, as when its directory is gone. */
  async #close(): Promise<void> {
    try {
      await this.#closeData();
    } finally {
      this.#ports.close();
      this.#deps.peerClient.close();
      await this.#passwords.close();
      await this.#tracing?.close();
      this.#undo();
      await this.#deps.lock.release();
    }
  }

  async #closeData(): Promise<void> {
    if (this.#member !== undefined) await this.#member.stop();
    else if (this.#opened !== undefined) {
      await this.#opened.state.backend.close();
      await this.#opened.storage.close();
    }
  }
}

function membersOf({ state }: OpenedMember, first: readonly ClusterMember[]): readonly ClusterMember[] {
  const { cluster } = state.machine.parts;
  return cluster.members.size > 0 ? cluster.list() : first;
}

/** Returns a function that runs one step, and returns true once the work is done. */
function stepsOf(work: Generator<void, unknown, void>): () => boolean {
  return () => work.next().done === true;
}

const MEGABYTE = 1024 * 1024;
const READY_POLL_MS = 20;
/** How often the remaining TTL of long leases is checkpointed, if the feature gate is on. */
const LEASE_CHECKPOINT_MS = 5 * 60_000;
