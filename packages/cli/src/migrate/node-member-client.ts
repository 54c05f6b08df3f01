/** How `quorate migrate check` queries one member: with the client library, and with HTTP GET. Errors become text. */
import { X509Certificate } from "node:crypto";
import type { ConnectionOptions } from "node:tls";
import {
  ClientCore,
  type ClientError,
  type Credentials,
  grpcDial,
  httpGet,
  type RpcMethod,
  realHost,
} from "@quorate/client";
import { formatGoDuration, type MemberUrl } from "@quorate/flags";
import { hasWeakKey, isSignedByWeakKey } from "@quorate/tls";
import { chainAt } from "../ctl/status/node-certificates.ts";
import type { ClockRange, Result, Weakness } from "./cluster-view.ts";
import type { Connection } from "./command.ts";

export type HttpResponse = { readonly status: number; readonly text: string; readonly clock: ClockRange | undefined };

/** The resolution of the Date header. */
const DATE_STEP_MS = 1_000;
/** Text replacements that make the client's error messages mention this command's flags. */
const FLAG_HINTS: readonly (readonly [from: string, to: string])[] = [
  ["a trusted client certificate", "a trusted certificate: see --cert and --key"],
  ["a trusted CA", "a CA in --cacert"],
];

export class MemberClient {
  readonly url: MemberUrl;
  readonly #connection: Connection;
  readonly #tls: ConnectionOptions | undefined;
  readonly #core: ClientCore;

  constructor(url: MemberUrl, connection: Connection, credentials: Credentials) {
    const { dialTimeoutMs, commandTimeoutMs: timeoutMs } = connection;
    const tls = tlsOf(connection);
    this.url = url;
    this.#connection = connection;
    this.#tls = url.secure ? tls : undefined;
    const options = { endpoints: [url.text], credentials, timeoutMs, dialTimeoutMs, failsFast: true, sync: undefined };
    this.#core = new ClientCore(options, realHost, grpcDial({ tls: () => tls }));
  }

  call<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    timeoutMs: number = this.#connection.commandTimeoutMs,
  ): Promise<Result<Res>> {
    const call = this.#core.call(method, request, { timeoutMs });
    return new Promise((resolve) => {
      call((result) =>
        resolve(result.error === undefined ? result : { error: this.#explain(result.error, timeoutMs) }),
      );
    });
  }

  /** Sends an HTTP GET to the member. Resolves to undefined if the request fails. */
  async get(path: string): Promise<HttpResponse | undefined> {
    const sentMs = Date.now();
    const reply = await httpGet(this.url, path, { tls: this.#tls, timeoutMs: this.#connection.commandTimeoutMs });
    if (reply === undefined) return undefined;
    const { status, text, date, receivedMs } = reply;
    return { status, text, clock: clockOf(date, { sentMs, receivedMs }) };
  }

  /** Reads the chain at one of the member's ports, and returns its weakness. */
  async weaknessAt(url: MemberUrl, use: "server" | "peer"): Promise<Weakness | undefined> {
    // At its usual level of security, OpenSSL could end the handshake before we see a weak certificate.
    const tls = { ...(use === "server" && this.#tls), ca: "", ciphers: "DEFAULT@SECLEVEL=0" };
    const presented = await chainAt(url, use, { tls, timeoutMs: this.#connection.dialTimeoutMs });
    const chain = presented.map((der) => new X509Certificate(der));
    if (hasWeakKey(chain.join("\n"))) return "key";
    const index = chain.findIndex(isSignedByWeakKey);
    if (index < 0) return undefined;
    return index === 0 ? "issuer" : "root";
  }

  close(): void {
    this.#core.pool.close();
  }

  /** Describes a failed call. The text leaves out the endpoint, because the report already names the member. */
  #explain({ code, reason, message, cause }: ClientError, timeoutMs: number): string {
    const [endpoint] = this.#core.pool.statuses;
    if (endpoint?.state === "down")
      return FLAG_HINTS.reduce((text, [from, to]) => text.replace(from, to), endpoint.problem);
    const isUnsent = code === "Unavailable" && cause === undefined;
    if (isUnsent && endpoint?.state === "ready" && endpoint.isLearner)
      return "etcdserver: rpc not supported for learner";
    return isUnsent || reason === "Timeout" ? `no response within ${formatGoDuration(timeoutMs)}` : message;
  }
}

function tlsOf({ tls, skipsVerification, serverName }: Connection): ConnectionOptions {
  const checks = {
    rejectUnauthorized: !skipsVerification,
    ...(serverName !== undefined && { servername: serverName }),
  };
  return tls === undefined ? checks : { cert: tls.cert, key: tls.key, ca: tls.ca, ...checks };
}

/**
 * Returns bounds on how far the member's clock is ahead of ours. The member wrote the Date header at some time between
 * `sentMs` and `receivedMs`, and rounded it down to a whole second.
 */
export function clockOf(
  date: string | undefined,
  { sentMs, receivedMs }: { readonly sentMs: number; readonly receivedMs: number },
): ClockRange | undefined {
  const dateMs = Date.parse(date ?? "");
  return Number.isNaN(dateMs) ? undefined : { leastMs: dateMs - receivedMs, mostMs: dateMs + DATE_STEP_MS - sentMs };
}
