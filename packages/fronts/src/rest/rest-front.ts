/** The way in by paths: under /kv/ a key is a path, and what HTTP says of it is what becomes of the key. Behind it are the gates of all other ways in. */
import { StatusCode } from "@quorate/grpc";
import {
  type AnswerStream,
  type BodyTaker,
  type HandlerResponse,
  type RequestHead,
  respondTo,
  type StreamHandler,
} from "@quorate/http";
import type { CorsHeaders, HttpFront } from "../endpoints/client-handlers.ts";
import { jsonTimeoutOf } from "../json/json-client.ts";
import { WholeBody } from "./buffered-body.ts";
import { WatchGrants } from "./rest-access.ts";
import { checkContent } from "./rest-content.ts";
import { RestError } from "./rest-error.ts";
import { type RestDeps, RestExchange } from "./rest-exchange.ts";
import { PREFIX, questionOf } from "./rest-operation.ts";
import { refusedWith } from "./rest-status.ts";

/** No POST: a page of another origin can send one in the name of a browser's user without asking first. */
const METHODS: readonly string[] = ["GET", "HEAD", "PUT", "DELETE"];
const ALLOW = ["Allow", [...METHODS, "OPTIONS"].join(", ")] as const;

export class RestFront implements HttpFront {
  readonly takesWebSockets = false;
  readonly corsHeaders: CorsHeaders = {
    sent: ["if-match", "if-none-match"],
    read: ["etag", "kv-revision", "kv-create-revision", "kv-mod-revision", "kv-version", "kv-lease"],
  };
  readonly #deps: RestDeps;
  readonly #grants: WatchGrants;

  constructor(deps: RestDeps) {
    this.#deps = deps;
    this.#grants = new WatchGrants(() => deps.methods.authStore, deps.timers);
  }

  owns(path: string): boolean {
    return path.startsWith(PREFIX);
  }

  readonly serve: StreamHandler = (head, answer) => {
    const isHead = head.method === "HEAD";
    return this.#open(head, isHead ? { ...answer, write: () => {} } : answer);
  };

  #open(head: RequestHead, answer: AnswerStream): BodyTaker {
    if (!METHODS.includes(head.method)) {
      return this.#refuse(answer, refusedWith(405, StatusCode.Unimplemented, `${ALLOW[1]} are served here`, [ALLOW]));
    }
    try {
      const timeoutMs = jsonTimeoutOf(head.header);
      if (timeoutMs === undefined) throw new RestError(`invalid Grpc-Timeout: ${head.header("grpc-timeout")}`);
      checkContent(head);
      return new RestExchange({ question: questionOf(head), head, answer, timeoutMs }, this.#deps, this.#grants);
    } catch (error) {
      if (!(error instanceof RestError)) throw error;
      return this.#refuse(answer, refusedWith(error.status, StatusCode.InvalidArgument, error.message, error.headers));
    }
  }

  /** Answers when the request is whole, as to a value that is too large. */
  #refuse(answer: AnswerStream, response: HandlerResponse): BodyTaker {
    const onBody = (): void => respondTo(answer, response);
    const { data, end, over } = new WholeBody({ answer, timers: this.#deps.timers, maxBytes: 0, onBody });
    return { data, end, over, drained: () => {} };
  }
}
