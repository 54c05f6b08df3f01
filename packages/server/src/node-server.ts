/**
 * Starts a server from its configuration, and shuts it down again. A start determines the member's identity, opens the
 * stored data, creates the member and its services, and finally opens the ports. This file only wires those parts
 * together.
 */

import { assert, idToHex, messageOf, type StartError } from "@quorate/base";
import { blankLogGateOf, type RepairRequest } from "@quorate/control";
import { textsOf } from "@quorate/flags";
import { Router, Turn } from "@quorate/grpc";
import { checkPortsFree } from "@quorate/http";
import { SimpleTokens } from "@quorate/machine";
import { isDamage } from "@quorate/member";
import type { DataDirLock } from "@quorate/storage";
import { RecentLogs, SlowLog } from "@quorate/telemetry";
import type { Denial } from "@quorate/tls";
import { NodePasswords } from "./auth/node-passwords.ts";
import type { Config } from "./config/config.ts";
import type { ProcessContext, ServerContext } from "./context.ts";
import { giveFilesNow } from "./data-dir/node-member-lock.ts";
import { ensureAutoCertificates, Listeners } from "./listeners/node-listeners.ts";
import type { NodeMemberDeps, NodeMemberOptions } from "./member/node-member-parts.ts";
import { NodeMember } from "./member/node-member-server.ts";
import { type OpenedServices, openServices } from "./member/node-open-services.ts";
import { clientUrls, lessorOptionsOf, peerTlsOf, servedOptions } from "./member/node-options.ts";
import { Metrics } from "./observe/metrics/metrics.ts";
import { backendObserver, logObserver } from "./observe/metrics/observers.ts";
import { Tracing } from "./observe/spans/node-tracing.ts";
import { PeerClient } from "./peers/node-peer-client.ts";
import { logFieldsOf, RepairNeeded } from "./repair/repair-needed.ts";
import type { RunningServer, ServerEnd } from "./running-server.ts";
import { announceStart } from "./start/node-announce.ts";
import { finishOwnJoin } from "./start/node-joining.ts";
import { lostDiskDeps, undoFirstStart } from "./start/node-lost-disk.ts";
import { type FirstStart, type OpenedData, openData } from "./start/node-open-data.ts";
import { type CheckedStart, checkOpened } from "./start/node-opened-checks.ts";
import { planStart, type StartPlan } from "./start/node-start-plan.ts";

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
export async function openServer(config: Config, process: ProcessContext): Promise<RunningServer> {
  const { dir, hooks } = process;
  const recentLines = config.log.level === "debug" ? new RecentLogs(process.logger, Date.now) : undefined;
  const { logger } = recentLines ?? process;
  const peerTls = peerTlsOf(config, logger);
  const peerClient = new PeerClient(peerTls, logger, {
    electionTimeoutMs: config.electionTimeoutMs,
    wrapDialer: hooks.wrapDialer,
    onReached: process.warnings.recovered,
  });
  let lock: DataDirLock | undefined;
  try {
    await checkPortsFree([...config.listenPeerUrls, ...clientUrls(config)]);
    const { onWaiting, backups } = hooks;
    const plan = await planStart(config, dir, { client: peerClient, logger, peerTls, onWaiting, backups });
    lock = plan.lock;
    onWaiting?.("opening the data directory");
    // Cancel any pending repair. A repair is still pending here only if the operator has chosen to use the data as it
    // is.
    await process.journal.cancel();
    await ensureAutoCertificates(config, logger);
    const effective = { ...config, forceNewCluster: plan.forced !== undefined };
    const server = new QuorateServer({ process, config: effective, logger, recentLines, peerClient, peerTls, lock });
    await server.open(plan);
    onWaiting?.("waiting for a majority of the members, or catching up with them");
    finishOwnJoin(config, dir, server, logger);
    return server;
  } catch (error) {
    peerClient.close();
    await lock?.release();
    throw error;
  }
}

