/** One member as `quorate migrate check` asks it: calls and pages, each with an answer or a reason within a bounded time. */
import { get as getPlain, type IncomingMessage } from "node:http";
import { get as getSecure } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import type { ConnectionOptions } from "node:tls";
import { formatGoDuration, type MemberUrl } from "@quorate/flags";
import { GrpcClient, type Metadata, type MethodDescriptor, NO_METADATA, StatusCode } from "@quorate/grpc";
import { clientOptions, lookup } from "@quorate/tls";
import type { Connection } from "./command.ts";
import { plainFault } from "./fault.ts";
import type { Answer, ClockRange } from "./observations.ts";

export type Page = { readonly status: number; readonly text: string; readonly clock: ClockRange | undefined };

const MAX_PAGE_BYTES = 16 * 1024 * 1024;
/** A member knows a new login as soon as it has applied it, which may be a moment later than where the login was. */
const TOKEN_UNKNOWN = /invalid auth token/;
const TOKEN_TRIES = 20;
const TOKEN_PAUSE_MS = 100;
/** The Date header has whole seconds. */
const DATE_STEP_MS = 1_000;

export class MemberCalls {
  readonly url: MemberUrl;
  readonly #connection: Connection;
  readonly #metadata: Metadata;
  readonly #tls: ConnectionOptions | undefined;
  readonly #client: GrpcClient;
  #lost = "";

  /** @param metadata says who asks */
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

  async ask<Req, Res>(
    method: MethodDescriptor<Req, Res>,
    request: Req,
    timeoutMs: number = this.#connection.answerTimeoutMs,
  ): Promise<Answer<Res>> {
    for (let tries = 1; ; tries++) {
      const answer = await this.#askOnce(method, request, timeoutMs);
      if ("value" in answer || !TOKEN_UNKNOWN.test(answer.fault) || tries === TOKEN_TRIES) return answer;
      await sleep(TOKEN_PAUSE_MS);
    }
  }

  #askOnce<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req, timeoutMs: number): Promise<Answer<Res>> {
    const options = { metadata: this.#metadata, timeoutMs };
    return new Promise((resolve) => {
      this.#client.unary(method, request, options, ({ code, message }, response) => {
        if (response !== undefined) resolve({ value: response });
        else if (code === StatusCode.DeadlineExceeded)
          resolve({ fault: `no answer within ${formatGoDuration(timeoutMs)}` });
        else resolve({ fault: plainFault(this.#lost || message || `gRPC status ${code}`) });
      });
    });
  }

  /** Undefined where nobody serves pages to clients. */
  async page(path: string): Promise<Page | undefined> {
    const { host, port } = this.url;
    const signal = AbortSignal.timeout(this.#connection.answerTimeoutMs);
    const place = { host, port, lookup, path, agent: false, signal };
    const sentMs = Date.now();
    try {
      const answer = await new Promise<IncomingMessage>((resolve, reject) => {
        const request =
          this.#tls === undefined
            ? getPlain(place, resolve)
            : getSecure({ ...place, ...this.#tls, ...clientOptions(this.#tls) }, resolve);
        request.on("error", reject);
      });
      const clock = clockOf(answer.headers.date, { sentMs, receivedMs: Date.now() });
      return { status: answer.statusCode ?? 0, text: await textOf(answer), clock };
    } catch {
      // Members may serve their pages elsewhere, or to nobody.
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

/** When the answer was on its way, the member's clock was somewhere within the second of its Date header. */
export function clockOf(
  date: string | undefined,
  { sentMs, receivedMs }: { readonly sentMs: number; readonly receivedMs: number },
): ClockRange | undefined {
  const dateMs = Date.parse(date ?? "");
  return Number.isNaN(dateMs) ? undefined : { leastMs: dateMs - receivedMs, mostMs: dateMs + DATE_STEP_MS - sentMs };
}

async function textOf(answer: AsyncIterable<Buffer>): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of answer) {
    length += chunk.length;
    if (length > MAX_PAGE_BYTES) throw new Error("the page is too long");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString("utf8");
}
