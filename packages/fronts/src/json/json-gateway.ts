/**
 * The way in by JSON: etcd's gateway under /v3/. A path is a method of the registry, and what a call comes to is decided behind its gates;
 * here requests are read and answers written, over whatever carries them.
 */
import type { ServedMethod } from "@quorate/api";
import type { Timers } from "@quorate/base";
import { type MethodObserver, StatusCode } from "@quorate/grpc";
import {
  type AnswerStream,
  type BodyTaker,
  type HandlerResponse,
  NO_BODY,
  type RequestHead,
  respondTo,
  type StreamHandler,
  textLine,
} from "@quorate/http";
import { CallLine } from "../calls/call-queue.ts";
import { HttpCall } from "../calls/http-call.ts";
import type { HttpMethods } from "../calls/http-methods.ts";
import type { AnswerRoom } from "../calls/response-budget.ts";
import type { HttpFront } from "../endpoints/client-handlers.ts";
import { ManyRequests, OneRequest } from "./json-body.ts";
import { jsonClientOf, jsonTimeoutOf } from "./json-client.ts";
import { inJson } from "./json-method.ts";
import { JSON_PATHS } from "./json-paths.ts";
import { type JsonMessage, messagesOf } from "./json-schema.ts";
import { GATEWAY_V1, GATEWAY_V2, type GatewayStyle } from "./json-style.ts";
import { JsonAnswers } from "./json-writer.ts";

export type JsonGatewayDeps = {
  readonly methods: HttpMethods;
  /** Octets of a request in the wire format. */
  readonly maxRequestBytes: number;
  readonly timers: Timers;
  /** For the large answers of all that is served by plain HTTP. */
  readonly room: AnswerRoom;
  /** At a time. */
  readonly maxCalls: number;
  /** Errors have the form of etcd 3.5. */
  readonly hasV1Errors?: boolean;
};

const PREFIX = "/v3/";
const OLD_PREFIX = "/v3beta/";

/** A certificate proves nothing here, where it may be that of whoever passes requests on; its owner may think otherwise. */
const IGNORED_NAME = "CommonName of client sending a request against gateway will be ignored and not used as expected";

/** What JSON may have more than the wire format: base64, names, and blanks. */
const JSON_GROWTH = 2;
const JSON_SLACK_BYTES = 64 * 1024;

type Route = {
  readonly method: ServedMethod;
  readonly response: JsonMessage;
  readonly observer: MethodObserver | undefined;
};

export class JsonGateway implements HttpFront {
  readonly takesWebSockets = true;
  readonly #deps: JsonGatewayDeps;
  /** Those that were asked for. */
  readonly #routes = new Map<string, Route>();

  readonly #line: CallLine;
  readonly #style: GatewayStyle;

  constructor(deps: JsonGatewayDeps) {
    this.#deps = deps;
    this.#line = new CallLine(deps.maxCalls);
    this.#style = deps.hasV1Errors === true ? GATEWAY_V1 : GATEWAY_V2;
  }

  /** Whether the gateway answers for a path. */
  owns(path: string): boolean {
    return path.startsWith(PREFIX) || path.startsWith(OLD_PREFIX);
  }

  /** Serves a request for a path of the gateway. */
  readonly serve: StreamHandler = (request, answer) => {
    if (this.#deps.methods.identities.areAsked && request.commonName?.() !== undefined) {
      return refuse(answer, textLine(400, IGNORED_NAME));
    }
    const { notFound, methodNotAllowed, refusalOf } = this.#style;
    const path = request.path.startsWith(OLD_PREFIX) ? PREFIX + request.path.slice(OLD_PREFIX.length) : request.path;
    const method = JSON_PATHS.get(path);
    if (method === undefined) return refuse(answer, notFound);
    if (request.method !== "POST") return refuse(answer, methodNotAllowed);
    const route = this.#routeOf(method.path);
    if (route === undefined)
      return refuse(answer, refusalOf(StatusCode.Unimplemented, `unknown method ${method.path}`));
    const timeoutMs = jsonTimeoutOf(request.header);
    if (timeoutMs === undefined) {
      return refuse(
        answer,
        refusalOf(StatusCode.InvalidArgument, `invalid grpc-timeout: ${request.header("grpc-timeout")}`),
      );
    }
    return this.#line.serve(answer, () => this.#open(route, { request, answer, timeoutMs }));
  };

  #routeOf(path: string): Route | undefined {
    const known = this.#routes.get(path);
    if (known !== undefined) return known;
    const served = this.#deps.methods.find(path);
    if (served === undefined) return undefined;
    const { request, response } = messagesOf(path);
    const observer = this.#deps.methods.observerOf?.(path);
    const method = inJson(served, { message: request, maxBytes: this.#deps.maxRequestBytes, observer });
    const route = { method, response, observer };
    this.#routes.set(path, route);
    return route;
  }

  #open(route: Route, asked: { request: RequestHead; answer: AnswerStream; timeoutMs: number }): BodyTaker {
    const { timers, maxRequestBytes, room } = this.#deps;
    const { answer, timeoutMs } = asked;
    const { isClientStreaming, isServerStreaming } = route.method.definition;
    const { response: message, observer } = route;
    const answers = new JsonAnswers({
      message,
      isStream: isServerStreaming,
      answer,
      timers,
      style: this.#style,
      observer,
    });
    const call = new HttpCall(route.method, answers, { client: jsonClientOf(asked.request.header), room });
    const cancelExpiry = call.expireAfter(timeoutMs, timers);
    const deps = { answer, timers, maxJsonBytes: maxRequestBytes * JSON_GROWTH + JSON_SLACK_BYTES };
    const intake = isClientStreaming ? new ManyRequests(call, deps) : new OneRequest(call, deps);
    call.open();
    return {
      data: intake.data,
      end: intake.end,
      drained: () => answers.drained(),
      over: () => {
        cancelExpiry();
        intake.over();
        call.over();
        answers.drop();
      },
    };
  }
}

function refuse(answer: AnswerStream, response: HandlerResponse): BodyTaker {
  respondTo(answer, response);
  return NO_BODY;
}
