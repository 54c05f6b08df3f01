/** Creates the client through which the proxy reaches the members. That client does not log in as any user. */
import type { ConnectionOptions } from "node:tls";
import {
  ClientCore,
  type ClientError,
  type EndpointStatus,
  type GrpcChannel,
  grpcDial,
  realHost,
} from "@quorate/client";
import { type MemberUrl, textsOf } from "@quorate/flags";
import type { Turn } from "@quorate/grpc";
import { renewedTls } from "@quorate/http";
import type { StructuredLogger } from "@quorate/telemetry";
import type { Credentials } from "@quorate/tls";
import type { MemberSide, ProxyRequest } from "./request.ts";

/** Returns the TLS options for one connection. */
export type MemberCredentials = () => Pick<ConnectionOptions, "cert" | "key" | "ca" | "rejectUnauthorized">;

export type MembersDeps = {
  readonly credentials: MemberCredentials;
  readonly turn: Turn;
  readonly logger: StructuredLogger;
};

/** The most that the proxy buffers for each call or watch of a slow client. */
const STREAM_WINDOW_BYTES = 256 * 1024;
const TIMEOUT_MS = 10_000;

export function connectMembers(
  endpoints: readonly MemberUrl[],
  { members: { pings, maxReceiveBytes }, syncIntervalMs: intervalMs }: ProxyRequest,
  { credentials, turn, logger }: MembersDeps,
): ClientCore<GrpcChannel> {
  const urls = textsOf(endpoints);
  const onSynced = syncLog(urls, () => core.pool.statuses.map(({ url }) => url), logger);
  const limits = { streamWindowBytes: STREAM_WINDOW_BYTES };
  const core: ClientCore<GrpcChannel> = new ClientCore(
    {
      endpoints: urls,
      credentials: { kind: "none" },
      timeoutMs: TIMEOUT_MS,
      sync: intervalMs > 0 ? { intervalMs, mode: "replace", onSynced } : undefined,
      alwaysChecksLeader: true,
      onEndpointChange: endpointLog(logger),
    },
    realHost,
    grpcDial({ tls: credentials, keepalive: pings, limits, maxReceiveBytes, turn }),
  );
  logMismatches(core, logger);
  return core;
}

/**
 * Logs an error if the endpoints belong to different clusters. Only the log shows this cause, because the proxy's
 * clients are just told that no member is available.
 */
function logMismatches(core: ClientCore<GrpcChannel>, logger: StructuredLogger): void {
  core.history.doubted(() => {
    logMismatches(core, logger);
    const { mismatch } = core.history;
    if (mismatch !== undefined) logger.error("refusing all calls", { error: mismatch.message });
  });
}

export function memberCredentials(side: MemberSide, logger: StructuredLogger): MemberCredentials {
  const source: () => Credentials = side.tls === undefined ? () => ({}) : renewedTls(side.tls, logger).dialling;
  const rejectUnauthorized = !side.skipsVerification;
  return () => ({ ...given(source()), rejectUnauthorized });
}

function given({ cert, key, ca }: Credentials): Pick<ConnectionOptions, "cert" | "key" | "ca"> {
  return {
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(ca === undefined ? {} : { ca }),
  };
}

/** Logs only the first of a series of failed connection attempts. */
function endpointLog(logger: StructuredLogger): (status: EndpointStatus) => void {
  const states = new Map<string, EndpointStatus["state"]>();
  return ({ url: endpoint, state, isLearner, isLeaderless, problem: error }) => {
    const before = states.get(endpoint);
    states.set(endpoint, state);
    if (state === "ready" && isLeaderless) logger.warn("a member has no leader; preferring the others", { endpoint });
    else if (state === "ready") logger.info("connected to a member", { endpoint, "is-learner": isLearner });
    else if (state === "unresponsive") logger.warn("a member does not respond", { endpoint });
    else if (before === undefined) logger.warn("a member is unreachable; retrying", { endpoint, error });
    else if (before !== "down") logger.warn("lost the connection to a member", { endpoint, error });
  };
}

function syncLog(
  first: readonly string[],
  current: () => string[],
  logger: StructuredLogger,
): (error: ClientError | undefined) => void {
  let logged = [...first].sort();
  return (error) => {
    if (error !== undefined) return logger.warn("cannot read the member list; retrying", { error: error.message });
    const endpoints = current().sort();
    if (endpoints.join() !== logged.join()) logger.info("the members changed", { endpoints });
    logged = endpoints;
  };
}