/** The part of the context that exists when the start is planned. */
type Planned = Omit<ServerContext, "metrics" | "slow" | "tracing" | "router" | "passwords" | "listeners">;

class QuorateServer implements RunningServer {
  readonly #ready = Promise.withResolvers<void>();
  readonly ready: Promise<void> = this.#ready.promise;
  readonly #ended = Promise.withResolvers<ServerEnd>();
  readonly ended: Promise<ServerEnd> = this.#ended.promise;
  readonly #context: ServerContext;
  readonly #turn = new Turn();
  /** The simple auth tokens that were issued, or undefined if the member uses JWTs. */
  readonly #tokens: SimpleTokens | undefined;
  #member: NodeMember | undefined;
  #opened: OpenedData | undefined;
  #served: OpenedServices | undefined;
  #readyTimer: NodeJS.Timeout | undefined;
  #isStopping = false;
  /** Removes the files of a refused first start. It runs after everything is closed. */
  #undo: () => void = () => {};

  constructor(planned: Planned) {
    const { config, logger } = planned;
    const { warningApplyDurationMs: applyMs, warningUnaryRequestDurationMs: unaryMs } = config;
    const { token, bcryptCost, tokenTtlMs } = config.auth;
    this.#tokens = token.kind === "simple" ? new SimpleTokens(tokenTtlMs) : undefined;
    const onDenied = (denial: Denial): void => this.#served?.problems.denials.add(denial);
    const peerTls = planned.peerTls && { ...planned.peerTls, onDenied };
    const metrics = new Metrics({ isExtensive: config.metrics === "extensive" });
    const router = new Router();
    this.#context = {
      ...planned,
      metrics,
      router,
      slow: new SlowLog({ applyMs, unaryMs }, logger),
      passwords: new NodePasswords(bcryptCost),
      tracing: config.tracing && new Tracing(config.tracing, { logger, metrics }),
      listeners: new Listeners(config, { logger, peerTls, router, turn: this.#turn }),
    };
  }

  get member(): NodeMember {
    assert(this.#member !== undefined, "the server is open");
    return this.#member;
  }

  /** Opens everything, storage first and ports last. On failure it closes what it opened and throws. */
  async open(plan: StartPlan): Promise<void> {
    const { config, logger, listeners, process } = this.#context;
    try {
      const opened = await this.#openData(plan.first);
      this.#opened = opened;
      const member = this.#createMember(opened, await checkOpened(opened, plan, this.#context));
      this.#member = member;
      this.#served = openServices(member, this.#context);
      const { services, health, traces, inspector } = this.#served;
      const { enableGrpcGateway, enablePprof: hasProfiles } = config;
      const methods = enableGrpcGateway ? services.served : undefined;
      const isAuthEnabled = (): boolean => member.machine.parts.auth.isEnabled;
      await plan.forced?.release();
      const { clientMemory, peerPort } = member;
      await listeners.listen(peerPort, health, { methods, hasProfiles, traces, isAuthEnabled, clientMemory });
      // This may remove etcd's backend file, so it comes late: a start that fails earlier leaves that file as it was.
      await member.etcdCopy.start();
      await process.beforeServing(plan.forced && member.raft.logBounds.last);
      await process.uncleanStops.recordStart(plan.hadLog !== true, logger);
      giveFilesNow();
      member.start(inspector.recorder);
      this.#readyTimer = announceStart(member, config, logger, () => {
        listeners.announce();
        process.warnings.started();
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
    this.#context.listeners.destroy();
    this.#context.peerClient.close();
    this.member.kill();
    this.abandon();
  }

  async #openData(first: FirstStart | undefined): Promise<OpenedData> {
    const { config: options, logger, metrics, slow, process } = this.#context;
    const peerUrls = options.hasGivenPeerUrls ? textsOf(options.initialAdvertisePeerUrls) : undefined;
    return openData({
      ...this.#backendOptions(),
      dir: process.dir,
      first,
      force: options.forceNewCluster ? { peerUrls, keepsRevisions: options.forceNewClusterKeepRevisions } : undefined,
      keepSegments: options.maxWals,
      keepSnapshots: options.maxSnapshots,
      defragThresholdBytes: options.bootstrapDefragThresholdMegabytes * MEGABYTE,
      logObserver: logObserver(metrics, slow, () => this.#member?.leadership.meter),
      logger,
    });
  }

  #backendOptions(): NodeMemberOptions["backend"] {
    const { config, metrics, process } = this.#context;
    return {
      quotaBytes: config.quotaBackendBytes,
      isDisposable: process.hooks.isDisposable,
      maxLearners: config.maxLearners,
      lessor: { ...lessorOptionsOf(config), counts: metrics.lease },
      storeCounts: metrics.mvcc,
      tokens: this.#tokens,
      observer: backendObserver(metrics, () => this.#member?.leadership.meter),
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
    if (error.code === "Forgetful") this.#undo = () => undoFirstStart(this.#context.process.dir);
    this.#end({ kind: "failed", error });
  }

  #createMember(opened: OpenedData, { version, members, peers }: CheckedStart): NodeMember {
    const { config, logger, peerClient, peerTls, metrics, slow, tracing, listeners } = this.#context;
    const { dir, warnings, journal } = this.#context.process;
    const backend = this.#backendOptions();
    const served = { ...servedOptions(config, opened.id, version, logger), peerTls, dir, backend };
    const clusterVersion = (): string | undefined => this.member.machine.parts.cluster.version;
    const deps: NodeMemberDeps = {
      ...{ logger, peerClient, metrics, slow, tracer: tracing?.tracer, knownMembers: members },
      gate: blankLogGateOf(lostDiskDeps(peers), opened.start.log, clusterVersion, (error) => this.#refused(error)),
      services: () => this.#served!.services,
      onOtherHistory: (error) => this.#refused(error),
      // Write the buffered responses to their sockets now, instead of in a later turn of the event loop.
      afterStep: () => this.#turn.flush(),
      onLeadChanged: () => this.#leadChanged(),
      suspendClients: (done) => void listeners.suspend("disk", DRAIN_MS).then(done),
      resumeClients: () => listeners.resume("disk"),
      onServingChanged: (state) => {
        if (state === "serving") warnings.recovered();
        if (state === "behind") void listeners.suspend("behind", served.limits.requestTimeoutMs);
        else listeners.resume("behind");
      },
      repairs: () => journal.status,
      onRepair: (request, error) => this.#endForRepair(request, error),
      onPeerSettled: warnings.recovered,
      onRemoved: () => this.#end({ kind: "removed" }),
      onFatal: (error) => this.#end({ kind: "failed", error }),
    };
    return new NodeMember(served, opened, deps);
  }

  #leadChanged(): void {
    const { raft: member } = this.member;
    this.#served?.inspector.reporter.leadChanged();
    if (member.lead !== 0n) this.#context.process.onLeader();
    this.#context.logger.info(
      member.lead === 0n
        ? `lost leader at term ${member.term}`
        : `elected leader ${idToHex(member.lead)} at term ${member.term}`,
    );
  }

  #endForRepair(request: RepairRequest, cause: unknown): void {
    const { logger, process } = this.#context;
    logger.error("stopping for a repair", logFieldsOf(request));
    process.journal.begin(request).catch((error: unknown) => {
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
    const closed = this.#context.listeners.closeForClients(graceMs);
    if (this.#served !== undefined) await new Promise<void>((done) => this.member.leave(transfersLeadership, done));
    this.#served?.stopPolicy?.();
    await closed;
  }

  /** Releases the ports and the lock even if the storage fails to close, as when its directory is gone. */
  async #close(): Promise<void> {
    const { listeners, peerClient, passwords, tracing, process, lock } = this.#context;
    try {
      await this.#closeData();
    } finally {
      listeners.close();
      peerClient.close();
      await passwords.close();
      await tracing?.close();
      await process.journal.settled();
      this.#undo();
      await lock.release();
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
