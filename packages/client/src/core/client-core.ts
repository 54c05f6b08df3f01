/**
 * The core of the client, which does no I/O itself. It owns the endpoints and the login, and starts calls and watches.
 */
import type { Cancel } from "@quorate/base";
import { AuthService, type WatchCreateRequest } from "@quorate/proto";
import { type CallDeps, call, type RequestOptions } from "./calls/call.ts";
import { CallWindow, MAX_PENDING_CALLS, overloaded } from "./calls/call-window.ts";
import { type DownloadListener, download } from "./calls/download.ts";
import { Retries } from "./calls/retries.ts";
import type { EndpointStatus } from "./endpoints/endpoint.ts";
import type { HistoryTracker } from "./endpoints/history-tracker.ts";
import { type Credentials, Login } from "./endpoints/login.ts";
import { EndpointPool } from "./endpoints/pool.ts";
import { type SyncOptions, syncEndpoints } from "./endpoints/sync.ts";
import type { Channel, Dial, Host, RpcMethod } from "./ports.ts";
import type { Rpc } from "./rpc.ts";
import { attempt, DONE, delay, ignore, type Operation, operationOf, race, type Task, Waiters } from "./task.ts";
import { ResumingWatch, type StreamControl, type WatchControl, type WatchListener } from "./watch/watch.ts";
import { WatchBarrier } from "./watch/watch-barrier.ts";

export type CoreOptions = {
  /** The endpoints as complete URLs, with scheme and port. */
  readonly endpoints: readonly string[];
  readonly credentials: Credentials;
  /** The default timeout of a call, including all its attempts. */
  readonly timeoutMs: number;
  readonly sync: SyncOptions | undefined;
  /** The time allowed for opening a connection and receiving the response to its first probe. */
  readonly dialTimeoutMs?: number | undefined;
  /**
   * If set, a call does not wait for endpoints to recover. The call fails once it has been tried at every endpoint that
   * is not down.
   */
  readonly failsFast?: boolean | undefined;
  readonly preferReplicas?: boolean | undefined;
  /**
   * Makes the client check regularly that each member has a leader. Normally, a failed call reveals that the leader is
   * missing. The gRPC proxy cannot rely on that, because the calls that it forwards may not require a leader.
   */
  readonly alwaysChecksLeader?: boolean | undefined;
  readonly onEndpointChange?: ((status: EndpointStatus) => void) | undefined;
};

/** The calls and watches of one user. */
export type Caller = Pick<ClientCore, "call" | "watch">;

/** How long `connected` waits for the other reachable members to report which cluster they belong to. */
const IDENTIFY_MS = 200;
/** If the client prefers read replicas, `connected` looks for a replica for this long, plus three round trips. */
const REPLICAS_MS = 1_000;
const NO_OPTIONS: RequestOptions = {};

export class ClientCore<C extends Channel = Channel> implements Rpc {
  readonly host: Host;
  readonly pool: EndpointPool<C>;
  readonly history: HistoryTracker;
  readonly login: Login;
  readonly timeoutMs: number;
  readonly root: Rpc = this;
  readonly #deps: CallDeps;
  readonly #sync: SyncOptions | undefined;
  readonly #idle = new Waiters();
  readonly #synced = new Waiters();
  /** True until the first attempt to read the member list has ended. */
  #isFirstSync = false;
  #stopSync: Cancel = ignore;
  #pendingCalls = 0;

