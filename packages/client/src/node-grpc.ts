/** The client's transport on Node: gRPC over TCP, TLS or a unix socket. */
import type { ConnectionOptions } from "node:tls";
import type { Cancel } from "@quorate/base";
import { GrpcClient, type GrpcClientOptions, Metadata, Turn } from "@quorate/grpc";
import { invalidArgument } from "./core/errors.ts";
import type { CallHeaders, Channel, Dial, RpcMethod, Stream, StreamListener, UnaryEnd } from "./core/ports.ts";
import { parseEndpoint, splitPath } from "./core/urls.ts";

export type GrpcDialOptions = Pick<GrpcClientOptions, "keepalive" | "limits" | "maxReceiveBytes" | "turn"> & {
  /** Called for each TLS connection, so that it can return renewed certificates. */
  readonly tls?: (() => ConnectionOptions) | undefined;
};

/** The client bounds its pending calls itself. */
const MAX_WAITING_CALLS = 200_000;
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
    const security = secure ? { tls: tls?.() ?? {} } : {};
    return new GrpcChannel({ ...options, ...address, ...security, turn }, onClosed);
  };
}

export function checkNoPath(url: string): void {
  if (splitPath(url)[1] !== "")
    throw invalidArgument(`invalid endpoint: URL must not contain a path: ${url} (quorate/client/fetch accepts one)`);
}

export class GrpcChannel implements Channel {
  /** For the proxy, which forwards calls as they are. */
  readonly client: GrpcClient;
  readonly #isTls: boolean;
  #hasConnected = false;

  constructor(options: GrpcClientOptions, onClosed: (why: string) => void) {
    this.#isTls = options.tls !== undefined;
    this.client = new GrpcClient({
      ...options,
      maxWaitingCalls: MAX_WAITING_CALLS,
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

  unary<Req, Res>(
    method: RpcMethod<Req, Res>,
    request: Req,
    { headers, timeoutMs }: { readonly headers: CallHeaders; readonly timeoutMs: number },
    done: (end: UnaryEnd<Res>) => void,
  ): Cancel {
    const metadata = metadataOf(headers);
    const options = Number.isFinite(timeoutMs) ? { metadata, timeoutMs } : { metadata };
    let call: { readonly isUnseen: boolean; cancel(): void } | undefined;
    call = this.client.unary(method, request, options, ({ code, message }, response) => {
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
      return `${bare} (${this.#isTls ? "does it use TLS?" : "does it need https?"})`;
    return CAUSES.find(([pattern]) => pattern.test(bare))?.[1] ?? bare;
  }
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
