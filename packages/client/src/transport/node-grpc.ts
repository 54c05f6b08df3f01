/** The client's transport on Node: gRPC over TCP, TLS or a unix socket. */
import type { ConnectionOptions } from "node:tls";
import type { Cancel } from "@quorate/base";
import { type ConnectionGroup, connectGroup, type GrpcGroupOptions, type Lane, Metadata, Turn } from "@quorate/grpc";
import type { TxnRequest } from "@quorate/proto";
import { parseCertificates, validityOf } from "@quorate/tls";
import { parseEndpoint, splitPath } from "../core/endpoints/urls.ts";
import { invalidArgument } from "../core/errors.ts";
import type {
  CallHeaders,
  Channel,
  Dial,
  RpcMethod,
  Stream,
  StreamListener,
  UnaryEnd,
  UnaryOptions,
} from "../core/ports.ts";
import { explainAttempt } from "./connect-problems.ts";

export type GrpcDialOptions = Pick<
  GrpcGroupOptions,
  "keepalive" | "limits" | "maxReceiveBytes" | "turn" | "firstStreamId"
> & {
  /** Called for each TLS connection, so that it can return renewed certificates. */
  readonly tls?: (() => ConnectionOptions) | undefined;
};

/** The methods that can occupy an HTTP/2 stream for a long time, because they wait for an event or download data. */
const LONG = /\/(Watch|Observe|Lock|Campaign|Snapshot|RangeStream|Defragment)$/;
/** The methods for lease renewals, probes and logins, which must not wait behind other calls. */
const URGENT = /\/(LeaseKeepAlive|MemberList|Authenticate)$/;

const metadataOfHeaders = new WeakMap<CallHeaders, Metadata>();

export function grpcDial({ tls, turn = new Turn(), ...options }: GrpcDialOptions = {}): Dial<GrpcChannel> {
  return (url, onClosed) => {
    checkNoPath(url);
    const { host, port, socket, secure } = parseEndpoint(url);
    const address =
      socket === undefined
        ? { host, port, authority: `${host.includes(":") ? `[${host.replace(/%.*/, "")}]` : host}:${port}` }
        : { host: "localhost", port: 0, path: socket, authority: "localhost" };
    const security = secure ? { tls: tls ?? (() => ({})) } : {};
    return new GrpcChannel({ ...options, ...address, ...security, turn }, onClosed);
  };
}

export function checkNoPath(url: string): void {
  if (splitPath(url)[1] !== "")
    throw invalidArgument(`invalid endpoint: URL must not contain a path: ${url} (quorate/client/fetch accepts one)`);
}

/** A gRPC channel to one endpoint. It opens further connections if the first runs out of HTTP/2 streams. */
export class GrpcChannel implements Channel {
  /** The underlying connections. They are public for the proxy, which forwards calls unchanged. */
  readonly client: ConnectionGroup;
  /** The options of the latest connection; undefined without TLS. */
  #tls: ConnectionOptions | undefined;
  readonly #turn: Turn | undefined;
  #hasConnected = false;
  /**
   * Caches the user-facing text for the last connection error. All waiting calls fail with the same error, and building
   * the text requires parsing a certificate.
   */
  #explained: { readonly message: string; readonly text: string } | undefined;

  constructor(options: Omit<GrpcGroupOptions, "laneOf">, onClosed: (why: string) => void) {
    const { tls } = options;
    this.#turn = options.turn;
    this.client = connectGroup({
      ...options,
      ...(tls && { tls: () => this.#nextTls(tls) }),
      laneOf,
      onReady: () => {
        this.#hasConnected = true;
      },
      onClosed: (why) => onClosed(this.#explain(why)),
    });
  }

  get isClosing(): boolean {
    return this.client.isClosing;
  }

  get isEstablished(): boolean {
    return this.#hasConnected;
  }

  get progress(): number {
    return this.client.progress;
  }

  unary<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    { headers, timeoutMs, overtakes, flushes }: UnaryOptions,
    done: (end: UnaryEnd<Res>) => void,
  ): Cancel {
    const metadata = metadataOf(headers);
    const options = Number.isFinite(timeoutMs) ? { metadata, timeoutMs } : { metadata };
    let call: { readonly isUnseen: boolean; cancel(): void } | undefined;
    call = this.client[overtakes ? "overtake" : "unary"](method, request, options, ({ code, message }, response) => {
      if (response !== undefined) done({ kind: "ok", response });
      else
        done({ kind: "failed", status: { code, message: this.#explain(message) }, isUnsent: call?.isUnseen ?? true });
    });
    if (flushes) this.#turn?.flush();
    return () => call.cancel();
  }

  stream<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    headers: CallHeaders,
    { onMessage, onEnd }: StreamListener<Res>,
  ): Stream<Req> {
    const call = this.client.stream(method, { metadata: metadataOf(headers) }, { onMessage, onStatus: onEnd });
    if (method.isClientStreaming) call.write(request);
    else call.send(request);
    return call;
  }

  ping(): void {
    this.client.ping();
  }

  drain(): void {
    if (this.#hasConnected) this.client.drain();
    else this.client.close();
  }

  close(): void {
    this.client.close();
  }

  #nextTls(tls: ConnectionOptions | (() => ConnectionOptions)): ConnectionOptions {
    this.#tls = typeof tls === "function" ? tls() : tls;
    return this.#tls;
  }

  #explain(message: string): string {
    if (this.#hasConnected) return message;
    if (this.#explained?.message !== message) {
      const [own] = parseCertificates(String(this.#tls?.cert ?? ""));
      const attempt = { isTls: this.#tls !== undefined, own: own && validityOf(own), nowMs: Date.now() };
      this.#explained = { message, text: explainAttempt(message, attempt) };
    }
    return this.#explained.text;
  }
}

/**
 * Classifies a call as long-running, urgent or short.
 * @param request the request of a unary call. It is not available for calls that the proxy forwards.
 */
function laneOf(path: string, request: unknown): Lane {
  if (LONG.test(path)) return "long";
  return URGENT.test(path) || (path.endsWith("/Txn") && isEmpty(request as Partial<TxnRequest> | undefined))
    ? "urgent"
    : "short";
}

/** Recognizes the empty transaction that a probe sends to learn the cluster ID. */
function isEmpty(txn: Partial<TxnRequest> | undefined): boolean {
  // These fields are missing if the caller has its own encoder, and passes the request as bytes.
  return txn?.compare?.length === 0 && txn.success?.length === 0 && txn.failure?.length === 0;
}

function metadataOf(headers: CallHeaders): Metadata {
  let metadata = metadataOfHeaders.get(headers);
  if (metadata === undefined) {
    const { token, requiresLeader, traceparent } = headers;
    metadata = Metadata.of([
      ...(token === undefined ? [] : [["token", token] as const]),
      ...(requiresLeader ? [["hasleader", "true"] as const] : []),
      ...(traceparent === undefined ? [] : [["traceparent", traceparent] as const]),
    ]);
    metadataOfHeaders.set(headers, metadata);
  }
  return metadata;
}
