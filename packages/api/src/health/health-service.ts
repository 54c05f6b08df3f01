/** grpc.health.v1.Health, for load balancers. Like etcd, it reports only on the unnamed service. */

import {
  type HealthCheckRequest,
  type HealthCheckResponse,
  HealthService as HealthMethods,
  ServingStatus,
} from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { failCall } from "../call/statuses.ts";
import type { MethodRegistry } from "../gates/method-registry.ts";
import { METHODS } from "../methods.ts";

/** The service name of the whole server. */
const WHOLE_SERVER = "";

type WatchCall = Call<HealthCheckRequest, HealthCheckResponse>;

export class HealthService {
  #status: ServingStatus = ServingStatus.SERVING;
  #isShutDown = false;
  /** The open Watch calls. The limit on open calls bounds this set. */
  readonly #watches = new Set<WatchCall>();
  readonly #onChanged: ((isServing: boolean) => void) | undefined;

  /** @param onChanged is called when `setServing` changes the status. */
  constructor(onChanged?: (isServing: boolean) => void) {
    this.#onChanged = onChanged;
  }

  register(registry: MethodRegistry): void {
    registry
      .unary(HealthMethods.check, METHODS.health.check, ({ service }, call) => {
        if (service === WHOLE_SERVER) call.respond({ status: this.#status });
        else failCall(call, "UnknownService");
      })
      .unary(HealthMethods.list, METHODS.health.list, (_request, call) => {
        call.respond({ statuses: new Map([[WHOLE_SERVER, { status: this.#status }]]) });
      })
      .unary(HealthMethods.watch, METHODS.health.watch, (request, call) => this.#watch(request, call));
  }

  get status(): ServingStatus {
    return this.#status;
  }

  /**
   * Sets the status. The Maintenance service can be configured to call this around a defragmentation. After `shutDown`,
   * the status stays NOT_SERVING.
   */
  setServing(isServing: boolean): void {
    const status = isServing ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    if (this.#isShutDown || status === this.#status) return;
    this.#set(status);
    this.#onChanged?.(isServing);
  }

  /** Reports NOT_SERVING from now on, and ends all watches. */
  shutDown(): void {
    this.#isShutDown = true;
    this.#set(ServingStatus.NOT_SERVING);
    for (const call of this.#watches) failCall(call, "Stopped");
    this.#watches.clear();
  }

  #set(status: ServingStatus): void {
    if (status === this.#status) return;
    this.#status = status;
    for (const call of this.#watches) call.write({ status });
  }

  /**
   * Sends the status now and after each change. A watch of an unknown service stays open too, because the health
   * protocol allows a service to be registered later.
   */
  #watch({ service }: HealthCheckRequest, call: WatchCall): void {
    const isKnown = service === WHOLE_SERVER;
    call.onCancel = () => this.#watches.delete(call);
    if (isKnown) this.#watches.add(call);
    call.write({ status: isKnown ? this.#status : ServingStatus.SERVICE_UNKNOWN });
  }
}
