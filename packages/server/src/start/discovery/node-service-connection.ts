/**
 * The client that discovery and --join use. This file is bundled separately, so that a member loads the client only
 * when needed. The separate bundle has its own copy of every class. So `instanceof` does not work on this client's
 * errors, and callers must check the error code instead.
 */
import type { ConnectionOptions } from "node:tls";
import { ClientCore, grpcDial, realHost } from "@quorate/client";
import type { RemoteCluster } from "./discovery.ts";

/** gRPC servers refuse more frequent keepalive pings. */
const MIN_KEEPALIVE_MS = 10_000;

/**
 * Creates a client whose calls fail at once if the service is unreachable. The caller can then log the failure, instead
 * of waiting silently.
 */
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
