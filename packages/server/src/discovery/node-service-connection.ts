/**
 * The client for a discovery service and for --join. This file is bundled separately, so that members that use neither
 * do not load the client. The bundle has its own copy of every class, so check its errors by code, not by `instanceof`.
 */
import type { ConnectionOptions } from "node:tls";
import { ClientCore, grpcDial, realHost } from "@quorate/client";
import type { RemoteCluster } from "./discovery.ts";

/** gRPC servers refuse more frequent keepalive pings. */
const MIN_KEEPALIVE_MS = 10_000;

/** The client fails fast, so that an unreachable service shows in the log instead of being waited for in silence. */
export function connectTo(service: RemoteCluster, tls: ConnectionOptions): ClientCore {
  const { endpoints, user, password, dialTimeoutMs, requestTimeoutMs, keepaliveTimeMs, keepaliveTimeoutMs } = service;
  const keepalive = { intervalMs: Math.max(keepaliveTimeMs, MIN_KEEPALIVE_MS), timeoutMs: keepaliveTimeoutMs };
  return new ClientCore(
    {
      endpoints: endpoints.map(({ text }) => text),
      credentials: user === "" ? { kind: "none" } : { kind: "password", user, password },
      timeoutMs: requestTimeoutMs,
      dialTimeoutMs,
      failsFast: true,
      sync: undefined,
    },
    realHost,
    grpcDial({ tls: () => tls, keepalive }),
  );
}
