/** One request under /kv/, from start to end: reads the body, authenticates, and makes the call. */
import { type Client, StatusCode, statusOf } from "@quorate/api";
import { type Cancel, EMPTY_BYTES, type Timers } from "@quorate/base";
import { type RequestHead, type ResponseStream, respondTo, type StreamListener } from "@quorate/http";
import { watchedRange } from "@quorate/mvcc";
import { encodeWatchRequest, newWatchProgressRequest, newWatchRequest, type WatchCreateRequest } from "@quorate/proto";
import { type BasicLogins, basicUserOf } from "../calls/basic-logins.ts";
import { HttpCall, type HttpMethods, type ResponseWriter } from "../calls/http-call.ts";
import type { ResponseBudget } from "../calls/response-budget.ts";
import { jsonClientOf } from "../json/json-client.ts";
import { BufferedBody } from "./buffered-body.ts";
import type { Grant, WatchGrants } from "./rest-access.ts";
import { callOf } from "./rest-calls.ts";
import type { RestOperation } from "./rest-operation.ts";
import { httpError, restFailure } from "./rest-status.ts";

export type RestDeps = {
  readonly methods: HttpMethods;
  readonly logins: BasicLogins;
  /** The size limit of a value. */
  readonly maxRequestBytes: number;
  readonly timers: Timers;
  /** Shared by all HTTP fronts. */
  readonly budget: ResponseBudget;
};

export type ParsedRequest = {
  readonly operation: RestOperation;
  readonly head: RequestHead;
  readonly stream: ResponseStream;
  /** Infinity for no deadline. */
  readonly timeoutMs: number;
};

/** The interval of progress requests on a watch. Proxies often close connections that are idle for a minute. */
const PROGRESS_MS = 25_000;
const PROGRESS: Uint8Array = encodeWatchRequest(
  newWatchRequest({ requestUnion: { kind: "progressRequest", value: newWatchProgressRequest() } }),
);

export class RestExchange implements StreamListener {
  readonly #parsed: ParsedRequest;
  readonly #deps: RestDeps;
  readonly #grants: WatchGrants;
  #grant: Grant | undefined;
  readonly #body: BufferedBody | undefined;
  #call: HttpCall | undefined;
  #writer: ResponseWriter | undefined;
  #cancelLogin: Cancel = () => {};
  #cancelExpiry: Cancel = () => {};
  #stopProgress: Cancel = () => {};
  #isClosed = false;

  constructor(parsed: ParsedRequest, deps: RestDeps, grants: WatchGrants) {
    this.#parsed = parsed;
    this.#deps = deps;
    this.#grants = grants;
    if (parsed.operation.kind !== "put") this.#identify(EMPTY_BYTES);
    else {
      const { timers, maxRequestBytes: maxBytes } = deps;
      this.#body = new BufferedBody({ stream: parsed.stream, timers, maxBytes, onBody: (body) => this.#take(body) });
    }
  }

  readonly data = (chunk: Uint8Array): void => this.#body?.data(chunk);

  readonly end = (): void => this.#body?.end();

  readonly drained = (): void => this.#writer?.drained();

  readonly over = (): void => {
    this.#isClosed = true;
    this.#cancelLogin();
    this.#cancelExpiry();
    this.#stopProgress();
    this.#grant?.close();
    this.#body?.over();
    this.#call?.over();
    this.#writer?.drop();
  };

  #take(value: Uint8Array | undefined): void {
    if (value !== undefined) return this.#identify(value);
    const message = `the value exceeds ${this.#deps.maxRequestBytes} bytes`;
    respondTo(this.#parsed.stream, httpError(413, StatusCode.ResourceExhausted, message));
  }

  /** Authenticates by token, else by name and password, else by client certificate. */
  #identify(value: Uint8Array): void {
    const { header, commonName } = this.#parsed.head;
    const { methods, logins } = this.#deps;
    const client = jsonClientOf(header, commonName?.());
    const user = methods.identities.areAsked ? basicUserOf(header("authorization")) : undefined;
    if (user === undefined) return this.#dispatch(client, value);
    this.#cancelLogin = logins.logIn(user, (outcome) => {
      if (this.#isClosed) return;
      if (outcome.kind === "failed") respondTo(this.#parsed.stream, restFailure(outcome.code, outcome.message));
      else this.#dispatch({ ...client, credentials: { token: outcome.token, commonName: undefined } }, value);
    });
  }

  #dispatch(client: Client, value: Uint8Array): void {
    const { operation } = this.#parsed;
    if (operation.kind === "watch") this.#watch(client, operation.request);
    else this.#openCall(client, value);
  }

  /** Resolves the watch's user, so that the watch ends when that user loses access. */
  #watch(client: Client, { key, rangeEnd }: WatchCreateRequest): void {
    this.#deps.methods.identities.identify(client, (caller) => {
      if (this.#isClosed) return;
      if (caller === undefined) {
        const { code, message } = statusOf("InvalidAuthToken");
        return respondTo(this.#parsed.stream, restFailure(code, message));
      }
      const range = watchedRange({ key, rangeEnd: rangeEnd.length === 0 ? undefined : rangeEnd });
      const watcher = { user: caller.user, usesPassword: client.credentials.token !== undefined, range };
      this.#grant = this.#grants.open(watcher, () => {
        const { code, message } = statusOf("PermissionDenied");
        this.#call?.refuse(code, message);
      });
      this.#openCall(client, EMPTY_BYTES);
    });
  }

  #openCall(client: Client, value: Uint8Array): void {
    const { operation, head, stream, timeoutMs } = this.#parsed;
    const { methods, timers, budget } = this.#deps;
    const { path, request, newWriter } = callOf(operation, value);
    const method = methods.find(path);
    if (method === undefined) return respondTo(stream, restFailure(StatusCode.Unimplemented, `unknown method ${path}`));
    const observer = methods.observerOf?.(path);
    const isPermitted = (): boolean => this.#grant?.check() ?? true;
    const writer = newWriter({ stream, timers, observer, isPermitted, isHeadOnly: head.method === "HEAD" });
    const call = new HttpCall(method, writer, { client, budget });
    this.#writer = writer;
    this.#call = call;
    this.#cancelExpiry = call.expireAfter(timeoutMs, timers);
    const take = (): void => {
      observer?.received(request.length);
      call.take(request);
    };
    if (operation.kind !== "watch") return call.start(stream, request.length, take);
    this.#stopProgress = timers.every(PROGRESS_MS, () => {
      if (!call.isPaused) call.take(PROGRESS);
    });
    call.open();
    take();
  }
}
