/**
 * A simulated process with the server's own services and policies. It serves the calls that the simulated network
 * carries, and records the ids of each call's proposals for the checkers.
 */
import {
  type CallSink,
  type EtcdServer,
  hashKv,
  LoadCounters,
  MethodRegistry,
  type PeerResponse,
  promoteMember,
  type ServiceLimits,
  Services,
  type ServingState,
  StatusCode,
} from "@quorate/api";
import { fail, type Prng, silentLogger, type Timers } from "@quorate/base";
import type { CallHeaders } from "@quorate/client";
import {
  type Controller,
  clusterPortOf,
  digestReportOf,
  type HistoryKeeper,
  type LeaderPolicy,
  type NoSpaceDisarmer,
  type PeerGet,
  type PeerProgressReport,
  type RepairMonitor,
  ServingPolicy,
  STATUS_PATH,
  servingPortsOf,
} from "@quorate/control";
import { leaseHandlersOf, peerHandlers } from "@quorate/fronts";
import { type Caller, ServedMember } from "@quorate/host";
import { REPLICA_FORMAT } from "@quorate/machine";
import { type MemberStart, requestTimeoutMs } from "@quorate/member";
import { LOW_DISK_BYTES, newSha256, sha1 } from "@quorate/storage";
import { getRequest, type PeerClient, type PeerRequest, peerGetOf } from "./peer-request.ts";
import type { Process } from "./process.ts";
import { type ControlWorld, controllerOf } from "./process-control.ts";
import { type CorruptionWorld, repairMonitorOf, startCorruptionChecks } from "./process-corruption.ts";
import { type DiskWorld, ProcessDisk } from "./process-disk.ts";
import { type HistoryWorld, historyKeeperOf } from "./process-history.ts";
import { type LeadershipWorld, leaderPolicyOf } from "./process-leadership.ts";
import { type LimitsWorld, ProcessLimits } from "./process-limits.ts";
import { disarmerOf } from "./process-nospace.ts";
import { type AuthPorts, authPorts } from "./sim-auth.ts";
import type { SimBackend } from "./sim-backend.ts";
import { isSimCaller, SimCall } from "./sim-call.ts";

export type ProcessServerDeps = PeerClient & {
  readonly clusterId: bigint;
  readonly version: string;
  readonly random: Prng;
  /** The simulated wall clock. */
  readonly unixSeconds: () => number;
  readonly control: ControlWorld;
  readonly progressReportOn: (id: bigint) => PeerProgressReport;
  readonly corruption: CorruptionWorld;
  readonly disk: DiskWorld;
  readonly history: HistoryWorld;
  readonly leadership: LeadershipWorld;
  readonly limits: LimitsWorld;
  readonly onServingChanged: (state: ServingState) => void;
  readonly log: MemberStart["log"];
};

const MAX_REQUEST_BYTES = 1_572_864;

export class ProcessServer extends ServedMember<SimBackend, SimBackend> implements EtcdServer {
  readonly clusterId: bigint;
  readonly version: string;
  readonly limits: ServiceLimits;
  readonly timers: Timers;
  readonly signedTokens: AuthPorts["signedTokens"];
  /** Undefined unless the plan turns the full-disk policy on. */
  readonly disk: ProcessDisk | undefined;
  /** Undefined for an etcd. */
  readonly repairMonitor: RepairMonitor | undefined;
  /** Undefined for an etcd, and unless the plan turns it on. */
  readonly history: HistoryKeeper | undefined;
  /** Undefined for an etcd. */
  readonly leadership: LeaderPolicy | undefined;
  /** Undefined unless the plan has limits. */
  readonly limiter: ProcessLimits | undefined;
  readonly serving: ServingPolicy;
  readonly #process: Process;
  readonly #deps: ProcessServerDeps;
  readonly #peerGet: PeerGet;
  readonly #registry: MethodRegistry;
  readonly #services: Services;
  readonly #controller: Controller;
  #checker: { stop(): void } | undefined;
  readonly #noSpace: NoSpaceDisarmer;
  readonly #peerHandlers: ReturnType<typeof peerHandlers>;

