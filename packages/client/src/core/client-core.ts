/** The pure client: it owns the endpoints and the login, and starts calls and watches on them. */
import type { Cancel } from "@quorate/base";
import { AuthService, type WatchCreateRequest } from "@quorate/proto";
import { type CallDeps, call, type RequestOptions } from "./call.ts";
import { type DownloadListener, download } from "./download.ts";
import type { EndpointStatus } from "./endpoint.ts";
import { ClientError } from "./errors.ts";
import { type Credentials, Login } from "./login.ts";
import { EndpointPool } from "./pool.ts";
import type { Dial, Host, RpcMethod } from "./ports.ts";
import { Retries } from "./retries.ts";
import type { Rpc } from "./rpc.ts";
import { type SyncOptions, syncEndpoints } from "./sync.ts";
import { DONE, ignore, type Operation, operationOf, type Task, Waiters } from "./task.ts";
import { ResumingWatch, type StreamControl, type WatchListener } from "./watch.ts";
import { WatchBarrier } from "./watch-barrier.ts";

export type CoreOptions = {
  /** Complete URLs. */
  readonly endpoints: readonly string[];
  readonly credentials: Credentials;
  /** The default for a call with all its attempts. */
  readonly timeoutMs: number;
  readonly sync: SyncOptions | undefined;
  readonly onEndpointChange?: ((status: EndpointStatus) => void) | undefined;
};

const MAX_PENDING_CALLS = 100_000;
const NO_OPTIONS: RequestOptions = {};

export class ClientCore implements Rpc {
  readonly host: Host;
  readonly pool: EndpointPool;
  readonly login: Login;
  readonly #deps: CallDeps;
  readonly #stopSync: Cancel;
  readonly #idle = new Waiters();
  #pendingCalls = 0;

  constructor(options: CoreOptions, host: Host, dial: Dial) {
    const { endpoints, timeoutMs, sync, onEndpointChange: onChange = ignore } = options;
    this.host = host;
    this.pool = new EndpointPool(endpoints, { host, dial, onChange });
    this.login = new Login(options.credentials, (request) =>
      operationOf(call(this.#deps, AuthService.authenticate, request, NO_OPTIONS)),
    );
    this.#deps = { host, pool: this.pool, login: this.login, barrier: new WatchBarrier(), timeoutMs };
    this.#stopSync = sync === undefined ? ignore : operationOf(syncEndpoints(this, this.pool, endpoints, sync))(ignore);
  }

  /** Waits until an endpoint is ready and the client is logged in. */
  *connected(timeoutMs: number): Task<void> {
    yield* new Retries(this.#deps, { isLocal: true, isAnonymous: true, timeoutMs }).route();
    yield* new Retries(this.#deps, { isLocal: true, isAnonymous: false, timeoutMs: this.#deps.timeoutMs }).route();
  }

  call<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options: RequestOptions = NO_OPTIONS): Operation<Res> {
    return operationOf(this.#counted(call(this.#deps, method, request, options)));
  }

  watch(request: WatchCreateRequest, listener: WatchListener): StreamControl {
    const watch = new ResumingWatch(this.#deps, request, listener);
    watch.start();
    return watch;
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

  *#counted<T>(task: Task<T>): Task<T> {
    if (this.#pendingCalls >= MAX_PENDING_CALLS)
      throw new ClientError("Overloaded", `${MAX_PENDING_CALLS} calls of this client are pending already`);
    this.#pendingCalls++;
    try {
      return yield* task;
    } finally {
      if (--this.#pendingCalls === 0) this.#idle.wake(DONE);
    }
  }
}
