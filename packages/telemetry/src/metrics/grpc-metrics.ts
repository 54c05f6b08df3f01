/**
 * Counts gRPC calls in plain arrays, indexed by method and status code. Callers look a method's index up once. Names
 * and labels are those of go-grpc-prometheus.
 */
import { assert } from "@quorate/base";
import { type MethodDescriptor, StatusCode } from "@quorate/grpc";
import {
  AuthService,
  ClusterService,
  DashboardService,
  ElectionService,
  HealthService,
  KVService,
  LeaseService,
  LoadService,
  LockService,
  MaintenanceService,
  REFLECTION_METHODS,
  WarningsService,
  WatchService,
} from "@quorate/proto";
import type { Exposition, Labels } from "./exposition.ts";
import { Histogram } from "./histogram.ts";

/** Prometheus' default buckets, in seconds. */
const HANDLING_BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] as const;
const CODE_NAMES = Object.keys(StatusCode);
const CODES = CODE_NAMES.length;

/** The metrics of these services are always exported. Other methods appear only after their first call. */
const LISTED_SERVICES = [
  KVService,
  WatchService,
  LeaseService,
  ClusterService,
  AuthService,
  HealthService,
  MaintenanceService,
];
const UNLISTED_SERVICES = [LockService, ElectionService];

/** All of etcd's services. */
export const ALL_SERVICES: readonly object[] = [...LISTED_SERVICES, ...UNLISTED_SERVICES];

type MethodShape = Pick<MethodDescriptor<unknown, unknown>, "path" | "isClientStreaming" | "isServerStreaming">;
type CountedMethod = { readonly path: string; readonly labels: Labels; readonly isListed: boolean };

export class GrpcMetrics {
  readonly #methods: readonly CountedMethod[];
  readonly #started: Float64Array;
  readonly #handled: Float64Array;
  readonly #received: Float64Array;
  readonly #sent: Float64Array;
  /** The call durations of each method. Undefined without `--metrics=extensive`. */
  readonly #handlingSeconds: readonly Histogram[] | undefined;

  /** @param isExtensive measure durations too: `--metrics=extensive`. */
  constructor(isExtensive: boolean) {
    const unlisted = [...UNLISTED_SERVICES, DashboardService, LoadService, WarningsService, REFLECTION_METHODS];
    this.#methods = [...countedMethods(LISTED_SERVICES, true), ...countedMethods(unlisted, false)];
    const { length } = this.#methods;
    this.#started = new Float64Array(length);
    this.#handled = new Float64Array(length * CODES);
    this.#received = new Float64Array(length);
    this.#sent = new Float64Array(length);
    this.#handlingSeconds = isExtensive ? this.#methods.map(() => new Histogram(HANDLING_BOUNDS)) : undefined;
  }

  /** Returns the index of the method "/package.Service/Method", which must be one that a member serves. */
  indexOf(path: string): number {
    const index = this.#methods.findIndex((method) => method.path === path);
    assert(index >= 0, `${path} is not a method that is counted`);
    return index;
  }

  started(method: number): void {
    this.#started[method]!++;
  }

  received(method: number): void {
    this.#received[method]!++;
  }

  sent(method: number): void {
    this.#sent[method]!++;
  }

  /**
   * Counts a finished call.
   * @param seconds its duration, used only if metrics are extensive.
   */
  handled(method: number, code: StatusCode, seconds = 0): void {
    this.#handled[method * CODES + code]!++;
    this.#handlingSeconds?.[method]?.observe(seconds);
  }

  /** Counts the calls of a method that have ended with an error. */
  failures(method: number): number {
    const counts = this.#handled.subarray(method * CODES, (method + 1) * CODES);
    return counts.reduce((total, count) => total + count) - counts[StatusCode.OK]!;
  }

  writeTo(out: Exposition): void {
    this.#writeByMethod(out, "grpc_server_started_total", "RPCs started.", this.#started);
    out.family("grpc_server_handled_total", "counter", "RPCs completed, by status code.");
    for (let i = 0; i < this.#methods.length; i++) {
      if (!this.#isShown(i)) continue;
      const { labels } = this.#methods[i]!;
      for (let code = 0; code < CODES; code++) {
        out.sample(this.#handled[i * CODES + code]!, ["grpc_code", CODE_NAMES[code]!, ...labels]);
      }
    }
    this.#writeByMethod(out, "grpc_server_msg_received_total", "RPC messages received.", this.#received);
    this.#writeByMethod(out, "grpc_server_msg_sent_total", "RPC messages sent.", this.#sent);
    if (this.#handlingSeconds === undefined) return;
    out.family("grpc_server_handling_seconds", "histogram", "RPC latency in seconds.");
    for (let i = 0; i < this.#methods.length; i++) {
      if (this.#isShown(i)) out.buckets(this.#handlingSeconds[i]!, this.#methods[i]!.labels);
    }
  }

  #writeByMethod(out: Exposition, name: string, help: string, values: Float64Array): void {
    out.family(name, "counter", help);
    for (let i = 0; i < this.#methods.length; i++) {
      if (this.#isShown(i)) out.sample(values[i]!, this.#methods[i]!.labels);
    }
  }

  #isShown(method: number): boolean {
    return this.#methods[method]!.isListed || this.#started[method]! > 0;
  }
}

function countedMethods(services: readonly object[], isListed: boolean): CountedMethod[] {
  return services
    .flatMap((service) => Object.values(service) as MethodShape[])
    .map((method) => {
      const [service = "", name = ""] = method.path.slice(1).split("/");
      return {
        path: method.path,
        labels: ["grpc_method", name, "grpc_service", service, "grpc_type", typeOf(method)],
        isListed,
      };
    });
}

function typeOf({ isClientStreaming, isServerStreaming }: MethodShape): string {
  if (isClientStreaming) return isServerStreaming ? "bidi_stream" : "client_stream";
  return isServerStreaming ? "server_stream" : "unary";
}