  constructor(process: Process, deps: ProcessServerDeps) {
    super(process.host);
    const { settings } = process;
    const { sliceUnits } = settings;
    this.#process = process;
    this.#deps = deps;
    this.clusterId = deps.clusterId;
    this.version = deps.version;
    this.timers = this.#timersOf(process);
    this.limits = {
      maxRequestBytes: MAX_REQUEST_BYTES,
      maxTxnOps: 128,
      quotaBytes: settings.quotaBytes ?? Number.POSITIVE_INFINITY,
      watchProgressNotifyMs: 10 * settings.tickMs,
      strictReconfigCheck: true,
      requestTimeoutMs: requestTimeoutMs(settings),
      electionTimeoutMs: settings.electionTicks * settings.tickMs,
      // Small queues fill now and then, which the ones of a server hardly ever do.
      watchStream: { maxQueuedEvents: deps.random.pick([1, 4, 64, 8_192]) },
      ...(sliceUnits === undefined ? {} : { readPace: { turnUnits: 2 * sliceUnits, sliceUnits } }),
    };
    const auth = authPorts(process.clock, deps.random.fork("auth"), settings);
    this.signedTokens = auth.signedTokens;
    const load = new LoadCounters(this);
    this.limiter = settings.limits && new ProcessLimits(this, settings.limits, deps.limits);
    this.#registry = new MethodRegistry(this, undefined, { load, limiter: this.limiter });
    this.#services = new Services(this.#registry, this, {
      load,
      sha1,
      newSha256,
      isServingWhileDefragmenting: true,
      ...auth,
      unixSeconds: deps.unixSeconds,
      random: () => deps.random.below(1_000) / 1_000,
    });
    const cluster = clusterPortOf(this, (id, done) => this.requestStatus(id, done));
    this.#controller = controllerOf(process, cluster, deps.control, deps.random.fork("control"), {
      needsSpace: () => this.#noSpace.needsSpace,
      spareDiskBytes: () => (this.disk?.guard.monitor.freeBytes ?? Infinity) - LOW_DISK_BYTES,
    });
    this.disk = settings.guardsDisk === true ? new ProcessDisk(this, settings.tickMs, deps, deps.disk) : undefined;
    const isEtcd = deps.isEtcd(this.memberId);
    this.history = settings.keepsHistory === true && !isEtcd ? historyKeeperOf(this, deps) : undefined;
    this.#peerGet = peerGetOf(this.clusterId, () => this.machine.parts.cluster.list(), deps);
    this.repairMonitor = isEtcd
      ? undefined
      : repairMonitorOf(this, settings.autoRepair === true, this.history, this.#peerGet, deps.corruption);
    this.#noSpace = disarmerOf(this, deps);
    this.serving = this.#newServingPolicy();
    const canLead = (): boolean =>
      this.serving.isOpen &&
      (this.disk?.guard.monitor.level ?? "enough") === "enough" &&
      this.repairMonitor?.hasBegun !== true;
    this.leadership = isEtcd ? undefined : leaderPolicyOf(this, process, deps.leadership, canLead);
    this.#peerHandlers = peerHandlers(this.#peerEndpoints());
    process.clock.every(this.limits.electionTimeoutMs, () => this.#services.pollLeader());
  }

  #newServingPolicy(): ServingPolicy {
    const { history, onServingChanged } = this.#deps;
    const onChange = (state: ServingState): void => {
      this.#services.servingChanged();
      onServingChanged(state);
    };
    return new ServingPolicy(
      { ...this.#process.settings, history: history.stored() },
      {
        ...servingPortsOf(this),
        requestStatus: (id, done) => this.requestStatus(id, done),
        onChange,
        logger: silentLogger,
      },
    );
  }

  start(): void {
    const guard = this.disk?.guard;
    const afterStep = (): void => {
      this.afterStep();
      this.history?.afterStep();
      this.serving.afterStep();
      this.#noSpace.afterStep();
      this.#services.afterStep();
    };
    const askVersions = guard && (() => guard.poll((versions) => this.host.push({ kind: "versions", versions })));
    this.#process.start(
      afterStep,
      (error, isFatal) => this.repairMonitor?.damaged(error, isFatal) === true,
      askVersions,
    );
    guard?.start();
    this.timers.every(this.#process.settings.tickMs, () => this.serving.tick());
    this.history?.start();
    if (this.#process.settings.quotaBytes !== undefined) this.#noSpace.start();
    const { corruptCheckMs } = this.#process.settings;
    if (corruptCheckMs !== undefined && this.repairMonitor !== undefined)
      this.#checker = startCorruptionChecks(
        this,
        corruptCheckMs,
        this.repairMonitor,
        this.#peerGet,
        this.#deps.corruption,
      );
    if (this.#process.settings.memoryBytes !== undefined) this.#controller.start();
  }

  get isAway(): boolean {
    return this.disk?.guard.isAway === true;
  }

  /** The calls of a new connection to a member that is starting wait in its gate. */
  get refusesConnections(): boolean {
    return this.disk?.isSuspended === true || this.serving.state === "behind";
  }

  get isDiskLow(): boolean {
    return this.disk?.guard.refusesGrowth === true;
  }

  get isMemoryLow(): boolean {
    return this.#controller.isMemoryLow;
  }

  /** Begins a call. Returns undefined for an unknown path. @param proposals receives the ids of its proposals. */
  open(path: string, sink: CallSink, proposals: bigint[], headers: CallHeaders): SimCall | undefined {
    const method = this.#registry.find(path);
    if (method === undefined) {
      sink.end(StatusCode.Unimplemented, `unknown method ${path}`);
      return undefined;
    }
    const call = new SimCall(method, sink, proposals, headers);
    call.open();
    return call;
  }

  /** Serves a request to the peer port. */
  servePeer({ method, path, body }: PeerRequest, respond: (response: PeerResponse) => void): void {
    const request = {
      method: method ?? "POST",
      target: path,
      path,
      query: new URLSearchParams(),
      header: () => undefined,
      host: "",
      isSecure: false,
      body,
    };
    this.#peerHandlers(request, ({ status, body: reply }) => {
      respond({ status, body: typeof reply === "string" ? new TextEncoder().encode(reply) : reply });
    });
  }

  beginStop(): void {
    this.#checker?.stop();
    this.leadership?.stop();
    this.serving.stop();
  }

  /** Stops gracefully: pending requests get an error. Pending log writes are lost when the process exits. */
  stop(): void {
    this.#controller.stop();
    this.beginStop();
    this.repairMonitor?.stop();
    this.disk?.guard.stop();
    this.history?.stop();
    this.#noSpace.stop();
    this.endWaits();
    this.#services.stop();
    this.host.stop(() => undefined);
  }

  get backendSize(): { readonly sizeBytes: number; readonly sizeInUseBytes: number } {
    const { fileBytes, liveBytes } = this.host.backend;
    return { sizeBytes: fileBytes, sizeInUseBytes: liveBytes };
  }

  protected override newProposalId(caller: Caller): bigint {
    const id = super.newProposalId(caller);
    if (isSimCaller(caller)) caller.proposals.push(id);
    return id;
  }

  askLeader(request: PeerRequest, done: (response: PeerResponse | undefined) => void): void {
    this.#deps.requestPeer(this.raft.lead, request, done);
  }

  requestStatus(id: bigint, done: (response: PeerResponse | undefined) => void): void {
    if (this.activeSince(id) === undefined) done(undefined);
    else this.#deps.requestPeer(id, getRequest(STATUS_PATH), done);
  }

  defragment(): never {
    return fail("the simulation defragments by its faults");
  }

  exportImage(): never {
    return fail("the simulation saves no images for clients");
  }

  hashBackend(): never {
    return fail("the simulation compares rows, not hashes of files");
  }

  #timersOf({ clock, settings }: Process): Timers {
    return {
      after: (ms, wake) => clock.after(ms, wake),
      every: (ms, wake) => clock.every(ms, wake),
      // Short slices take time too, so that other events can interleave.
      nextTurn: (wake) => clock.after(settings.sliceUnits === undefined ? 0 : 1, wake),
    };
  }

  #peerEndpoints(): Parameters<typeof peerHandlers>[0] {
    const { history, leadership } = this;
    return {
      clusterId: this.clusterId,
      serverVersion: this.version,
      clusterVersion: () => this.machine.parts.cluster.version,
      storageVersion: () => undefined,
      members: () => this.machine.parts.cluster.list(),
      serveRepair: (request) => this.repairMonitor?.serve(request),
      ...(history && { serveHistory: (request, respond) => history.serve(request, respond) }),
      memberStatus: () => ({
        ...this.#controller.status,
        serving: this.serving.report,
        ...(!this.#deps.isEtcd(this.memberId) && { replicaFormat: REPLICA_FORMAT }),
        ...(leadership && { leadership: leadership.report() }),
      }),
      promote: (id, _token, done) =>
        promoteMember(this, id, (code) => done(code === undefined ? { kind: "promoted" } : { kind: "failed", code })),
      digestReport: () => digestReportOf(this),
      spaceReport: () => this.#noSpace.report,
      progressReportOn: this.#deps.progressReportOn,
      hashKv: (revision, done) =>
        hashKv(
          this,
          revision,
          (own) => done(own.kind === "failed" ? own : { ...own, hashed: { ...own, revision: own.currentRevision } }),
          (error) => this.host.fail(error),
        ),
      shortDisk: () => this.disk?.guard.monitor.shortDir,
      ...leaseHandlersOf(this.#services.keeper),
      downgradeEnabled: () => fail("nobody asks for downgrades over the peer port"),
    };
  }
}
