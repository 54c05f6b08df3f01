/** Routes the client port and the metrics port to their handlers, after the checks of `access.ts`. */
import { fail, idToHex, messageOf } from "@quorate/base";
import { STATE_PATH } from "@quorate/control";
import { redactCommandLine } from "@quorate/flags";
import {
  type AccessCheck,
  type AccessOptions,
  type AccessRules,
  accessCheck,
  asPost,
  badRequest,
  type CorsHeaders,
  getOnly,
  type Handler,
  json,
  jsonString,
  notFound,
  type ResponseStream,
  redirectOf,
  respondNow,
  type StreamedPaths,
  textLine,
} from "@quorate/http";
import { encodeReportedMember } from "@quorate/proto";
import { EXPOSITION_CONTENT_TYPE } from "@quorate/telemetry";
import type { EndpointSource, RaftStatus } from "./handled-server.ts";
import { type HealthDeps, healthHandlers } from "./health-handlers.ts";
import { loggingV2Calls } from "./v2-log.ts";

export type { AccessRules, CorsHeaders };

/**
 * Returns the handler for the client port's endpoints other than gRPC.
 * @param more additional endpoints that flags have enabled.
 * @param otherwise handles all paths that match no endpoint.
 */
export function clientHandlers(
  deps: HealthDeps,
  rules: AccessRules,
  more: readonly (readonly [path: string, handler: Handler])[] = [],
  otherwise?: Handler,
): Handler {
  const routed = route(new Map([...clientEndpoints(deps), ...more]), otherwise);
  return controlAccess(loggingV2Calls(routed, deps.logger), accessCheck(rules));
}

/** Returns the endpoints that are always enabled, keyed by path. tools/reference/endpoints.ts describes them. */
export function clientEndpoints(deps: HealthDeps): ReadonlyMap<string, Handler> {
  return new Map<string, Handler>([
    ...healthHandlers(deps),
    ["/metrics", metricsHandler(deps)],
    ["/version", versionHandler(deps.server)],
    [STATE_PATH, stateHandler(deps.server)],
    ["/debug/vars", debugVarsHandler(deps.server)],
  ]);
}

/** An API that is served over plain HTTP, such as the JSON gateway or /kv/. */
export type HttpFront = Pick<StreamedPaths, "owns" | "serve"> & {
  /** Whether a WebSocket may carry its requests. */
  readonly acceptsWebSockets: boolean;
} & AccessOptions;

/** Headers of error responses, which cross-origin pages may also read. */
const REFUSAL_HEADERS: readonly string[] = ["allow", "retry-after", "www-authenticate"];

/** Routes the client port's streaming APIs, such as /v3/ and /kv/, with the same access checks as its other paths. */
export function clientStreams(fronts: readonly HttpFront[], rules: AccessRules): StreamedPaths {
  const guarded = fronts.map((front) => {
    const { sent = [], read = [] } = front.corsHeaders ?? {};
    const corsHeaders = { sent, read: [...read, ...REFUSAL_HEADERS] };
    return { front, check: accessCheck(rules, { corsHeaders, getsKeys: front.getsKeys === true }) };
  });
  const find = (path: string): (typeof guarded)[number] | undefined => guarded.find(({ front }) => front.owns(path));
  return {
    owns: (path) => find(path) !== undefined,
    serve: (request, given) => {
      const stream = request.method === "HEAD" ? headOnly(given) : given;
      const { front, check } = find(request.path) ?? fail(`${request.path} has an owner`);
      const admission = check(request);
      if (admission.kind === "handled") return respondNow(stream, admission.response);
      const { cors } = admission;
      const withCors: ResponseStream = {
        ...stream,
        head: (status, headers) => stream.head(status, [...cors, ...headers]),
      };
      const redirect = redirectOf(request);
      if (redirect !== undefined) return respondNow(withCors, redirect);
      return front.serve(request.isWebSocket === true ? asPost(request, admission.isTrusted) : request, withCors);
    },
    mayUpgrade: (request) => {
      const owner = find(request.path);
      if (owner?.front.acceptsWebSockets !== true) return false;
      return owner.check(request).kind === "admitted" && redirectOf(request) === undefined;
    },
  };
}

