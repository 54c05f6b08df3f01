/**
 * The REST API, which serves keys as paths under /kv/. Its calls pass the same auth checks and limits as gRPC calls.
 */

import { EXPIRED, isExpiredOnArrival, StatusCode } from "@quorate/grpc";
import {
  type HandlerResponse,
  type RequestHead,
  type ResponseStream,
  respondTo,
  type StreamHandler,
  type StreamListener,
} from "@quorate/http";
import type { CorsHeaders, HttpFront } from "../endpoints/client-handlers.ts";
import { jsonTimeoutOf } from "../json/json-client.ts";
import { BufferedBody } from "./buffered-body.ts";
import { type RestDeps, RestExchange } from "./rest-exchange.ts";
import { PREFIX, parseOperation } from "./rest-operation.ts";
import { httpError, RestError, restFailure } from "./rest-status.ts";

/** POST is not allowed, because any web page can send a POST with the user's credentials and no CORS preflight. */
const METHODS: readonly string[] = ["GET", "HEAD", "PUT", "DELETE"];
const ALLOW = ["Allow", [...METHODS, "OPTIONS"].join(", ")] as const;

export class RestFront implements HttpFront {
  readonly acceptsWebSockets = false;
  readonly getsKeys = true;
  readonly corsHeaders: CorsHeaders = {
    sent: ["if-match", "if-none-match"],
    read: [
      "etag",
      "kv-revision",
      "kv-create-revision",
      "kv-mod-revision",
      "kv-version",
      "kv-lease",
      "kv-ttl",
      "retry-after",
    ],
  };
  readonly #deps: RestDeps;

  constructor(deps: RestDeps) {
    this.#deps = deps;
  }

  owns(path: string): boolean {
    return path.startsWith(PREFIX);
  }

  readonly serve: StreamHandler = (head, stream) => {
    const isHead = head.method === "HEAD";
    return this.#open(head, isHead ? { ...stream, write: () => {} } : stream);
  };

  #open(head: RequestHead, stream: ResponseStream): StreamListener {
    if (!METHODS.includes(head.method)) {
      return this.#refuse(stream, httpError(405, StatusCode.Unimplemented, `allowed methods: ${ALLOW[1]}`, [ALLOW]));
    }
    try {
      const timeoutMs = jsonTimeoutOf(head.header);
      if (timeoutMs === undefined) throw new RestError(`invalid Grpc-Timeout: ${head.header("grpc-timeout")}`);
      if (isExpiredOnArrival(timeoutMs)) return this.#refuse(stream, restFailure(EXPIRED.code, EXPIRED.message));
      checkContent(head);
      return new RestExchange({ operation: parseOperation(head), head, stream, timeoutMs }, this.#deps);
    } catch (error) {
      if (!(error instanceof RestError)) throw error;
      return this.#refuse(stream, httpError(error.status, StatusCode.InvalidArgument, error.message, error.headers));
    }
  }

  /** Reads and discards the request body before it responds, because many clients miss an early response. */
  #refuse(stream: ResponseStream, response: HandlerResponse): StreamListener {
    const onBody = (): void => respondTo(stream, response);
    const { data, end, over } = new BufferedBody({ stream, timers: this.#deps.timers, maxBytes: 0, onBody });
    return { data, end, over, drained: () => {} };
  }
}

/**
 * Rejects a write whose headers say that the body is partial or encoded.
 * @throws RestError
 */
function checkContent({ method, header }: RequestHead): void {
  if (method !== "PUT" && method !== "DELETE") return;
  // A partial write must be rejected, not applied to the whole value (RFC 9110, section 14.5).
  if (header("content-range") !== undefined) {
    throw new RestError(`Content-Range is not supported: ${method} applies to the whole value`);
  }
  // An unsupported content coding gets status 415 (RFC 9110, section 15.5.16).
  if (method === "PUT" && isEncoded(header("content-encoding"))) {
    const message = "Content-Encoding is not supported: the body is stored as it is sent";
    throw new RestError(message, 415, [["Accept-Encoding", "identity"]]);
  }
}

function isEncoded(codings = ""): boolean {
  return codings.split(",").some((coding) => !["", "identity"].includes(coding.trim().toLowerCase()));
}
