/**
 * etcd's JSON gateway under /v3/. Each path maps to a gRPC method, with the same auth checks and limits as over gRPC.
 * This file only reads requests and writes responses, over any transport.
 */
import type { ServedMethod } from "@quorate/api";
import type { Timers } from "@quorate/base";
import { EXPIRED, isExpiredOnArrival, type MethodObserver, StatusCode } from "@quorate/grpc";
import {
  type RequestHead,
  type ResponseStream,
  respondNow,
  type StreamHandler,
  type StreamListener,
  textLine,
} from "@quorate/http";
import { JSON_PATHS, type JsonMessage, messagesOf } from "@quorate/protojson";
import { CallQueue } from "../calls/call-queue.ts";
import { HttpCall, type HttpMethods } from "../calls/http-call.ts";
import { originOf } from "../calls/origin.ts";
import type { HttpFront } from "../endpoints/client-handlers.ts";
import { StreamBodyReader, UnaryBodyReader } from "./json-body.ts";
import { jsonClientOf, jsonTimeoutOf } from "./json-client.ts";
import { withJsonRequests } from "./json-request.ts";
import { GATEWAY_V1, GATEWAY_V2, type GatewayStyle } from "./json-status.ts";
import { JsonWriter } from "./json-writer.ts";
import { idempotencyKeyOf, KeyedCall } from "./keyed-call.ts";
import { WriteMemory } from "./write-memory.ts";

/** The gRPC methods that the gateway calls. A member implements them, and `quorate ui` forwards them to a cluster. */
export type GatewayMethods = Pick<HttpMethods, "find" | "observerOf"> & {
  readonly identities: Pick<HttpMethods["identities"], "areAsked">;
};

export type JsonGatewayDeps = {
  readonly methods: GatewayMethods;
  /** The size limit of a request after its conversion to protobuf. */
  readonly maxRequestBytes: number;
  readonly timers: Timers;
  /** The limit on concurrent calls. */
  readonly maxCalls: number;
  /** If true, errors are formatted as in etcd 3.5, which uses grpc-gateway v1. */
  readonly hasV1Errors?: boolean;
};

const PREFIX = "/v3/";
const OLD_PREFIX = "/v3beta/";

/**
 * etcd's error for a client certificate with a common name. The gateway never logs in by certificate, because the
 * certificate may belong to a proxy. Ignoring the name silently would surprise a client that expects to be logged in,
 * so the request is rejected.
 */
const IGNORED_NAME = "CommonName of client sending a request against gateway will be ignored and not used as expected";
/**
 * A caller sends this header to have its certificate ignored instead of getting the error above. The dashboard needs
 * the header, because a web page cannot stop the browser from sending a client certificate.
 */
const IGNORE_NAME = "quorate-ignore-common-name";

/** A JSON request may be this many times larger than the protobuf limit, because of base64, names and whitespace. */
const JSON_GROWTH = 2;
const JSON_SLACK_BYTES = 64 * 1024;

type Route = {
  readonly method: ServedMethod;
  readonly response: JsonMessage;
  readonly observer: MethodObserver | undefined;
};

export class JsonGateway implements HttpFront {
  readonly acceptsWebSockets = true;
  readonly #deps: JsonGatewayDeps;
  /** The routes by gRPC path. Each is built on first use. */
  readonly #routes = new Map<string, Route>();

  readonly #queue: CallQueue;
  readonly #style: GatewayStyle;
  readonly #writes: WriteMemory;

  constructor(deps: JsonGatewayDeps) {
    this.#deps = deps;
    this.#queue = new CallQueue(deps.maxCalls);
    this.#writes = new WriteMemory(deps.timers);
    this.#style = deps.hasV1Errors === true ? GATEWAY_V1 : GATEWAY_V2;
  }

  /** Whether the gateway serves a path. */
  owns(path: string): boolean {
    return path.startsWith(PREFIX) || path.startsWith(OLD_PREFIX);
  }

  /** Serves a request for a path of the gateway. */
  readonly serve: StreamHandler = (request, stream) => {
    const hasName = this.#deps.methods.identities.areAsked && request.commonName?.() !== undefined;
    if (hasName && request.header(IGNORE_NAME) !== "true") return respondNow(stream, textLine(400, IGNORED_NAME));
    const { notFound, methodNotAllowed, errorResponse } = this.#style;
    const path = request.path.startsWith(OLD_PREFIX) ? PREFIX + request.path.slice(OLD_PREFIX.length) : request.path;
    const method = JSON_PATHS.get(path);
    if (method === undefined) return respondNow(stream, notFound);
    if (request.method !== "POST") return respondNow(stream, methodNotAllowed);
    const route = this.#routeOf(method.path);
    if (route === undefined)
      return respondNow(stream, errorResponse(StatusCode.Unimplemented, `unknown method ${method.path}`));
    const timeoutMs = jsonTimeoutOf(request.header);
    if (timeoutMs === undefined) {
      return respondNow(
        stream,
        errorResponse(StatusCode.InvalidArgument, `invalid grpc-timeout: ${request.header("grpc-timeout")}`),
      );
    }
    if (isExpiredOnArrival(timeoutMs)) return respondNow(stream, errorResponse(EXPIRED.code, EXPIRED.message));
    return this.#queue.serve(stream, () => this.#open(route, { request, stream, timeoutMs }));
  };

  #routeOf(path: string): Route | undefined {
    const known = this.#routes.get(path);
    if (known !== undefined) return known;
    const served = this.#deps.methods.find(path);
    if (served === undefined) return undefined;
    const { request, response } = messagesOf(path);
    const observer = this.#deps.methods.observerOf?.(path);
    const method = withJsonRequests(served, { message: request, maxBytes: this.#deps.maxRequestBytes, observer });
    const route = { method, response, observer };
    this.#routes.set(path, route);
    return route;
  }

  #open(route: Route, parsed: { request: RequestHead; stream: ResponseStream; timeoutMs: number }): StreamListener {
    const { timers, maxRequestBytes } = this.#deps;
    const { stream, timeoutMs } = parsed;
    const { isClientStreaming, isServerStreaming } = route.method.definition;
    const { response: message, observer } = route;
    const writer = new JsonWriter({
      message,
      isStream: isServerStreaming,
      stream,
      timers,
      style: this.#style,
      observer,
    });
    const { header, commonName, remote } = parsed.request;
    const client = jsonClientOf(header, commonName?.(), originOf("json", remote));
    const options = { client, stream, observer };
    const key = idempotencyKeyOf(header, route.method);
    const keyed =
      key === undefined ? undefined : new KeyedCall(route.method, writer, { ...options, key, memory: this.#writes });
    const call = keyed?.call ?? new HttpCall(route.method, writer, options);
    const cancelExpiry = call.expireAfter(timeoutMs, timers);
    const deps = { stream, timers, maxJsonBytes: maxRequestBytes * JSON_GROWTH + JSON_SLACK_BYTES };
    const reader = isClientStreaming ? new StreamBodyReader(call, deps) : new UnaryBodyReader(call, deps);
    call.open();
    return {
      data: reader.data,
      end: reader.end,
      drained: () => writer.drained(),
      over: () => {
        cancelExpiry();
        reader.over();
        (keyed ?? call).over();
        writer.drop();
      },
    };
  }
}