/** A response to HEAD ends after its headers, even if the response to GET would never end. */
function headOnly(stream: ResponseStream): ResponseStream {
  const head: ResponseStream["head"] = (status, headers) => {
    stream.head(status, headers);
    stream.end();
  };
  return { ...stream, head, write: () => {}, end: () => {} };
}

/** The endpoints of `--listen-metrics-urls`. */
export function metricsHandlers(deps: HealthDeps): Handler {
  return route(new Map<string, Handler>([...healthHandlers(deps), ["/metrics", metricsHandler(deps)]]));
}

/** Routes by exact path. */
export function route(
  handlers: ReadonlyMap<string, Handler>,
  otherwise: Handler = (_request, respond) => respond(notFound()),
): Handler {
  return (request, respond) => {
    const handler = handlers.get(request.path);
    if (handler !== undefined) return handler(request, respond);
    // Only OPTIONS may target the server as a whole (RFC 9112 section 3.2.4).
    if (request.path === "*")
      return respond(request.method === "OPTIONS" ? { status: 200, headers: [], body: "" } : badRequest());
    const redirect = redirectOf(request, handlers.has(`${request.path}/`));
    if (redirect === undefined) otherwise(request, respond);
    else respond(redirect);
  };
}

/** Serves /metrics. As in etcd, any HTTP method is accepted. */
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

export function controlAccess(handler: Handler, check: AccessCheck): Handler {
  return (request, respond) => {
    const admission = check(request);
    if (admission.kind === "handled") return respond(admission.response);
    const { cors } = admission;
    handler(request, (response) => respond({ ...response, headers: [...cors, ...response.headers] }));
  };
}

/** /version reports this as the cluster version until the members have agreed on one. */
const UNDECIDED = "not_decided";

/**
 * Serves /version on both the client port and the peer port. Members poll each other's version on the peer port. The
 * response has a `disk` field only while disk space is low.
 */
export function versionHandler(
  server: Pick<EndpointSource, "serverVersion" | "clusterVersion" | "storageVersion" | "shortDisk">,
): Handler {
  return getOnly((_request, respond) => {
    const storage = server.storageVersion();
    const fields = [
      `"etcdserver":${jsonString(server.serverVersion)}`,
      `"etcdcluster":${jsonString(server.clusterVersion() ?? UNDECIDED)}`,
    ];
    if (storage !== undefined) fields.push(`"storage":${jsonString(storage)}`);
    if (server.shortDisk?.() !== undefined) fields.push('"disk":"low"');
    respond(json(200, `{${fields.join(",")}}`));
  });
}

/**
 * Serves the member's state report. No login is required: the report must be available when the cluster cannot commit,
 * and logins fail in that state.
 */
function stateHandler(server: EndpointSource): Handler {
  return getOnly((_request, respond) => {
    const state = server.ownState?.();
    if (state === undefined) return respond(notFound());
    respond({ status: 200, headers: [["Content-Type", "application/protobuf"]], body: encodeReportedMember(state) });
  });
}

/** /debug/vars: the variables of Go's expvar that have an equivalent here. */
function debugVarsHandler(server: EndpointSource): Handler {
  return getOnly((_request, respond) => {
    const cmdline = `[${redactCommandLine(server.commandLine).map(jsonString).join(",")}]`;
    respond({
      status: 200,
      headers: [["Content-Type", "application/json; charset=utf-8"]],
      body: `{\n"cmdline": ${cmdline},\n"raft.status": ${formatRaftStatus(server.raftStatus())}\n}\n`,
    });
  });
}

/** Raft's status as etcd writes it: ids in hexadecimal. */
export function formatRaftStatus(status: RaftStatus): string {
  const progress = Array.from(
    status.progress,
    ([id, { match, next, state }]) => `"${idToHex(id)}":{"match":${match},"next":${next},"state":${jsonString(state)}}`,
  );
  return (
    `{"id":"${idToHex(status.id)}","term":${status.term},"vote":"${idToHex(status.vote)}","commit":${status.commit},` +
    `"lead":"${idToHex(status.lead)}","raftState":${jsonString(status.raftState)},"applied":${status.applied},` +
    `"progress":{${progress.join(",")}},"leadtransferee":"${idToHex(status.leadTransferee)}"}`
  );
}
