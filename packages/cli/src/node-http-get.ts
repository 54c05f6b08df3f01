/** Reads one of a member's HTTP endpoints, for facts that gRPC does not report. */
import type { IncomingMessage } from "node:http";
import type { ConnectionOptions } from "node:tls";
import type { MemberUrl } from "@quorate/base";
import { clientOptions, lookup } from "@quorate/tls";

export type HttpReply = {
  readonly status: number;
  readonly body: Uint8Array;
  readonly text: string;
  /** The Date header, and when it arrived. */
  readonly date: string | undefined;
  readonly receivedMs: number;
};

const MAX_BODY_BYTES = 16 * 1024 * 1024;

/** Undefined if the request fails: a member may serve HTTP on another port, or not at all. */
export async function httpGet(
  { host, port, socket, secure }: MemberUrl,
  path: string,
  { tls = {}, timeoutMs }: { readonly tls: ConnectionOptions | undefined; readonly timeoutMs: number },
): Promise<HttpReply | undefined> {
  const address = socket === undefined ? { host, port, lookup } : { socketPath: socket };
  const options = {
    ...address,
    path,
    agent: false,
    signal: AbortSignal.timeout(Math.min(Math.ceil(timeoutMs), 2 ** 31 - 1)),
  };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const request = secure
        ? process.getBuiltinModule("node:https").get({ ...options, ...tls, ...clientOptions(tls) }, resolve)
        : process.getBuiltinModule("node:http").get(options, resolve);
      request.on("error", reject);
    });
    const receivedMs = Date.now();
    const body = await bodyOf(response);
    return { status: response.statusCode ?? 0, body, text: body.toString(), date: response.headers.date, receivedMs };
  } catch {
    return undefined;
  }
}

async function bodyOf(body: AsyncIterable<Buffer>): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of body) {
    length += chunk.length;
    if (length > MAX_BODY_BYTES) throw new Error("the response is too large");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
