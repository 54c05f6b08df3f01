/** Requests to peers: agents, certificates, deadlines, and the meaning of a response's status. */
import * as http from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { domainToASCII, urlToHttpOptions } from "node:url";
import { isBytes, parseMemberUrl } from "@quorate/base";
import { type Credentials, certificatesIn, clientOptions, lookup, systemResolver } from "@quorate/tls";
import { RafthttpError } from "./errors.ts";
import { DialCauses, type DialObserver, type OnUnreachable } from "./node-dial-causes.ts";
import type { TlsOptions } from "./tls-options.ts";

/** Once this many bytes of an error body are collected, the rest is discarded. */
const MAX_ERROR_BODY_BYTES = 1024;
/**
 * The time allowed for a TLS handshake, as a multiple of the dial timeout. It is longer than the time allowed for
 * connecting, because the host is known to be up by then, and a handshake takes several round trips.
 */
const HANDSHAKE_DIAL_TIMEOUTS = 3;

/** When each pooled connection last had a response. */
const respondedAtMs = new WeakMap<object, number>();

/** Opens requests to peers, over HTTP/1.1 only, on connections that are reused for short requests. */
export type Dialer = {
  /**
   * Opens a request to a peer.
   * @param url The peer's URL. The request's path is in `options`.
   * @param own True for a dedicated new connection, as a stream needs. False to use the connection pool.
   */
  readonly open: (url: string, options: http.RequestOptions, own: boolean) => http.ClientRequest;
  readonly close: () => void;
};

/** The TLS options for dialling a peer. A member without certificates of its own trusts the system's CAs. */
export function secureContextOf(tls: Partial<TlsOptions>): ConnectionOptions & { readonly ALPNProtocols: string[] } {
  const { cert, key, ca, minVersion, maxVersion, ciphers, rules, serverName, verifiesNobody = false } = tls;
  const options = { cert, key, ca: ca === undefined ? ca : certificatesIn(ca), minVersion, maxVersion, ciphers };
  return {
    ...options,
    ...clientOptions(options, rules),
    ...(serverName === undefined ? {} : { servername: serverName }),
    // etcd offers HTTP/2 as well, but peers never use it.
    ALPNProtocols: ["http/1.1"],
    rejectUnauthorized: !verifiesNobody,
  };
}

/**
 * @param dialTimeoutMs a TCP connection that is not established within this time is aborted.
 * @param onUnreachable called once for each reason why a peer does not respond.
 * @param keepAliveMsecs TCP probes a pooled connection after it has been unused for this long.
 */
export function createDialer(
  tls: TlsOptions | undefined,
  dialTimeoutMs: number,
  onUnreachable: OnUnreachable = () => {},
  observer: DialObserver = {},
  keepAliveMsecs = 1_000,
): Dialer {
  const httpAgent = new http.Agent({ keepAlive: true, keepAliveMsecs });
  const causes = new DialCauses(onUnreachable, observer);
  let secure: SecureDials | undefined;
  return {
    open: (url, options, own) => {
      const isSecure = /^(https|unixs):/.test(url);
      // Set up TLS on first use, so that the system's CAs are not read unless a peer URL needs them.
      if (isSecure) secure ??= new SecureDials(tls ?? {}, keepAliveMsecs);
      const request =
        isSecure && secure !== undefined
          ? secure.open(url, options, own)
          : http.request({ ...placeOf(url), ...options, agent: own ? false : httpAgent });
      limitDial(request, isSecure, dialTimeoutMs);
      causes.watch(request, url);
      closeIfRefused(request);
      if (!own) discardIdleIfSilent(request, isSecure && secure ? secure.agent : httpAgent, dialTimeoutMs);
      return request;
    },
    close: () => {
      httpAgent.destroy();
      secure?.close();
    },
  };
}

/**
 * Closes the connection after a 412 or a 503, so that the next request resolves the peer's name again. These statuses
 * can mean that a stale DNS record led to the wrong host, and retries would otherwise reuse that connection forever.
 */
function closeIfRefused(request: http.ClientRequest): void {
  request.prependListener("response", ({ statusCode }) => {
    if (statusCode === 412 || statusCode === 503) request.shouldKeepAlive = false;
  });
}

/**
 * Closes a peer's idle connections if a request to that peer gets no response in time. A firewall that has dropped one
 * idle connection has probably dropped them all, and each dead connection would make another request time out. A
 * connection stays open if it has received a response since the request was sent.
 */
