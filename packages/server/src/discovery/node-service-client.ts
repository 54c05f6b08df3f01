/**
 * A gRPC client for a discovery service, which fails over between endpoints. Each connection serves one read and the
 * write or watch after it, so a refusal is never due to an expired token.
 */
import { readFileSync } from "node:fs";
import { messageOf, StartError } from "@quorate/base";
import type { MemberUrl } from "@quorate/flags";
import {
  CLIENT_KEEPALIVE,
  GrpcClient,
  type GrpcClientOptions,
  Metadata,
  type MethodDescriptor,
  NO_METADATA,
  type Status,
  StatusCode,
} from "@quorate/grpc";
import {
  AuthService,
  CompareResult,
  CompareTarget,
  decodeUtf8,
  encodeUtf8,
  KVService,
  newAuthenticateRequest,
  newCompare,
  newPutRequest,
  newRangeRequest,
  newRequestOp,
  newTxnRequest,
  newWatchCreateRequest,
  newWatchRequest,
  type RangeRequest,
  type RangeResponse,
  type WatchResponse,
  WatchService,
} from "@quorate/proto";
import { readKeyPair } from "@quorate/tls";
import type { DiscoveryService } from "./discovery.ts";
import { type RegistryClient, RetryableError } from "./join.ts";
import { type KeyRange, memberRange, type Registration, type Registry, refusal, sizeKey } from "./registry.ts";

/** gRPC servers refuse more frequent keepalive pings. */
const MIN_KEEPALIVE_MS = 10_000;
/** A service member without a leader sees no registrations; this makes it cancel the watch. */
const REQUIRES_LEADER = ["hasleader", "true"] as const;
/** Statuses that a retry would not change. */
const FINAL: ReadonlySet<StatusCode> = new Set<StatusCode>([
  StatusCode.InvalidArgument,
  StatusCode.NotFound,
  StatusCode.PermissionDenied,
  StatusCode.FailedPrecondition,
  StatusCode.Unimplemented,
  StatusCode.Unauthenticated,
]);

export class ServiceClient implements RegistryClient {
  readonly #service: DiscoveryService;
  readonly #tls: GrpcClientOptions["tls"];
  #turn = 0;
  #session: Session | undefined;

  /** @throws StartError `BadTls` where a file cannot be used. */
  constructor(service: DiscoveryService) {
    this.#service = service;
    if (service.endpoints.some(({ secure }) => secure)) this.#tls = tlsOf(service);
  }

