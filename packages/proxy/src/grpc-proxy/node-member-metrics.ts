/** Serves the proxy's /metrics endpoint, which forwards the metrics of one member. */

import { httpGet } from "@quorate/client";
import type { MemberUrl } from "@quorate/flags";
import { type Handler, textLine } from "@quorate/http";
import type { MemberCredentials } from "./node-members.ts";

const TIMEOUT_MS = 5_000;
const MAX_BYTES = 64 * 1024 * 1024;
const CONTENT_TYPE = "text/plain; version=0.0.4";

/** Serves the metrics of the first reachable member. Alternating between members would mix their time series. */
export function memberMetrics(endpoints: () => readonly MemberUrl[], credentials: MemberCredentials): Handler {
  // Concurrent requests share one fetch; otherwise each would take a file descriptor.
  let fetching: Promise<Uint8Array | undefined> | undefined;
  return (_request, respond) => {
    fetching ??= firstMetrics(endpoints(), credentials).finally(() => {
      fetching = undefined;
    });
    void fetching.then((body) => {
      if (body === undefined) respond(textLine(500, "Internal server error"));
      else respond({ status: 200, headers: [["Content-Type", CONTENT_TYPE]], body, isCompressible: true });
    });
  };
}

async function firstMetrics(
  endpoints: readonly MemberUrl[],
  credentials: MemberCredentials,
): Promise<Uint8Array | undefined> {
  for (const endpoint of endpoints) {
    const tls = endpoint.secure ? credentials() : undefined;
    const reply = await httpGet(endpoint, "/metrics", { tls, timeoutMs: TIMEOUT_MS, maxBytes: MAX_BYTES });
    if (reply !== undefined) return reply.body;
  }
  return undefined;
}
