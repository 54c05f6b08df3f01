/**
 * Starts a server from its configuration, and shuts it down again. A start determines the member's identity, opens the
 * stored data, creates the member and its services, and finally opens the ports. This file only wires those parts
 * together.
 */

import type { AuditLog } from "@quorate/api";
import { assert, idToHex, messageOf, type StartError } from "@quorate/base";
import { blankLogGateOf, type RepairRequest } from "@quorate/control";
import { textsOf } from "@quorate/flags";
import { Router, Turn } from "@quorate/grpc";
import { checkPortsFree } from "@quorate/http";
import { SimpleTokens } from "@quorate/machine";
import { isDamage } from "@quorate/member";
import type { DataDir, DataDirLock } from "@quorate/storage";
import { Metrics } from "./observe/metrics/metrics.ts";
import { RecentLogs, type RecentWarnings, SlowLog, type StructuredLogger } from "@quorate/telemetry";
import type { Denial } from "@quorate/tls";
import { NodePasswords } from "./auth/node-passwords.ts";
import type { Config } from "./config/config.ts";
import { giveFilesNow } from "./data-dir/node-member-lock.ts";
import type { RepairJournal } from "./data-dir/node-repair-journal.ts";
import type { UncleanStops } from "./data-dir/node-unclean-stops.ts";
import { ensureAutoCertificates, Ports } from "./listeners/node-listeners.ts";
import type { MemberServerDeps, MemberServerOptions } from "./member/node-member-parts.ts";
import { MemberServer } from "./member/node-member-server.ts";
import { type OpenedServices, openServices } from "./member/node-open-services.ts";
import { clientUrls, dataDirOf, lessorOptionsOf, peerTlsOf, servedOptions } from "./member/node-options.ts";
import { backendObserver, logObserver } from "./observe/metrics/observers.ts";
import { PeerClient } from "./peers/node-peer-client.ts";
import { RepairNeeded } from "./repair/repair-needed.ts";
import type { RunningServer, ServerDeps, ServerEnd } from "./running-server.ts";
import { announceStart } from "./start/node-announce.ts";
import { finishOwnJoin } from "./start/node-joining.ts";
import { lostDiskDeps, undoFirstStart } from "./start/node-lost-disk.ts";
import { type FirstStart, type OpenedMember, openMember } from "./start/node-open-data.ts";
import { type CheckedStart, checkOpened } from "./start/node-opened-checks.ts";
import { planStart, type StartPlan } from "./start/node-start-plan.ts";
import { TracedMember, Tracing } from "./observe/spans/node-tracing.ts";

/** `graceMs` is how long open calls may take to finish. */
type ShutdownOptions = { readonly transfersLeadership: boolean; readonly graceMs: number };

/**
 * The grace period for open calls after a failure, or when other members can serve them. A graceful stop waits for the
 * request timeout instead.
 */
const DRAIN_MS = 2_000;
const ABRUPT: ShutdownOptions = { transfersLeadership: false, graceMs: DRAIN_MS };
const MEGABYTE = 1024 * 1024;

/**
 * Resolves once the ports are listening.
 * @throws StartError or StorageError, with nothing left running.
 */
