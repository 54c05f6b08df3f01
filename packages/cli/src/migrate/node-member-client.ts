/** The client of `quorate migrate check` for one member: gRPC calls and HTTP requests, each with a timeout. */
import { get as getPlain, type IncomingMessage } from "node:http";
import { get as getSecure } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import type { ConnectionOptions } from "node:tls";
import { formatGoDuration, type MemberUrl } from "@quorate/flags";
import { GrpcClient, type Metadata, type MethodDescriptor, NO_METADATA, StatusCode } from "@quorate/grpc";
import { clientOptions, lookup } from "@quorate/tls";
import type { ClockRange, Result } from "./cluster-view.ts";
import type { Connection } from "./command.ts";

export type HttpResponse = { readonly status: number; readonly text: string; readonly clock: ClockRange | undefined };

const MAX_BODY_BYTES = 16 * 1024 * 1024;
/** A member accepts a new token once it has applied the login, which may be later than the member that issued it. */
const TOKEN_UNKNOWN = /invalid auth token/;
const TOKEN_TRIES = 20;
const TOKEN_PAUSE_MS = 100;
/** The resolution of the Date header. */
const DATE_STEP_MS = 1_000;

export class MemberClient {
  readonly url: MemberUrl;
  readonly #connection: Connection;
  readonly #metadata: Metadata;
  readonly #tls: ConnectionOptions | undefined;
  readonly #client: GrpcClient;
  #lost = "";

  /** `metadata` carries the auth token. */
  constructor(url: MemberUrl, connection: Connection, metadata: Metadata = NO_METADATA) {
    const { host, port, secure } = url;
    this.url = url;
    this.#connection = connection;
    this.#metadata = metadata;
    this.#tls = secure ? credentialsOf(connection) : undefined;
    this.#client = new GrpcClient({
      host,
      port,
      ...(this.#tls === undefined ? {} : { tls: this.#tls }),
      connectMs: connection.dialTimeoutMs,
      onClosed: (why) => {
        this.#lost = why;
      },
    });
  }

  async call<Req, Res>(
    method: MethodDescriptor<Req, Res>,
    request: Req,
    timeoutMs: number = this.#connection.commandTimeoutMs,
  ): Promise<Result<Res>> {
    for (let tries = 1; ; tries++) {
      const result = await this.#callOnce(method, request, timeoutMs);
      if ("value" in result || !TOKEN_UNKNOWN.test(result.error) || tries === TOKEN_TRIES) return result;
      await sleep(TOKEN_PAUSE_MS);
    }
  }

  #callOnce<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req, timeoutMs: number): Promise<Result<Res>> {
    const options = { metadata: this.#metadata, timeoutMs };
    return new Promise((resolve) => {
      this.#client.unary(method, request, options, ({ code, message }, response) => {
        if (response !== undefined) resolve({ value: response });
        else if (code === StatusCode.DeadlineExceeded)
          resolve({ error: `no response within ${formatGoDuration(timeoutMs)}` });
        else resolve({ error: explainError(this.#lost || message || `gRPC status ${code}`) });
      });
    });
  }

  /** Undefined if the request fails. */
  async get(path: string): Promise<HttpResponse | undefined> {
    const { host, port } = this.url;
    const signal = AbortSignal.timeout(this.#connection.commandTimeoutMs);
    const options = { host, port, lookup, path, agent: false, signal };
    const sentMs = Date.now();
    try {
      const result = await new Promise<IncomingMessage>((resolve, reject) => {
        const request =
          this.#tls === undefined
            ? getPlain(options, resolve)
            : getSecure({ ...options, ...this.#tls, ...clientOptions(this.#tls) }, resolve);
        request.on("error", reject);
      });
      const clock = clockOf(result.headers.date, { sentMs, receivedMs: Date.now() });
      return { status: result.statusCode ?? 0, text: await textOf(result), clock };
    } catch {
      // A member may serve HTTP on another port, or not at all.
      return undefined;
    }
  }

  close(): void {
    this.#client.close();
  }
}

function credentialsOf({ tls, skipsVerification }: Connection): ConnectionOptions {
  const rejectUnauthorized = !skipsVerification;
  return tls === undefined ? { rejectUnauthorized } : { cert: tls.cert, key: tls.key, ca: tls.ca, rejectUnauthorized };
}

/** At some time during the request, the member's clock was within the second of its Date header. */
export function clockOf(
  date: string | undefined,
  { sentMs, receivedMs }: { readonly sentMs: number; readonly receivedMs: number },
): ClockRange | undefined {
  const dateMs = Date.parse(date ?? "");
  return Number.isNaN(dateMs) ? undefined : { leastMs: dateMs - receivedMs, mostMs: dateMs + DATE_STEP_MS - sentMs };
}

async function textOf(result: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of result) {
    length += chunk.length;
    if (length > MAX_BODY_BYTES) throw new Error("the response is too large");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString("utf8");
}

const CAUSES: readonly (readonly [pattern: RegExp, words: string])[] = [
  [/^frame of /, "not an etcd endpoint: it does not speak gRPC"],
  [/^the other end closed the connection$/, "it closed the connection: check whether it uses http or https"],
  [/RST_STREAM with error code: CANCEL$/, "timed out"],
  [/wrong version number/, "it does not use TLS: use http"],
  [/alert certificate required|alert bad certificate/, "it requires a trusted certificate: see --cert and --key"],
  [/issuer certificate|self-signed|verify the first/, "its certificate is not signed by a CA in --cacert"],
];

/** Rewords a connection error to say what to do. Other errors are returned unchanged. */
function explainError(message: string): string {
  const bare = message.replace(/^connection lost: /, "");
  return CAUSES.find(([pattern]) => pattern.test(bare))?.[1] ?? bare;
}
