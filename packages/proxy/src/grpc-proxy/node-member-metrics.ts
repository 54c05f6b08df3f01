/** Serves the proxy's /metrics endpoint, which forwards the metrics of one member. */
import { get as getPlain, type IncomingMessage } from "node:http";
import { get as getSecure } from "node:https";
import type { MemberUrl } from "@quorate/flags";
import { type Handler, textLine } from "@quorate/http";
import { clientOptions, lookup } from "@quorate/tls";
import type { MemberCredentials } from "./node-members.ts";

const TIMEOUT_MS = 5_000;
const MAX_BYTES = 64 * 1024 * 1024;
const CONTENT_TYPE = "text/plain; version=0.0.4";

/** Always uses the first member that responds, because values from alternating members would not form a time series. */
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
    try {
      return await fetchMetrics(endpoint, credentials);
    } catch {
      // Try the next member.
    }
  }
  return undefined;
}

async function fetchMetrics(
  { secure, host, port, socket }: MemberUrl,
  credentials: MemberCredentials,
): Promise<Uint8Array> {
  const address = socket === undefined ? { host, port, lookup } : { socketPath: socket };
  const options = { ...address, path: "/metrics", agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const tls = secure ? credentials() : {};
    const request = secure
      ? getSecure({ ...options, ...tls, ...clientOptions(tls) }, resolve)
      : getPlain(options, resolve);
    request.on("error", reject);
  });
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > MAX_BYTES) throw new Error("the response is too large");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