function discardIdleIfSilent(request: http.ClientRequest, agent: http.Agent, ms: number): void {
  request.once("socket", (socket) => {
    const sentMs = performance.now();
    const { remoteAddress, remotePort } = socket;
    const settle = (isSilent: boolean): void => {
      clearTimeout(timer);
      request.off("close", onSilent);
      if (!isSilent) return void respondedAtMs.set(socket, performance.now());
      for (const idle of Object.values(agent.freeSockets).flatMap((sockets) => sockets ?? [])) {
        const isSamePeer = idle.remoteAddress === remoteAddress && idle.remotePort === remotePort;
        if (isSamePeer && (respondedAtMs.get(idle) ?? 0) < sentMs) idle.destroy().emit("agentRemove");
      }
    };
    const onSilent = (): void => settle(true);
    const timer = setTimeout(onSilent, ms).unref();
    request.once("response", () => settle(false)).once("close", onSilent);
  });
}

/** Converts a peer URL to request options: the path of a Unix socket, or a host and a port. */
function placeOf(url: string): http.RequestOptions {
  const parsed = parseMemberUrl(url);
  // Fall back to a lenient parser. MemberUpdate stores URLs without validating them, and other programs that use this
  // transport may omit the port.
  if ("problem" in parsed) return { ...urlToHttpOptions(new URL(url)), lookup };
  const { socket: socketPath, host, port } = parsed.value;
  if (socketPath !== undefined) return { socketPath, host: "localhost" };
  return { hostname: domainToASCII(host) || host || "localhost", port, lookup };
}

/** Opens TLS connections to peers. After certificates are renewed, existing connections keep the old certificates. */
class SecureDials {
  readonly #tls: Partial<TlsOptions>;
  readonly agent: HttpsAgent;
  #credentials: Credentials | undefined;
  #options: ConnectionOptions;
  #renewals = 0;

