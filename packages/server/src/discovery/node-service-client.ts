/**
 * A discovery service over gRPC: one endpoint at a time, the next one where one fails. A connection serves one look and what follows from it, so whoever
 * is refused is not refused for a login that has aged.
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
import { type RegistryClient, Unanswered } from "./join.ts";
import { type KeyRange, memberRange, type Registration, type Registry, refusal, sizeKey } from "./registry.ts";

/** No server of gRPC likes to be asked more often whether it is there, so no client does. */
const LEAST_KEEPALIVE_MS = 10_000;
/** A member of the service that knows no leader learns of no registration: it ends the watch. */
const REQUIRES_LEADER = ["hasleader", "true"] as const;
/** What is no better at the next attempt. */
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
        if (!(error instanceof Unanswered)) throw error;
        causes.push(`${endpoint.text}: ${error.message}`);
        this.#turn++;
      }
    }
    throw new Unanswered(causes.join("; "));
  }

  register(own: Registration): Promise<void> {
    return this.#lastly((session) => session.putNew(own));
  }

  changedAfter(revision: number): Promise<void> {
    return this.#lastly((session) => session.nextEvent(memberRange(this.#service.token), revision + 1));
  }

  close(): void {
    this.#session?.close();
    this.#session = undefined;
  }

  async #lastly(work: (session: Session) => Promise<void>): Promise<void> {
    if (this.#session === undefined) throw new Unanswered("the connection was closed");
    try {
      await work(this.#session);
    } finally {
      this.close();
    }
  }
}

/** One connection, and who has logged in on it. */
class Session {
  readonly #service: DiscoveryService;
  readonly #client: GrpcClient;
  #metadata: Metadata = NO_METADATA;

  constructor({ host, port, secure }: MemberUrl, service: DiscoveryService, tls: GrpcClientOptions["tls"]) {
    this.#service = service;
    const { dialTimeoutMs: connectMs, keepaliveTimeMs, keepaliveTimeoutMs: timeoutMs } = service;
    const intervalMs = Math.max(keepaliveTimeMs, LEAST_KEEPALIVE_MS);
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
      // A user for a service that asks nobody who they are does no harm.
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

  /** The next thing that happens to these keys. */
  nextEvent(range: KeyRange, startRevision: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const onMessage = ({ events, canceled, cancelReason }: WatchResponse): void => {
        if (canceled) reject(new Unanswered(cancelReason));
        else if (events.length > 0) resolve();
      };
      const onStatus = ({ message }: Status): void => reject(new Unanswered(message));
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
        else reject(FINAL.has(code) ? refusal(message) : new Unanswered(message));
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

/** Without the end of a line, which a shell may leave. What is no text cannot be anything that is looked for. */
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
