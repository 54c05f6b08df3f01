/** Registers all services of a member, and drives them. This is the one list of what is served. */
import type { Sha1 } from "@quorate/machine";
import { type AuthDeps, AuthService } from "./auth/auth-service.ts";
import { ClusterService } from "./cluster/cluster-service.ts";
import { DashboardService } from "./dashboard/dashboard-service.ts";
import type { Inspector } from "./dashboard/inspector.ts";
import { ElectionService } from "./election/election-service.ts";
import type { Confirmed, EtcdServer } from "./etcd-server.ts";
import type { MethodName, MethodRegistry } from "./gates/method-registry.ts";
import { HealthService } from "./health/health-service.ts";
import { KvService } from "./kv/kv-service.ts";
import { LeaseKeeper } from "./lease/keeper.ts";
import { LeaseService } from "./lease/lease-service.ts";
import { type LoadDeps, LoadService } from "./load/load-service.ts";
import { LockQueue } from "./lock/lock-queue.ts";
import { LockService } from "./lock/lock-service.ts";
import { MaintenanceService } from "./maintenance/maintenance-service.ts";
import type { Digest } from "./maintenance/snapshot.ts";
import { registerReflection } from "./reflection-service.ts";
import { registerWarnings, type WarningsDeps } from "./warnings-service.ts";
import { WatchPump } from "./watch/pump.ts";
import { type WatchDeps, WatchService } from "./watch/watch-service.ts";

export type ServicesDeps = AuthDeps &
  WarningsDeps &
  WatchDeps &
  LoadDeps & {
    /** Undefined if the dashboard is turned off. */
    readonly inspector?: Inspector | undefined;
    readonly sha1: Sha1;
    readonly onPromotion?: Confirmed;
    readonly newSha256: () => Digest;
    /** If false, grpc.health reports NOT_SERVING during a defragmentation (etcd: StopGRPCServiceOnDefrag). */
    readonly isServingWhileDefragmenting: boolean;
    /** Called when a defragmentation changes the status that grpc.health reports. */
    readonly onHealthChanged?: (isServing: boolean) => void;
    /** Seconds since 1970. */
    readonly unixSeconds: () => number;
  };

export class Services {
  readonly keeper: LeaseKeeper;
  readonly health: HealthService;
  readonly pump: WatchPump;
  readonly #registry: MethodRegistry;

  constructor(registry: MethodRegistry, server: EtcdServer, deps: ServicesDeps) {
    this.#registry = registry;
    this.health = new HealthService(deps.onHealthChanged);
    this.keeper = new LeaseKeeper(server);
    this.pump = new WatchPump(server);
    new KvService(server, server.limits.readPace).register(registry);
    new WatchService(server, this.pump, deps).register(registry);
    new LeaseService(server, this.keeper).register(registry);
    new ClusterService(server, deps).register(registry);
    new MaintenanceService(server, {
      newSha256: deps.newSha256,
      health: deps.isServingWhileDefragmenting ? undefined : this.health,
    }).register(registry);
    new AuthService(server, deps).register(registry);
    this.health.register(registry);
    const queue = new LockQueue(server, this.pump);
    new LockService(queue).register(registry);
    new ElectionService(queue).register(registry);
    new DashboardService(server, deps).register(registry);
    new LoadService(server, this.pump, deps).register(registry);
    registerWarnings(registry, server, deps);
    registerReflection(registry);
  }

  get methods(): readonly MethodName[] {
    return this.#registry.methods;
  }

  /**
   * Call this whenever the member has processed raft's output. It releases calls that waited for a leader, and sends
   * new watch events.
   */
  afterStep(): void {
    this.#registry.leaderGate.update();
    this.pump.flush();
  }

  /** If the leader was lost, calls `done` when the election has ended or is overdue. Otherwise calls it immediately. */
  afterElection(done: () => void): void {
    this.#registry.leaderGate.afterElection(done);
  }

  /** To be called once each election timeout. */
  pollLeader(): void {
    this.#registry.pollLeader();
  }

  /** To be called when the member's `serving.state` has changed. */
  servingChanged(): void {
    this.#registry.servingChanged();
  }

  stop(): void {
    this.health.shutDown();
    this.pump.stop();
    this.#registry.stop();
  }
}
