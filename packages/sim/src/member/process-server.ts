/**
 * A simulated process with the server's own services and policies. It serves the calls that the simulated network
 * carries, and records the ids of each call's proposals for the checkers.
 */
import {
  type CallSink,
  hashKv,
  LoadCounters,
  MethodRegistry,
  type PeerResponse,
  Services,
  StatusCode,
} from "@quorate/api";
import { fail } from "@quorate/base";
import type { CallHeaders } from "@quorate/client";
import { ControlledMember, type HandOverObserver, type PeerGet } from "@quorate/control";
import { peerHandlers, peerServerOf } from "@quorate/fronts";
import type { Caller } from "@quorate/host";
import type { PeerProgressReport } from "@quorate/raftkit";
import { newSha256, sha1 } from "@quorate/storage";
import type { PeerRequest } from "./peer-request.ts";
import type { Process } from "./process.ts";
import { type ControlDeps, controlOptionsOf, controlPortsOf } from "./process-control.ts";
import { startInitialCheck } from "./process-corruption.ts";
import { type DiskWorld, ProcessDisk } from "./process-disk.ts";
import { type LimitsWorld, ProcessLimits } from "./process-limits.ts";
import { authPorts } from "./sim-auth.ts";
import type { SimBackend } from "./sim-backend.ts";
import { isSimCaller, SimCall } from "./sim-call.ts";

export type ProcessServerDeps = ControlDeps & {
  readonly progressReportOn: (id: bigint) => PeerProgressReport;
  readonly checkHandOver: (server: ProcessServer) => HandOverObserver;
  readonly disk: DiskWorld;
  readonly limits: LimitsWorld;
};

export class ProcessServer extends ControlledMember<SimBackend, SimBackend> {
  /** Undefined unless the plan turns the full-disk policy on. */
  readonly disk: ProcessDisk | undefined;
  /** Undefined unless the plan has limits. */
  readonly limiter: ProcessLimits | undefined;
  /** It is stopping, and accepts no new connection. */
  isLeaving = false;
  readonly #process: Process;
  readonly #deps: ProcessServerDeps;
  readonly #peerGet: PeerGet;
  readonly #registry: MethodRegistry;
  readonly #services: Services;
  readonly #peerHandlers: ReturnType<typeof peerHandlers>;

  constructor(process: Process, deps: ProcessServerDeps) {
    const { settings, clock, host } = process;
    const auth = authPorts(clock, deps.random.fork("auth"), settings);
    const disk = new ProcessDisk(clock, deps, deps.disk);
    const observeHandOver = () => disk.counting(deps.checkHandOver(this));
    const ports = {
      observeHandOver,
      ...controlPortsOf(process, deps, () => this.clientMemory.held),
      disk: disk.port,
      signedTokens: auth.signedTokens,
    };
    super(host, controlOptionsOf(process, deps), { ...ports, services: () => this.#services });
    this.#process = process;
    this.#deps = deps;
    this.#peerGet = ports.get;
    this.disk = settings.guardsDisk === true ? disk : undefined;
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
    this.#peerHandlers = peerHandlers(this.#peerEndpoints());
  }

  start(): void {
    const { meter } = this.leadership;
    this.#process.observe({
      ticked: () => this.tick(),
      synced: (ms) => meter.synced(ms),
      committed: (ms) => meter.committed(ms),
    });
    if (this.#process.settings.corruptCheckMs !== undefined && !this.#deps.isEtcd(this.memberId))
      startInitialCheck(this, this.repairMonitor.mode === "all", this.#peerGet, this.#deps.corruption);
    this.startPolicies(this.#process.events());
  }

  /** The calls of a new connection to a member that is starting wait in its gate. */
  get refusesConnections(): boolean {
    return this.isLeaving || this.disk?.isSuspended === true || this.serving.state === "behind";
  }

  /**
   * Begins a call. Returns undefined for an unknown path.
   * @param proposals receives the ids of its proposals.
   */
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

  /** Stops without a hand-over: pending requests get an error. Pending log writes are lost when the process exits. */
  stop(): void {
    if (!this.isLeaving) this.leave(false, () => {});
    this.stopPolicies();
    this.stopHost(() => {});
  }

  protected override newProposalId(caller: Caller): bigint {
    const id = super.newProposalId(caller);
    if (isSimCaller(caller)) caller.proposals.push(id);
    return id;
  }

  exportImage(): never {
    return fail("the simulation saves no images for clients");
  }

  hashBackend(): never {
    return fail("the simulation compares rows, not hashes of files");
  }

  #peerEndpoints(): Parameters<typeof peerHandlers>[0] {
    return {
      ...peerServerOf(this, this.#services.keeper),
      storageVersion: () => undefined,
      serveRepair: (request) => (this.#deps.isEtcd(this.memberId) ? undefined : this.repairMonitor.serve(request)),
      progressReportOn: this.#deps.progressReportOn,
      hashKv: (revision, done) =>
        hashKv(
          this,
          revision,
          (own) => done(own.kind === "failed" ? own : { ...own, hashed: { ...own, revision: own.currentRevision } }),
          (error) => this.host.fail(error),
        ),
      downgradeEnabled: () => fail("nobody asks for downgrades over the peer port"),
    };
  }
}