  constructor(options: CoreOptions, host: Host, dial: Dial<C>) {
    const { endpoints, timeoutMs, sync, failsFast, onEndpointChange: onChange = ignore } = options;
    this.host = host;
    this.timeoutMs = timeoutMs;
    this.pool = new EndpointPool(endpoints, { ...options, host, dial, onChange });
    this.history = this.pool.history;
    this.login = this.#loginWith(options.credentials);
    this.#doubtLogin();
    this.#deps = {
      host,
      pool: this.pool,
      login: this.login,
      barrier: new WatchBarrier(),
      window: new CallWindow(),
      timeoutMs,
      failsFast,
    };
    this.#sync = sync;
    this.setEndpoints(endpoints);
  }

  /**
   * Replaces the configured endpoints. Watches and reads move to the new endpoints. Writes that have already been sent
   * may finish on their old connections.
   */
  setEndpoints(endpoints: readonly string[]): void {
    this.#stopSync();
    this.pool.use(endpoints);
    if (this.#sync === undefined || this.pool.isClosed) return;
    this.#isFirstSync = true;
    const onSynced: SyncOptions["onSynced"] = (error) => {
      this.#isFirstSync = false;
      this.#synced.wake(DONE);
      this.#sync?.onSynced?.(error);
    };
    this.#stopSync = operationOf(syncEndpoints(this, this.pool, endpoints, { ...this.#sync, onSynced }))(ignore);
  }

  /** Waits until an endpoint is ready and the client is logged in. Never waits for an endpoint that is down. */
  *connected(timeoutMs: number): Task<void> {
    yield* new Retries(this.#deps, { isLocal: true, isAnonymous: true, timeoutMs }).route();
    const { pool } = this;
    yield* this.#waitWhile(() => pool.isIdentifying, IDENTIFY_MS);
    yield* new Retries(this.#deps, { isLocal: true, isAnonymous: false, timeoutMs: this.#deps.timeoutMs }).route();
    if (pool.preferReplicas) yield* this.#waitWhile(() => this.#mayFindReplica, REPLICAS_MS + 3 * pool.roundTripMs);
  }

  call<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options: RequestOptions = NO_OPTIONS): Operation<Res> {
    return this.#observed(method, options, (given) => operationOf(this.#counted(this.#deps, method, request, given)));
  }

  watch(request: WatchCreateRequest, listener: WatchListener): WatchControl {
    return startWatch(this.#deps, request, listener);
  }

  /** Returns a `Caller` that shares this client's connections but has other credentials. The proxy uses it. */
  actAs(credentials: Credentials): Caller {
    const deps = { ...this.#deps, login: this.#loginWith(credentials), barrier: new WatchBarrier() };
    return {
      call: (method, request, options = NO_OPTIONS) => operationOf(this.#counted(deps, method, request, options)),
      watch: (request, listener) => startWatch(deps, request, listener),
    };
  }

  download<Req, Res>(method: RpcMethod<Req, Res>, request: Req, listener: DownloadListener<Res>): StreamControl {
    return download(this.#deps, method, request, listener);
  }

  /** Fails the calls that have not been sent, waits for the others, and closes the connections. */
  *close(): Task<void> {
    this.#stopSync();
    this.pool.refuseRequests();
    try {
      if (this.#pendingCalls > 0) yield this.#idle.next;
    } finally {
      this.pool.close();
    }
  }

  get #mayFindReplica(): boolean {
    const { statuses } = this.pool;
    if (statuses.some(({ isReplica }) => isReplica)) return false;
    return this.#isFirstSync || statuses.some(({ state }) => state === "connecting");
  }

  *#waitWhile(isWaiting: () => boolean, maxMs: number): Task<void> {
    const { host, pool } = this;
    const untilMs = host.now() + maxMs;
    while (isWaiting() && host.now() < untilMs)
      yield* attempt(race(pool.changed, pool.lost, this.#synced.next, delay(host, untilMs - host.now())));
  }

  /**
   * Calls `Login.doubt` whenever the cluster may have been restored, which discards a token that may be outdated. Other
   * listeners react to the same event by sending requests. This listener is registered first, so that those requests
   * use a new token.
   */
  #doubtLogin(): void {
    this.history.doubted(() => {
      this.#doubtLogin();
      this.login.doubt();
    });
  }

  #loginWith(credentials: Credentials): Login {
    const method = AuthService.authenticate;
    return new Login(credentials, (request) =>
      this.#observed(method, NO_OPTIONS, (given) => operationOf(call(this.#deps, method, request, given))),
    );
  }

  #observed<Res>(
    { path }: { readonly path: string },
    options: RequestOptions,
    start: (options: RequestOptions) => Operation<Res>,
  ): Operation<Res> {
    return this.host.observer?.call(path, options, start) ?? start(options);
  }

  *#counted<Req, Res>(deps: CallDeps, method: RpcMethod<Req, Res>, request: Req, options: RequestOptions): Task<Res> {
    if (this.#pendingCalls >= MAX_PENDING_CALLS) throw overloaded();
    this.#pendingCalls++;
    try {
      return yield* call(deps, method, request, options);
    } finally {
      if (--this.#pendingCalls === 0) this.#idle.wake(DONE);
    }
  }
}

function startWatch(deps: CallDeps, request: WatchCreateRequest, listener: WatchListener): WatchControl {
  const watch = new ResumingWatch(deps, request, listener);
  watch.start();
  return watch;
}
