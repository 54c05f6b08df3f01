/** The handlers of the client port and of the metrics port: which path has which handler, behind the checks of `access.ts`. */
import { fail, messageOf } from "@quorate/base";
import {
  type AccessCheck,
  type AccessRules,
  type AnswerStream,
  accessCheck,
  asPost,
  type BodyTaker,
  badRequest,
  type CorsHeaders,
  type Handler,
  type HandlerResponse,
  NO_BODY,
  notFound,
  redirectOf,
  respondTo,
  type StreamedPaths,
  textLine,
} from "@quorate/http";
import { EXPOSITION_CONTENT_TYPE } from "@quorate/telemetry";
import { debugVarsHandler } from "./debug-vars.ts";
import { type HealthDeps, healthHandlers } from "./health-handlers.ts";
import { versionHandler } from "./version-handler.ts";

export type { AccessRules, CorsHeaders };

/** What the client port serves beside gRPC. @param more pages that flags ask for. */
export function clientHandlers(
  deps: HealthDeps,
  rules: AccessRules,
  more: readonly (readonly [path: string, handler: Handler])[] = [],
): Handler {
  const handlers = new Map<string, Handler>([
    ...healthHandlers(deps),
    ["/metrics", metricsHandler(deps)],
    ["/version", versionHandler(deps.server)],
    ["/debug/vars", debugVarsHandler(deps.server)],
    ...more,
  ]);
  return controlAccess(route(handlers), accessCheck(rules));
}

/** A way in by plain HTTP: its paths, and what serves them. */
export type HttpFront = Pick<StreamedPaths, "owns" | "serve"> & {
  /** Whether a WebSocket may carry its requests. */
  readonly takesWebSockets: boolean;
  readonly corsHeaders?: CorsHeaders;
};

/** Headers of refusals, which a page of another origin may read too. */
const REFUSAL_HEADERS: readonly string[] = ["allow", "retry-after", "www-authenticate"];

/** What is served in pieces, behind the same rules. */
export function clientStreams(fronts: readonly HttpFront[], rules: AccessRules): StreamedPaths {
  const guarded = fronts.map((front) => {
    const { sent = [], read = [] } = front.corsHeaders ?? {};
    return { front, check: accessCheck(rules, { sent, read: [...read, ...REFUSAL_HEADERS] }) };
  });
  const find = (path: string): (typeof guarded)[number] | undefined => guarded.find(({ front }) => front.owns(path));
  return {
    owns: (path) => find(path) !== undefined,
    serve: (request, given) => {
      const answer = request.method === "HEAD" ? headOnly(given) : given;
      const { front, check } = find(request.path) ?? fail(`${request.path} has an owner`);
      const admission = check(request);
      if (admission.kind === "answered") return answerAtOnce(answer, admission.response);
      const { cors } = admission;
      const withCors: AnswerStream = {
        ...answer,
        head: (status, headers) => answer.head(status, [...cors, ...headers]),
      };
      const redirect = redirectOf(request);
      if (redirect !== undefined) return answerAtOnce(withCors, redirect);
      return front.serve(request.isWebSocket === true ? asPost(request, admission.isTrusted) : request, withCors);
    },
    mayUpgrade: (request) => {
      const owner = find(request.path);
      if (owner?.front.takesWebSockets !== true) return false;
      return owner.check(request).kind === "admitted" && redirectOf(request) === undefined;
    },
  };
}

/** The response to HEAD is complete with its head, also where that to GET would never end. */
function headOnly(answer: AnswerStream): AnswerStream {
  const head: AnswerStream["head"] = (status, headers) => {
    answer.head(status, headers);
    answer.end();
  };
  return { ...answer, head, write: () => {}, end: () => {} };
}

function answerAtOnce(answer: AnswerStream, response: HandlerResponse): BodyTaker {
  respondTo(answer, response);
  return NO_BODY;
}

/** What `--listen-metrics-urls` serve. */
export function metricsHandlers(deps: HealthDeps): Handler {
  return route(new Map<string, Handler>([...healthHandlers(deps), ["/metrics", metricsHandler(deps)]]));
}

/** Answers with the handler of exactly this path. */
export function route(handlers: ReadonlyMap<string, Handler>): Handler {
  return (request, respond) => {
    const handler = handlers.get(request.path);
    if (handler !== undefined) return handler(request, respond);
    // Only OPTIONS may ask about the server as a whole (RFC 9112 section 3.2.4).
    if (request.path === "*")
      respond(request.method === "OPTIONS" ? { status: 200, headers: [], body: "" } : badRequest());
    else respond(redirectOf(request, handlers.has(`${request.path}/`)) ?? notFound());
  };
}

/** Any method will do, as in etcd. */
function metricsHandler({ server, metrics, logger }: HealthDeps): Handler {
  return (_request, respond) => {
    metrics.scrape.inFlight++;
    try {
      const body = server.metricsText();
      metrics.scrape.successes++;
      respond({ status: 200, headers: [["Content-Type", EXPOSITION_CONTENT_TYPE]], body, isCompressible: true });
    } catch (error) {
      metrics.scrape.failures++;
      logger.error(`gathering metrics failed: ${messageOf(error)}`);
      respond(textLine(500, "An error has occurred while serving metrics"));
    } finally {
      metrics.scrape.inFlight--;
    }
  };
}

function controlAccess(handler: Handler, check: AccessCheck): Handler {
  return (request, respond) => {
    const admission = check(request);
    if (admission.kind === "answered") return respond(admission.response);
    const { cors } = admission;
    handler(request, (response) => respond({ ...response, headers: [...cors, ...response.headers] }));
  };
}
