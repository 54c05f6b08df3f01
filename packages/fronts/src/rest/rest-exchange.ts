/** Handles one request under /kv/: reads the body, authenticates the client, and starts the operation. */
import { type Client, StatusCode } from "@quorate/api";
import { type Cancel, EMPTY_BYTES, type Timers } from "@quorate/base";
import { type RequestHead, type ResponseStream, respondTo, type StreamListener } from "@quorate/http";
import { type BasicLogins, basicUserOf } from "../calls/basic-logins.ts";
import { expireAfter, type HttpMethods } from "../calls/http-call.ts";
import { originOf } from "../calls/origin.ts";
import { jsonClientOf } from "../json/json-client.ts";
import { BufferedBody } from "./buffered-body.ts";
import { watchFailure } from "./event-source.ts";
import { callOf } from "./rest-calls.ts";
import { ExpiringPut } from "./rest-expiring-put.ts";
import type { RestOperation } from "./rest-operation.ts";
import { httpError, restFailure } from "./rest-status.ts";
import { CallTask, type RestTask } from "./rest-task.ts";
import { RestWatch } from "./rest-watch.ts";

export type RestDeps = {
  readonly methods: HttpMethods;
  readonly logins: BasicLogins;
  /** The size limit of a value. */
  readonly maxRequestBytes: number;
  readonly timers: Timers;
};

export type ParsedRequest = {
  readonly operation: RestOperation;
  readonly head: RequestHead;
  readonly stream: ResponseStream;
  /** Infinity for no deadline. */
  readonly timeoutMs: number;
};

export class RestExchange implements StreamListener {
  readonly #parsed: ParsedRequest;
  readonly #deps: RestDeps;
  readonly #body: BufferedBody | undefined;
  #task: RestTask | undefined;
  #cancelLogin: Cancel = () => {};
  #cancelExpiry: Cancel = () => {};
  #isClosed = false;

  constructor(parsed: ParsedRequest, deps: RestDeps) {
    this.#parsed = parsed;
    this.#deps = deps;
    if (parsed.operation.kind !== "put") this.#identify(EMPTY_BYTES);
    else {
      const { timers, maxRequestBytes: maxBytes } = deps;
      this.#body = new BufferedBody({ stream: parsed.stream, timers, maxBytes, onBody: (body) => this.#take(body) });
    }
  }

  readonly data = (chunk: Uint8Array): void => this.#body?.data(chunk);

  readonly end = (): void => this.#body?.end();

  readonly drained = (): void => this.#task?.drained();

  readonly over = (): void => {
    this.#isClosed = true;
    this.#cancelLogin();
    this.#cancelExpiry();
    this.#body?.over();
    this.#task?.over();
  };

  #take(value: Uint8Array | undefined): void {
    if (value !== undefined) return this.#identify(value);
    const message = `the value exceeds ${this.#deps.maxRequestBytes} bytes`;
    respondTo(this.#parsed.stream, httpError(413, StatusCode.ResourceExhausted, message));
  }

  /** Authenticates by token, else by name and password, else by client certificate. */
  #identify(value: Uint8Array): void {
    const { header, commonName, remote } = this.#parsed.head;
    const { methods, logins } = this.#deps;
    const client = jsonClientOf(header, commonName?.(), originOf("rest", remote));
    const user = methods.identities.areAsked ? basicUserOf(header("authorization")) : undefined;
    if (user === undefined) return this.#dispatch(client, value);
    this.#cancelLogin = logins.logIn({ ...user, origin: client.origin }, (outcome) => {
      if (this.#isClosed) return;
      if (outcome.kind === "failed") this.#fail(outcome.code, outcome.message);
      else this.#dispatch({ ...client, credentials: { token: outcome.token, commonName: undefined } }, value);
    });
  }

  #fail(code: StatusCode, message: string): void {
    const { operation, head, stream } = this.#parsed;
    respondTo(stream, operation.kind === "watch" ? watchFailure(head, code, message) : restFailure(code, message));
  }

  #dispatch(client: Client, value: Uint8Array): void {
    const task = this.#taskOf(client, value);
    this.#task = task;
    this.#cancelExpiry = expireAfter(this.#parsed.timeoutMs, this.#deps.timers, task);
    task.start();
  }

  #taskOf(client: Client, value: Uint8Array): RestTask {
    const { operation, head, stream } = this.#parsed;
    const { methods, timers } = this.#deps;
    const context = { client, stream, methods, timers };
    if (operation.kind === "watch") return new RestWatch({ ...context, head }, operation);
    if (operation.kind === "put" && operation.ttl > 0) return new ExpiringPut(context, operation, value);
    return new CallTask(context, callOf(operation, value, context));
  }
}