  constructor(tls: Partial<TlsOptions>, keepAliveMsecs: number) {
    this.#tls = tls;
    this.#credentials = tls.renewed?.dialling();
    this.#options = dialOptionsOf({ ...tls, ...this.#credentials }, this.#renewals);
    // Disable the session cache, because a resumed TLS session would not verify the server's certificate again.
    this.agent = new HttpsAgent({ keepAlive: true, keepAliveMsecs, maxCachedSessions: 0, ...this.#options });
  }

  open(url: string, options: http.RequestOptions, own: boolean): http.ClientRequest {
    this.#renew();
    const request = httpsRequest({
      // A pooled request gets its TLS options from the agent instead. Recent versions of Node do not reuse the
      // connection of a request that has its own `checkServerIdentity`.
      ...(own && this.#options),
      ...placeOf(url),
      ...options,
      agent: own ? false : this.agent,
    });
    const { rules } = this.#tls;
    if (rules === undefined) return request;
    return request.on("socket", (socket) => {
      // A reused socket has its listeners already.
      if (!socket.connecting) return;
      const secured = socket as TLSSocket;
      secured.once("secureConnect", () => rules.watch(secured, secured.getPeerCertificate(true)));
    });
  }

  close(): void {
    this.agent.destroy();
  }

  #renew(): void {
    const credentials = this.#tls.renewed?.dialling();
    if (credentials === this.#credentials) return;
    this.#credentials = credentials;
    this.#options = dialOptionsOf({ ...this.#tls, ...credentials }, ++this.#renewals);
    Object.assign(this.agent.options, this.#options);
  }
}

/**
 * Returns the TLS options for dialling. Node's agent builds the name of a connection pool from these options, and
 * hashes that name several times per request. To keep the name short, the options omit the key and the certificates.
 * The secure context already holds them.
 *
 * Renewed certificates still need a new pool, so the renewal count goes into `sessionIdContext`. That option is part of
 * the pool's name, and has no other effect on a client.
 */
function dialOptionsOf(tls: Partial<TlsOptions>, renewals: number): ConnectionOptions {
  const { cert: _cert, key: _key, ca: _ca, ...options } = secureContextOf(tls);
  return { ...options, sessionIdContext: String(renewals) };
}

/** Limits the time for connecting and for the TLS handshake. Node's own timeout starts only after connecting. */
function limitDial(request: http.ClientRequest, isSecure: boolean, dialTimeoutMs: number): void {
  request.on("socket", (socket) => {
    if (!socket.connecting) return;
    // Without an address, the peer has not been dialled at all, so the path to it is not at fault.
    const why = (): string =>
      socket.connecting && systemResolver.isResolving(request.host) && !isResolved
        ? `lookup ${request.host}: no response from the name servers in time`
        : "no connection in time";
    let isResolved = false;
    socket.once("lookup", () => {
      isResolved = true;
    });
    const abortIn = (ms: number): NodeJS.Timeout => setTimeout(() => request.destroy(new Error(why())), ms).unref();
    let giveUp = abortIn(dialTimeoutMs);
    socket.once("connect", () => {
      clearTimeout(giveUp);
      if (isSecure) giveUp = abortIn(HANDSHAKE_DIAL_TIMEOUTS * dialTimeoutMs);
    });
    socket.once("secureConnect", () => clearTimeout(giveUp));
    socket.once("close", () => clearTimeout(giveUp));
  });
}

export type Answer = { readonly status: number; readonly body: string };

/**
 * Sends one request and reads its whole response. It fails after `deadlineMs` of silence.
 * @throws RafthttpError `Unreachable`.
 */
export function exchange(
  dialer: Dialer,
  request: {
    readonly method: "GET" | "POST";
    /** The request goes to the peer at this URL. */
    readonly url: string;
    readonly path: string;
    readonly headers: Readonly<Record<string, string>>;
    readonly body?: Uint8Array | AsyncIterable<Uint8Array>;
    /** Called with each chunk of an iterable body once the socket no longer needs it. */
    readonly onWritten?: (chunk: Uint8Array) => void;
    readonly signal?: AbortSignal | undefined;
    readonly deadlineMs: number;
    /** Called before anything is written. */
    readonly onOpened?: (outgoing: http.ClientRequest) => void;
  },
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const { method, url, path, headers, body, signal, deadlineMs } = request;
    const failed = (cause: unknown): void =>
      reject(new RafthttpError("Unreachable", `${method} ${url}${path} failed: ${String(cause)}`, cause));
    const outgoing = dialer.open(url, { method, path, headers, signal }, false);
    request.onOpened?.(outgoing);
    outgoing.setTimeout(deadlineMs, () => outgoing.destroy(new Error("no answer in time")));
    outgoing.on("error", failed);
    // Sometimes "close" is the only event, for example after a protocol upgrade that we did not request.
    outgoing.on("close", () => failed(new Error("the connection ended without an answer")));
    outgoing.on("response", (incoming) => {
      incoming.on("error", failed);
      collectText(incoming, (text) => {
        resolve({ status: incoming.statusCode ?? 0, body: text });
        // If the peer responds before the whole body is sent, it has refused the request, so stop sending.
        if (!outgoing.writableEnded) outgoing.destroy();
      });
    });
    if (body === undefined || isBytes(body)) outgoing.end(body);
    else writeAll(outgoing, body, request.onWritten).catch((error: unknown) => outgoing.destroy(error as Error));
  });
}

async function writeAll(
  outgoing: http.ClientRequest,
  chunks: AsyncIterable<Uint8Array>,
  onWritten?: (chunk: Uint8Array) => void,
): Promise<void> {
  for await (const chunk of chunks) {
    if (outgoing.destroyed) return;
    const written = (error: unknown): void => {
      if (!error && !outgoing.destroyed) onWritten?.(chunk);
    };
    if (!outgoing.write(chunk, written)) await drained(outgoing);
  }
  outgoing.end();
}

/** Resolves once the request has drained or closed. */
function drained(outgoing: http.ClientRequest): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      outgoing.off("drain", done);
      outgoing.off("close", done);
      resolve();
    };
    outgoing.on("drain", done);
    outgoing.on("close", done);
  });
}

/** Reads a response body to its end, and passes its text to `done`. A long body is truncated. */
export function collectText(incoming: http.IncomingMessage, done: (text: string) => void): void {
  let text = "";
  incoming.on("data", (chunk: Buffer) => {
    if (text.length < MAX_ERROR_BODY_BYTES) text += chunk.toString("latin1");
  });
  incoming.on("end", () => done(text));
}

/**
 * Checks a POST's response.
 * @throws RafthttpError `MemberRemoved`, `Refused`.
 */
export function checkPostAnswer({ status, body }: Answer, url: string): void {
  if (status === 204) return;
  if (status === 403)
    throw new RafthttpError("MemberRemoved", "the member has been permanently removed from the cluster");
  throw new RafthttpError("Refused", `${url} answered ${status}: ${body.trim()}`);
}