  async read(): Promise<Registry & { readonly revision: number }> {
    const { endpoints, token } = this.#service;
    const causes: string[] = [];
    for (const _ of endpoints) {
      const endpoint = endpoints[this.#turn % endpoints.length]!;
      try {
        this.#session = new Session(endpoint, this.#service, this.#tls);
        await this.#session.logIn();
        const size = await this.#session.range({ key: encodeUtf8(sizeKey(token)) });
        return registryOf(size, await this.#session.range(memberRange(token)));
      } catch (error) {
        this.close();
        if (!(error instanceof RetryableError)) throw error;
        causes.push(`${endpoint.text}: ${error.message}`);
        this.#turn++;
      }
    }
    throw new RetryableError(causes.join("; "));
  }

  register(own: Registration): Promise<void> {
    return this.#runAndClose((session) => session.putNew(own));
  }

  changedAfter(revision: number): Promise<void> {
    return this.#runAndClose((session) => session.nextEvent(memberRange(this.#service.token), revision + 1));
  }

  close(): void {
    this.#session?.close();
    this.#session = undefined;
  }

  async #runAndClose(work: (session: Session) => Promise<void>): Promise<void> {
    if (this.#session === undefined) throw new RetryableError("the connection was closed");
    try {
      await work(this.#session);
    } finally {
      this.close();
    }
  }
}

/** One connection and its auth token. */
class Session {
  readonly #service: DiscoveryService;
  readonly #client: GrpcClient;
  #metadata: Metadata = NO_METADATA;

  constructor({ host, port, secure }: MemberUrl, service: DiscoveryService, tls: GrpcClientOptions["tls"]) {
    this.#service = service;
    const { dialTimeoutMs: connectMs, keepaliveTimeMs, keepaliveTimeoutMs: timeoutMs } = service;
    const intervalMs = Math.max(keepaliveTimeMs, MIN_KEEPALIVE_MS);
    const keepalive = { ...CLIENT_KEEPALIVE, intervalMs, timeoutMs };
    this.#client = new GrpcClient({
      host,
      port,
      keepalive,
      connectMs,
      ...(secure && tls !== undefined ? { tls } : {}),
    });
  }

  async logIn(): Promise<void> {
    const { user: name, password } = this.#service;
    if (name === "") return;
    try {
      const { token } = await this.#call(AuthService.authenticate, newAuthenticateRequest({ name, password }));
      this.#metadata = Metadata.of([["token", token]]);
    } catch (error) {
      // Credentials for a service without auth are harmless.
      if (!messageOf(error).includes("authentication is not enabled")) throw error;
    }
  }

  range(request: Partial<RangeRequest>): Promise<RangeResponse> {
    return this.#call(KVService.range, newRangeRequest(request));
  }

  async putNew({ key: keyText, text }: Registration): Promise<void> {
    const key = encodeUtf8(keyText);
    const isFree = newCompare({
      key,
      target: CompareTarget.CREATE,
      result: CompareResult.EQUAL,
      targetUnion: { kind: "createRevision", value: 0 },
    });
    const put = newRequestOp({
      request: { kind: "requestPut", value: newPutRequest({ key, value: encodeUtf8(text) }) },
    });
    await this.#call(KVService.txn, newTxnRequest({ compare: [isFree], success: [put] }));
  }

  /** Resolves at the next event in the range. */
  nextEvent(range: KeyRange, startRevision: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const onMessage = ({ events, canceled, cancelReason }: WatchResponse): void => {
        if (canceled) reject(new RetryableError(cancelReason));
        else if (events.length > 0) resolve();
      };
      const onStatus = ({ message }: Status): void => reject(new RetryableError(message));
      const metadata = Metadata.of([...this.#metadata.entries(), REQUIRES_LEADER]);
      const call = this.#client.stream(WatchService.watch, { metadata }, { onMessage, onStatus });
      const value = newWatchCreateRequest({ ...range, startRevision });
      call.write(newWatchRequest({ requestUnion: { kind: "createRequest", value } }));
    });
  }

  close(): void {
    this.#client.close();
  }

  #call<Req, Res>(method: MethodDescriptor<Req, Res>, request: Req): Promise<Res> {
    const options = { metadata: this.#metadata, timeoutMs: this.#service.requestTimeoutMs };
    return new Promise((resolve, reject) => {
      this.#client.unary(method, request, options, ({ code, message }, response) => {
        if (response !== undefined) resolve(response);
        else reject(FINAL.has(code) ? refusal(message) : new RetryableError(message));
      });
    });
  }
}

function registryOf(size: RangeResponse, members: RangeResponse): Registry & { readonly revision: number } {
  const [first] = size.kvs;
  return {
    size: first === undefined ? undefined : textIn(first.value),
    members: members.kvs.map(({ key, value, createRevision }) => ({
      key: textIn(key),
      text: textIn(value),
      createRevision,
    })),
    revision: members.header?.revision ?? 0,
  };
}

/** Trims the newline that a shell may leave. Invalid UTF-8 can match nothing, and becomes "". */
function textIn(bytes: Uint8Array): string {
  return decodeUtf8(bytes)?.trim() ?? "";
}

function tlsOf({ certFile, keyFile, caFile, skipsVerification }: DiscoveryService): GrpcClientOptions["tls"] {
  const ca = caFile === "" ? {} : { ca: textOf("cacert", caFile) };
  const options = { ...ca, rejectUnauthorized: !skipsVerification };
  if (certFile === "" && keyFile === "") return options;
  const pair = readKeyPair(textOf("cert", certFile), textOf("key", keyFile));
  if (!("fault" in pair)) return { ...options, ...pair };
  throw new StartError("BadTls", `--discovery-${pair.in}: ${pair.in === "cert" ? certFile : keyFile} ${pair.fault}`);
}

function textOf(flag: string, path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch (error) {
    throw new StartError("BadTls", `--discovery-${flag} cannot be read: ${messageOf(error)}`);
  }
}
