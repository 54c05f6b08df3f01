/** The public client. It adds the cluster, maintenance and auth APIs to `Keyspace`, and owns the connections. */
/// <reference lib="esnext.disposable" preserve="true" />

import { KVService } from "@quorate/proto";
import { Auth } from "./admin/auth.ts";
import { Cluster } from "./admin/cluster.ts";
import { type EndpointWork, Maintenance } from "./admin/maintenance.ts";
import { type Bytes, bytesOf, checkOptions, checkWhole } from "./bytes.ts";
import { ClientCore, type CoreOptions } from "./core/client-core.ts";
import type { EndpointStatus } from "./core/endpoints/endpoint.ts";
import { dialTimeoutAt } from "./core/endpoints/endpoint.ts";
import type { Identity } from "./core/endpoints/identity.ts";
import { endpointUrl, parseEndpoint } from "./core/endpoints/urls.ts";
import { clientClosed, invalidArgument } from "./core/errors.ts";
import type { Dial, RpcMethod } from "./core/ports.ts";
import { ignore, operationOf } from "./core/task.ts";
import { Keyspace } from "./keyspace.ts";
import { detached } from "./observe/context.ts";
import type { Tracing } from "./observe/tracing.ts";
import { CALL_OPTIONS, type CallOptions, closeAll, deferred, promiseOf, Scope } from "./scope.ts";
import { realHost } from "./transport/host.ts";
import { type ClientOptions, DEFAULT_CONNECT_TIMEOUT_MS, endpointsOf } from "./transport/options.ts";

/** @internal */
export type ClientSetup = {
  readonly core: CoreOptions;
  readonly dial: Dial;
  readonly namespace: Bytes | undefined;
  readonly tracing?: Tracing;
};

/** An open client keeps the process alive. */
export class Client extends Keyspace {
  readonly cluster: Cluster;
  readonly maintenance: Maintenance;
  readonly auth: Auth;
  readonly #setup: ClientSetup;
  readonly #core: ClientCore;
  readonly #scope: Scope;
  #closing: Promise<void> | undefined;

  /** @internal Starts to connect, and does not wait. */
  constructor(setup: ClientSetup) {
    const prefix = bytesOf(setup.namespace ?? "", "namespace");
    const host = { ...realHost, observer: setup.tracing?.observer };
    const dial: Dial = (url, onClosed) => detached(() => setup.dial(url, onClosed));
    const core = detached(() => new ClientCore(setup.core, host, dial));
    const scope = Scope.of(core, setup.tracing).namespace(prefix);
    super(scope);
    this.#setup = { ...setup, namespace: prefix };
    this.#core = core;
    this.#scope = scope;
    this.cluster = new Cluster(scope);
    this.auth = new Auth(scope);
    this.maintenance = new Maintenance({ scope, core, at: (endpoint, work) => this.#withClientAt(endpoint, work) });
  }

  /** @internal Waits until an endpoint is ready and the user is logged in. Closes the client if that fails. */
  static async connected(client: Client, { connectTimeoutMs, signal }: ClientOptions): Promise<Client> {
    try {
      await client.#scope.run(client.#core.connected(connectTimeoutMs ?? DEFAULT_CONNECT_TIMEOUT_MS), signal);
      return client;
    } catch (error) {
      await client.close({ force: true });
      throw error;
    }
  }

  /** The endpoints in use, including those from the member list. */
  get endpoints(): EndpointStatus[] {
    return this.#core.pool.statuses;
  }

  /** @internal The cluster ID and history ID. This object is replaced whenever the client notices a restore. */
  get history(): Identity {
    return this.#core.history.current;
  }

  /** @internal The underlying core, for programs that relay another client's requests. It ignores the namespace. */
  get core(): ClientCore {
    return this.#core;
  }

  /** Replaces the configured endpoints. Watches and sessions continue at the new ones. */
  setEndpoints(endpoints: string | readonly string[]): void {
    this.#core.setEndpoints(endpointsOf(endpoints, this.#isTls));
  }

  /** Whether `close` has been called. */
  get isClosed(): boolean {
    return this.#closing !== undefined;
  }

  /** Discards the revisions before `revision`. With `physical`, it resolves only when the space is free for reuse. */
  async compact(revision: number, options: CallOptions & { readonly physical?: boolean } = {}): Promise<void> {
    checkOptions(options, ["physical"], CALL_OPTIONS);
    const request = {
      revision: checkWhole(revision ?? Number.NaN, "revision", 1),
      physical: options.physical === true,
    };
    await this.#scope.send(KVService.compact, request, options);
  }

  /** Creates a client that uses only this endpoint, with the same login and TLS settings. Close it after use. */
  at(endpoint: string, options: Pick<ClientOptions, "onEndpointChange"> = {}): Client {
    checkOptions(options, ["onEndpointChange"]);
    if (typeof endpoint !== "string") throw invalidArgument("the endpoint must be a string");
    const core = {
      ...this.#setup.core,
      endpoints: [endpointUrl(endpoint, this.#isTls)],
      credentials: this.#core.login.credentials,
      dialTimeoutMs: this.#setup.core.dialTimeoutMs ?? dialTimeoutAt(this.#core.pool.roundTripMs),
      sync: undefined,
      onEndpointChange: deferred(options.onEndpointChange, "onEndpointChange"),
    };
    return new Client({ ...this.#setup, core });
  }

  /** @internal Calls any unary method of `@quorate/proto`, with the usual failover and retries. */
  async call<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options?: CallOptions): Promise<Res> {
    return this.#scope.send(method, request, options);
  }

  /** @internal Makes later locks and elections count every key under their name, as those of etcdctl do. */
  countEveryLockKey(): this {
    this.#scope.shared.locksCountEveryKey = true;
    return this;
  }

  /**
   * Interrupts running jobs, ends watches and views, releases locks and sessions, waits for the calls that have been
   * sent, and disconnects. With `force` it does not wait: leases are left to expire, and pending writes reject with
   * `OutcomeUnknown`.
   */
  close(options: { readonly force?: boolean } = {}): Promise<void> {
    checkOptions(options, ["force"]);
    this.#closing ??= this.#close();
    if (options.force === true) {
      void this.#scope.close();
      this.#core.pool.close();
    }
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Whether an endpoint without a scheme uses TLS. */
  get #isTls(): boolean {
    return this.#setup.core.endpoints.every((url) => parseEndpoint(url).secure);
  }

  async #close(): Promise<void> {
    // A worker needs its leases and the connections to return its jobs.
    const { workers } = this.#scope.shared;
    if (!workers.isEmpty) await closeAll(workers);
    await this.#scope.close();
    await promiseOf(operationOf(this.#core.close()));
  }

  async #withClientAt<T>(endpoint: string, work: EndpointWork<T>): Promise<T> {
    if (this.#closing !== undefined) throw clientClosed();
    let onDown: (problem: string) => void = ignore;
    const client = this.at(endpoint, { onEndpointChange: ({ state, problem }) => state === "down" && onDown(problem) });
    const nextDown = (): Promise<string> =>
      new Promise((resolve) => {
        onDown = resolve;
      });
    const forget = this.#scope.add(() => client.close({ force: true }));
    try {
      return await work(client.#scope, nextDown);
    } finally {
      forget();
      await client.close({ force: true });
    }
  }
}
