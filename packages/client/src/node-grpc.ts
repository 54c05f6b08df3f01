/** The client's transport on Node: gRPC over TCP, TLS or a unix socket. */
import type { ConnectionOptions } from "node:tls";
import type { Cancel } from "@quorate/base";
import { type ConnectionGroup, connectGroup, type GrpcGroupOptions, type Lane, Metadata, Turn } from "@quorate/grpc";
import type { TxnRequest } from "@quorate/proto";
import { invalidArgument } from "./core/errors.ts";
import type {
  CallHeaders,
  Channel,
  Dial,
  RpcMethod,
  Stream,
  StreamListener,
  UnaryEnd,
  UnaryOptions,
} from "./core/ports.ts";
import { parseEndpoint, splitPath } from "./core/urls.ts";

export type GrpcDialOptions = Pick<
  GrpcGroupOptions,
  "keepalive" | "limits" | "maxReceiveBytes" | "turn" | "firstStreamId"
> & {
  /** Called for each TLS connection, so that it can return renewed certificates. */
  readonly tls?: (() => ConnectionOptions) | undefined;
};

/** Calls that keep their stream until something else happens, or for a whole download. */
const LONG = /\/(Watch|Observe|Lock|Campaign|Snapshot|RangeStream|Defragment)$/;
/** Renewals, probes and logins. */
const URGENT = /\/(LeaseKeepAlive|MemberList|Authenticate)$/;
const CAUSES: readonly (readonly [pattern: RegExp, explanation: string])[] = [
  [/^frame of /, "not an etcd endpoint: it does not speak gRPC"],
  [/wrong version number|packet length too long/, "it does not use TLS: use http"],
  [/alert certificate expired/, "the client certificate has expired"],
  [/alert certificate required|alert bad certificate|alert unknown ca/, "it requires a trusted client certificate"],
  [/issuer certificate|self-signed|verify the first/, "its certificate is not signed by a trusted CA"],
];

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

/** One connection, and more if that has too few streams. */
export class GrpcChannel implements Channel {
  /** For the proxy, which forwards calls as they are. */
  readonly client: ConnectionGroup;
  readonly #isTls: boolean;
  #hasConnected = false;

  constructor(options: Omit<GrpcGroupOptions, "laneOf">, onClosed: (why: string) => void) {
    this.#isTls = options.tls !== undefined;
    this.client = connectGroup({
      ...options,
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
    { headers, timeoutMs, overtakes }: UnaryOptions,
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

  drain(): void {
    if (this.#hasConnected) this.client.drain();
    else this.client.close();
  }

  close(): void {
    this.client.close();
  }

  /** Rewords the failure of a connection attempt to say what is wrong. */
  #explain(message: string): string {
    if (this.#hasConnected) return message;
    const bare = message.replace(/^connection lost: /, "");
    if (/^the other end closed|ECONNRESET|socket disconnected/.test(bare))
      return `${bare} (${this.#isTls ? "does it use TLS" : "does it need https"}, or is it catching up?)`;
    return CAUSES.find(([pattern]) => pattern.test(bare))?.[1] ?? bare;
  }
}

/** @param request of a unary call, unless the proxy forwards it. */
function laneOf(path: string, request: unknown): Lane {
  if (LONG.test(path)) return "long";
  return URGENT.test(path) || (path.endsWith("/Txn") && isEmpty(request as TxnRequest | undefined))
    ? "urgent"
    : "short";
}

/** The second request of a probe. */
function isEmpty(txn: TxnRequest | undefined): boolean {
  return txn !== undefined && txn.compare.length + txn.success.length + txn.failure.length === 0;
}

function metadataOf(headers: CallHeaders): Metadata {
  let metadata = metadataOfHeaders.get(headers);
  if (metadata === undefined) {
    const { token, requiresLeader } = headers;
    metadata = Metadata.of([
      ...(token === undefined ? [] : [["token", token] as const]),
      ...(requiresLeader ? [["hasleader", "true"] as const] : []),
    ]);
    metadataOfHeaders.set(headers, metadata);
  }
  return metadata;
}