export async function openServer(
  options: Config,
  deps: ServerDeps & Pick<OpenDeps, "journal" | "warnings" | "uncleanStops" | "audit" | "onLeader" | "beforeServing">,
): Promise<RunningServer> {
  const recentLines = options.log.level === "debug" ? new RecentLogs(deps.logger, Date.now) : undefined;
  const { logger } = recentLines ?? deps;
  const peerTls = peerTlsOf(options, logger);
  const { electionTimeoutMs } = options;
  const peerClient = new PeerClient(peerTls, logger, {
    electionTimeoutMs,
    wrapDialer: deps.wrapDialer,
    onReached: deps.warnings.recovered,
  });
  const dir = dataDirOf(options);
  let lock: DataDirLock | undefined;
  try {
    await checkPortsFree([...options.listenPeerUrls, ...clientUrls(options)]);
    const plan = await planStart(options, dir, { ...deps, client: peerClient, logger, peerTls });
    lock = plan.lock;
    deps.onWaiting?.("opening the data directory");
    // Cancel any pending repair. A repair is still pending here only if the operator has chosen to use the data as it
    // is.
    await deps.journal.cancel();
    await ensureAutoCertificates(options, logger);
    const effective = { ...options, forceNewCluster: plan.forced !== undefined };
    const server = new QuorateServer(effective, { ...deps, dir, logger, recentLines, peerClient, lock, peerTls });
    await server.open(plan);
    deps.onWaiting?.("waiting for a majority of the members, or catching up with them");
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
  /** The recent log lines that /debug/events shows. They are kept only at log level debug. */
  readonly recentLines: RecentLogs | undefined;
  readonly warnings: RecentWarnings;
  readonly uncleanStops: UncleanStops;
  readonly peerClient: PeerClient;
  readonly lock: DataDirLock;
  readonly peerTls: ReturnType<typeof peerTlsOf>;
  readonly claimed?: ServerDeps["claimed"];
  readonly isDisposable?: ServerDeps["isDisposable"];
  readonly acceptsOtherPeerUrls?: ServerDeps["acceptsOtherPeerUrls"];
  readonly journal: RepairJournal;
  readonly audit?: AuditLog | undefined;
  readonly onLeader: () => void;
  /** Called when everything is open. `forcedIndex` is the log's last index if this start has forced a new cluster. */
  readonly beforeServing: (forcedIndex: number | undefined) => Promise<void>;
};

class QuorateServer implements RunningServer {
  readonly #ready = Promise.withResolvers<void>();
  readonly ready: Promise<void> = this.#ready.promise;
  readonly #ended = Promise.withResolvers<ServerEnd>();
  readonly ended: Promise<ServerEnd> = this.#ended.promise;
  readonly #options: Config;
  readonly #deps: OpenDeps;
  readonly #metrics: Metrics;
  readonly #slow: SlowLog;
  readonly #turn = new Turn();
  readonly #router = new Router();
  readonly #passwords: NodePasswords;
  /** The simple auth tokens that were issued, or undefined if the member uses JWTs. */
  readonly #tokens: SimpleTokens | undefined;
  readonly #tracing: Tracing | undefined;
  readonly #ports: Ports;
  #member: MemberServer | undefined;
  #opened: OpenedMember | undefined;
  #served: OpenedServices | undefined;
  #readyTimer: NodeJS.Timeout | undefined;
  #isStopping = false;
  /** Removes the files of a refused first start. It runs after everything is closed. */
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
    const { logger } = deps;
    const onDenied = (denial: Denial): void => this.#served?.problems.denials.add(denial);
    const peerTls = deps.peerTls && { ...deps.peerTls, onDenied };
    if (options.tracing !== undefined) this.#tracing = new Tracing(options.tracing, { logger, metrics: this.#metrics });
    this.#ports = new Ports(options, { logger, peerTls, router: this.#router, turn: this.#turn });
  }

  get member(): MemberServer {
    assert(this.#member !== undefined, "the server is open");
    return this.#member;
  }

  /** Opens everything, storage first and ports last. On failure it closes what it opened and throws. */
  async open(plan: StartPlan): Promise<void> {
    try {
      const opened = await this.#openMember(plan.first);
      this.#opened = opened;
      const member = this.#createMember(opened, await checkOpened(this.#options, opened, plan, this.#deps));
      this.#member = member;
      const { services, health, traces, inspector } = this.#openServices(member);
      const { enableGrpcGateway, enablePprof: hasProfiles } = this.#options;
      const methods = enableGrpcGateway ? services.served : undefined;
      const isAuthEnabled = (): boolean => member.machine.parts.auth.isEnabled;
      await plan.forced?.release();
      const { clientMemory, peerPort } = member;
      await this.#ports.listen(peerPort, health, { methods, hasProfiles, traces, isAuthEnabled, clientMemory });
      // This may remove etcd's backend file, so it comes late: a start that fails earlier leaves that file as it was.
      await member.etcdCopy.start();
      await this.#deps.beforeServing(plan.forced && member.raft.logBounds.last);
      await this.#deps.uncleanStops.recordStart(plan.hadLog !== true, this.#deps.logger);
      giveFilesNow();
      member.start(inspector.recorder);
      this.#readyTimer = announceStart(member, this.#options, this.#deps.logger, () => {
        this.#ports.announce();
        this.#deps.warnings.started();
        this.#ready.resolve();
      });
    } catch (error) {
      await this.#drain(ABRUPT);
      await this.#close();
      throw error;
    }
  }

  stop(): void {
    this.#end({ kind: "stopped" }, { transfersLeadership: true, graceMs: this.member.limits.requestTimeoutMs });
  }

  abandon(): void {
    this.#end({ kind: "stopped" }, { transfersLeadership: false, graceMs: 0 });
  }

  kill(): void {
    // Destroy the connections first, so that clients and peers get no notice, as in a crash.
    this.#ports.destroy();
    this.#deps.peerClient.close();
    this.member.kill();
    this.abandon();
  }

  async #openMember(first: FirstStart | undefined): Promise<OpenedMember> {
    const { dir, logger } = this.#deps;
    const options = this.#options;
    const peerUrls = options.hasGivenPeerUrls ? textsOf(options.initialAdvertisePeerUrls) : undefined;
    return openMember({
      ...this.#backendOptions(),
      dir,
      first,
      force: options.forceNewCluster ? { peerUrls, keepsRevisions: options.forceNewClusterKeepRevisions } : undefined,
      keepSegments: options.maxWals,
      keepSnapshots: options.maxSnapshots,
      defragThresholdBytes: options.bootstrapDefragThresholdMegabytes * MEGABYTE,
      logObserver: logObserver(this.#metrics, this.#slow, () => this.#member?.leadership.meter),
      logger,
    });
  }

  #backendOptions(): MemberServerOptions["backend"] {
    return {
      quotaBytes: this.#options.quotaBackendBytes,
      isDisposable: this.#deps.isDisposable,
      maxLearners: this.#options.maxLearners,
      lessor: { ...lessorOptionsOf(this.#options), counts: this.#metrics.lease },
      storeCounts: this.#metrics.mvcc,
      tokens: this.#tokens,
      observer: backendObserver(this.#metrics, () => this.#member?.leadership.meter),
      onCommitted: () => this.#member?.committed(),
      onFailure: (error) =>
        isDamage(error) && this.#member ? this.#member.fail(error) : this.#end({ kind: "failed", error }),
    };
  }

  /**
   * Stops the server because of what its peers report. `Forgetful` means that the member started empty although it has
   * run before. The files that this start created are then removed, so that the next start is refused too.
   */
  #refused(error: StartError): void {
    if (error.code === "Forgetful") this.#undo = () => undoFirstStart(this.#deps.dir);
    this.#end({ kind: "failed", error });
  }

  #createMember(opened: OpenedMember, { version, members, peers }: CheckedStart): MemberServer {
    const { logger, peerClient, dir, peerTls } = this.#deps;
    const backend = this.#backendOptions();
    const served = { ...servedOptions(this.#options, opened.id, version, logger), peerTls, dir, backend };
    const clusterVersion = (): string | undefined => this.member.machine.parts.cluster.version;
    const deps: MemberServerDeps = {
      ...{ logger, peerClient, metrics: this.#metrics, slow: this.#slow, knownMembers: members },
      gate: blankLogGateOf(lostDiskDeps(peers), opened.start.log, clusterVersion, (error) => this.#refused(error)),
      services: () => this.#served!.services,
      onOtherHistory: (error) => this.#refused(error),
      // Write the buffered responses to their sockets now, instead of in a later turn of the event loop.
      afterStep: () => this.#turn.flush(),
      onLeadChanged: () => this.#leadChanged(),
      suspendClients: (done) => void this.#ports.suspend("disk", DRAIN_MS).then(done),
      resumeClients: () => this.#ports.resume("disk"),
      onServingChanged: (state) => {
        if (state === "serving") this.#deps.warnings.recovered();
        if (state === "behind") void this.#ports.suspend("behind", served.limits.requestTimeoutMs);
        else this.#ports.resume("behind");
      },
      repairs: () => this.#deps.journal.status,
      onRepair: (request, error) => this.#endForRepair(request, error),
      onPeerSettled: this.#deps.warnings.recovered,
      onRemoved: () => this.#end({ kind: "removed" }),
      onFatal: (error) => this.#end({ kind: "failed", error }),
    };
    return this.#tracing === undefined
      ? new MemberServer(served, opened, deps)
      : new TracedMember(served, opened, deps, this.#tracing.tracer);
  }

  #openServices(member: MemberServer): OpenedServices {
    const own = { router: this.#router, metrics: this.#metrics, slow: this.#slow, passwords: this.#passwords };
    const deps = { ...this.#deps, ...own, tracer: this.#tracing?.tracer, clientCredentials: this.#ports.credentials };
    const tlsFiles = { client: this.#ports.tlsFiles, peer: this.#deps.peerTls?.files };
    const isTracingFailing = (): boolean => this.#tracing?.isFailing === true;
    this.#served = openServices(member, this.#options, { ...deps, tlsFiles, isTracingFailing });
    return this.#served;
  }

  #leadChanged(): void {
    const { raft: member } = this.member;
    this.#served?.inspector.reporter.leadChanged();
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
    journal.begin(request).catch((error: unknown) => {
      logger.warn("cannot record the repair yet", { error: messageOf(error) });
    });
    this.#end({ kind: "failed", error: new RepairNeeded(request, cause) }, { ...ABRUPT, transfersLeadership: true });
  }

  #end(end: ServerEnd, shutdown: ShutdownOptions = ABRUPT): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    this.#drain(shutdown)
      .then(() => this.#close())
      .then(
        () => this.#ended.resolve(end),
        (error: unknown) => this.#ended.resolve(end.kind === "failed" ? end : { kind: "failed", error }),
      );
  }

  /** Refuses new calls at once, and lets open ones finish. */
  async #drain({ transfersLeadership, graceMs }: ShutdownOptions): Promise<void> {
    clearInterval(this.#readyTimer);
    const closed = this.#ports.closeForClients(graceMs);
    if (this.#served !== undefined) await new Promise<void>((done) => this.member.leave(transfersLeadership, done));
    this.#served?.stopPolicy?.();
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
      await this.#deps.journal.settled();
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
