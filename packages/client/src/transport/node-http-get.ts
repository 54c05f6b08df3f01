/** Reads one of a member's HTTP endpoints, for facts that gRPC does not report. */
import type { IncomingMessage } from "node:http";
import type { ConnectionOptions } from "node:tls";
import { ChunkQueue, MAX_TIMER_MS, type MemberUrl } from "@quorate/base";
import { clientOptions, lookup } from "@quorate/tls";

export type HttpReply = {
  readonly status: number;
  readonly body: Uint8Array;
  readonly text: string;
  /** The Date header, and when it arrived. */
  readonly date: string | undefined;
  readonly receivedMs: number;
};

type GetOptions = {
  readonly tls: ConnectionOptions | undefined;
  readonly timeoutMs: number;
  /** A longer body fails the request. */
  readonly maxBytes?: number;
};

const DEFAULT_MAX_BYTES = 16 * 1024 * 1024;

/** Returns undefined if the request fails. A member may serve HTTP on another port, or not at all. */
export async function httpGet(
  { host, port, socket, secure }: MemberUrl,
  path: string,
  { tls = {}, timeoutMs, maxBytes = DEFAULT_MAX_BYTES }: GetOptions,
): Promise<HttpReply | undefined> {
  const address = socket === undefined ? { host, port, lookup } : { socketPath: socket };
  const options = {
    ...address,
    path,
    agent: false,
    signal: AbortSignal.timeout(Math.min(Math.ceil(timeoutMs), MAX_TIMER_MS)),
  };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const request = secure
        ? process.getBuiltinModule("node:https").get({ ...options, ...tls, ...clientOptions(tls) }, resolve)
        : process.getBuiltinModule("node:http").get(options, resolve);
      request.on("error", reject);
    });
    const receivedMs = Date.now();
    const body = await bodyOf(response, maxBytes);
    return { status: response.statusCode ?? 0, body, text: body.toString(), date: response.headers.date, receivedMs };
  } catch {
    return undefined;
  }
}

async function bodyOf(body: AsyncIterable<Buffer>, maxBytes: number): Promise<Buffer> {
  const chunks = new ChunkQueue();
  for await (const chunk of body) {
    if (chunks.byteLength + chunk.length > maxBytes) throw new Error("the response is too large");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks.drain());
}
