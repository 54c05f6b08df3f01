/** One request under /kv/ from its head to the end of its answer: its body, who sends it, and the call that it becomes. */
import { type Client, StatusCode, statusOf } from "@quorate/api";
import { type Cancel, EMPTY_BYTES, type Timers } from "@quorate/base";
import { type AnswerStream, type BodyTaker, type RequestHead, respondTo } from "@quorate/http";
import { watchedRange } from "@quorate/mvcc";
import { encodeWatchRequest, newWatchProgressRequest, newWatchRequest, type WatchCreateRequest } from "@quorate/proto";
import { type BasicLogins, basicUserOf } from "../calls/basic-logins.ts";
import { type CallAnswers, HttpCall } from "../calls/http-call.ts";
import type { HttpMethods } from "../calls/http-methods.ts";
import type { AnswerRoom } from "../calls/response-budget.ts";
import { jsonClientOf } from "../json/json-client.ts";
import { WholeBody } from "./buffered-body.ts";
import type { Grant, WatchGrants } from "./rest-access.ts";
import { callOf } from "./rest-calls.ts";
import type { Question } from "./rest-operation.ts";
import { refusedWith, restRefusal } from "./rest-status.ts";

export type RestDeps = {
  readonly methods: HttpMethods;
  readonly logins: BasicLogins;
  /** Octets of a value. */
  readonly maxRequestBytes: number;
  readonly timers: Timers;
  /** For the large answers of all that is served by plain HTTP. */
  readonly room: AnswerRoom;
};

export type Asked = {
  readonly question: Question;
  readonly head: RequestHead;
  readonly answer: AnswerStream;
  /** Infinity where the client waits for ever. */
  readonly timeoutMs: number;
};

/** How often a watch is asked how far it has come. What stands between often cuts connections that are silent for a minute. */
const PROGRESS_MS = 25_000;
const PROGRESS: Uint8Array = encodeWatchRequest(
  newWatchRequest({ requestUnion: { kind: "progressRequest", value: newWatchProgressRequest() } }),
);

export class RestExchange implements BodyTaker {
  readonly #asked: Asked;
  readonly #deps: RestDeps;
  readonly #grants: WatchGrants;
  #grant: Grant | undefined;
  readonly #body: WholeBody | undefined;
  #call: HttpCall | undefined;
  #answers: CallAnswers | undefined;
  #cancelLogin: Cancel = () => {};
  #cancelExpiry: Cancel = () => {};
  #stopAsking: Cancel = () => {};
  #isOver = false;

  constructor(asked: Asked, deps: RestDeps, grants: WatchGrants) {
    this.#asked = asked;
    this.#deps = deps;
    this.#grants = grants;
    if (asked.question.kind !== "put") this.#identify(EMPTY_BYTES);
    else {
      const { timers, maxRequestBytes: maxBytes } = deps;
      this.#body = new WholeBody({ answer: asked.answer, timers, maxBytes, onBody: (body) => this.#take(body) });
    }
  }

  readonly data = (chunk: Uint8Array): void => this.#body?.data(chunk);

  readonly end = (): void => this.#body?.end();

  readonly drained = (): void => this.#answers?.drained();

  readonly over = (): void => {
    this.#isOver = true;
    this.#cancelLogin();
    this.#cancelExpiry();
    this.#stopAsking();
    this.#grant?.close();
    this.#body?.over();
    this.#call?.over();
    this.#answers?.drop();
  };

  #take(value: Uint8Array | undefined): void {
    if (value !== undefined) return this.#identify(value);
    const message = `a value has at most ${this.#deps.maxRequestBytes} octets`;
    respondTo(this.#asked.answer, refusedWith(413, StatusCode.ResourceExhausted, message));
  }

  /** Goes on in the name of whom a token, or else a name and a password, or else a certificate stands for. */
  #identify(value: Uint8Array): void {
    const { header, commonName } = this.#asked.head;
    const { methods, logins } = this.#deps;
    const client = jsonClientOf(header, commonName?.());
    const user = methods.identities.areAsked ? basicUserOf(header("authorization")) : undefined;
    if (user === undefined) return this.#ask(client, value);
    this.#cancelLogin = logins.logIn(user, (outcome) => {
      if (this.#isOver) return;
      if (outcome.kind === "failed") respondTo(this.#asked.answer, restRefusal(outcome.code, outcome.message));
      else this.#ask({ ...client, credentials: { token: outcome.token, commonName: undefined } }, value);
    });
  }

  #ask(client: Client, value: Uint8Array): void {
    const { question } = this.#asked;
    if (question.kind === "watch") this.#watch(client, question.request);
    else this.#openCall(client, value);
  }

  /** Finds out whose watch it is, so that it ends with that user's access. */
  #watch(client: Client, { key, rangeEnd }: WatchCreateRequest): void {
    this.#deps.methods.identities.identify(client, (caller) => {
      if (this.#isOver) return;
      if (caller === undefined) {
        const { code, message } = statusOf("InvalidAuthToken");
        return respondTo(this.#asked.answer, restRefusal(code, message));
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
    const { question, head, answer, timeoutMs } = this.#asked;
    const { methods, timers, room } = this.#deps;
    const { path, request, answersTo } = callOf(question, value);
    const method = methods.find(path);
    if (method === undefined) return respondTo(answer, restRefusal(StatusCode.Unimplemented, `unknown method ${path}`));
    const observer = methods.observerOf?.(path);
    const isPermitted = (): boolean => this.#grant?.check() ?? true;
    const answers = answersTo({ answer, timers, observer, isPermitted, isHeadOnly: head.method === "HEAD" });
    const call = new HttpCall(method, answers, { client, room });
    this.#answers = answers;
    this.#call = call;
    this.#cancelExpiry = call.expireAfter(timeoutMs, timers);
    const take = (): void => {
      observer?.received(request.length);
      call.take(request);
    };
    if (question.kind !== "watch") return call.start(answer, request.length, take);
    this.#stopAsking = timers.every(PROGRESS_MS, () => {
      if (!call.isPaused) call.take(PROGRESS);
    });
    call.open();
    take();
  }
}
