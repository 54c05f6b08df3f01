/**
 * A client that leaks: it opens things of one kind as fast as the server responds, and never closes any. It connects
 * from `LEAK_ADDRESS`, which needs Linux, so that the server can tell it from the other clients of a test.
 */
import { request } from "node:http";
import { type ClientCall, GrpcClient, type GrpcClientOptions, Metadata, StatusCode, Turn } from "@quorate/grpc";
import {
  ElectionService,
  encodeUtf8,
  HealthService,
  KVService,
  LeaseService,
  LockService,
  type Method,
  newLeaseGrantRequest,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "@quorate/proto";
import { getPrefix, watchPrefix } from "./requests.ts";

export const LEAK_ADDRESS = "127.0.0.2";
/** The leaked watches and reads are on this prefix. */
export const LEAK_PREFIX = "leak/";
export const LEAK_KINDS = [
  "streams",
  "watches",
  "long-keys",
  "long-metadata",
  "unread",
  "unread-reads",
  "unread-ranges",
  "renewals",
  "health",
  "locks",
  "observers",
  "json",
  "connections",
  "tls",
] as const;
export type LeakKind = (typeof LEAK_KINDS)[number];

/** Resolves to the reason of a refusal, or to undefined if the thing is now open. */
type Attempt = Promise<string | undefined>;

const AT_ONCE = 32;
/** Small windows make the server keep what this client does not read. */
const LIMITS = { streamWindowBytes: 65_535, maxWindowBytes: 65_535 };
const WATCH = watchPrefix(LEAK_PREFIX);
const JSON_WATCH = JSON.stringify({ create_request: { key: btoa(LEAK_PREFIX) } });
const ignore = (): undefined => undefined;

type Watches = { readonly call: ClientCall<WatchRequest, WatchResponse>; readonly waiting: ((why?: string) => void)[] };

export class Leak {
  opened = 0;
  refused = 0;
  /** The reason of the last refusal. */
  refusal: string | undefined;
  readonly #options: GrpcClientOptions;
  readonly #metadata: Metadata;
  readonly #closers = new Set<() => void>();
  readonly #client: GrpcClient;
  #watches: Watches | undefined;
  #lease: Promise<bigint> | undefined;
  #isClosed = false;

  constructor(port: number, token?: string) {
    this.#options = { host: "127.0.0.1", port, localAddress: LEAK_ADDRESS, limits: LIMITS, turn: new Turn() };
    this.#metadata = Metadata.of(token === undefined ? [] : [["token", token]]);
    this.#client = new GrpcClient(this.#options);
  }

  /**
   * Leaks until `isDone` or `close`.
   * @throws if the server closes the connection that has the leaked calls.
   */
  async run(kind: LeakKind, isDone: () => boolean): Promise<void> {
    const loop = async (): Promise<void> => {
      while (!isDone()) {
        const refusal = await this.#attempt(kind);
        if (this.#isClosed) return;
        if (this.#client.isClosing && kind !== "tls") throw new Error(`the connection has ended: ${refusal}`);
        if (refusal === undefined) this.opened++;
        else this.#countRefusal(refusal);
      }
    };
    await Promise.all(Array.from({ length: AT_ONCE }, loop));
  }

  close(): void {
    this.#isClosed = true;
    this.#client.close();
    for (const close of this.#closers) close();
  }

  #countRefusal(reason: string): void {
    this.refused++;
    this.refusal = reason;
  }

  #attempt(kind: LeakKind): Attempt {
    const name = encodeUtf8("leak-queue");
    switch (kind) {
      case "streams":
      case "unread":
        return this.#open(WatchService.watch, WATCH, kind === "unread");
      case "long-metadata":
        return this.#open(
          WatchService.watch,
          WATCH,
          false,
          Metadata.of([["baggage", `${performance.now()}`.padEnd(8_000, "b")]]),
        );
      case "unread-reads":
        return this.#connect({}, (client) => {
          const call = client.stream(KVService.range, {}, { onMessage: ignore, onStatus: ignore });
          call.pause();
          call.send(getPrefix(LEAK_PREFIX));
        });
      case "watches":
        return this.#watch(`${LEAK_PREFIX}0`);
      case "long-keys":
        return this.#watch(LEAK_PREFIX.padEnd(20_000, "k"));
      case "unread-ranges":
        return this.#unlessRefused(this.#open(KVService.rangeStream, getPrefix(LEAK_PREFIX), true));
      case "renewals":
        return this.#open(LeaseService.leaseKeepAlive, { ID: 1n });
      case "health":
        return this.#open(HealthService.watch, { service: "" });
      case "locks":
        return this.#lock(name);
      case "observers":
        return this.#unlessRefused(this.#open(ElectionService.observe, { name }));
      case "json":
        return this.#jsonWatch();
      case "connections":
      case "tls":
        return this.#connect(kind === "tls" ? { tls: { rejectUnauthorized: false, ca: [] } } : {});
    }
  }

  #connect(tls: Pick<GrpcClientOptions, "tls">, use?: (client: GrpcClient) => void): Attempt {
    return new Promise((resolve) => {
      let isOpen = false;
      const close = (): void => client.close();
      const onClosed = (): void => {
        this.#closers.delete(close);
        resolve("closed");
        // A connection beyond the budget may be accepted, and closed when the next one comes.
        if (isOpen && !this.#isClosed) this.#countRefusal("closed");
      };
      const onReady = (): void => {
        isOpen = true;
        resolve(undefined);
      };
      const client = new GrpcClient({ ...this.#options, ...tls, onReady, onClosed });
      this.#closers.add(close);
      use?.(client);
    });
  }

  /** A call counts as open once the server has begun its response. */
  #open<Req, Res>(method: Method<Req, Res>, message: Req, isUnread = false, metadata = this.#metadata): Attempt {
    return new Promise((resolve) => {
      const call = this.#client.stream(
        method,
        { metadata },
        {
          onHead: () => resolve(undefined),
          onMessage: ignore,
          onStatus: ({ code, message: why }) => resolve(code === StatusCode.OK ? undefined : why),
        },
      );
      if (isUnread) call.pause();
      if (method.isClientStreaming) call.write(message);
      else call.send(message);
    });
  }

  /** A call that waits gets no response. It counts as open once a later call has been served. */
  #unlessRefused(waiting: Attempt): Attempt {
    return Promise.race([waiting, this.#open(KVService.range, getPrefix("none")).then(ignore)]);
  }

  /** Creates a watch on the one stream that all watches share. */
  #watch(prefix: string): Attempt {
    this.#watches ??= this.#openWatches();
    const { call, waiting } = this.#watches;
    call.write(watchPrefix(prefix));
    return new Promise((resolve) => waiting.push(resolve));
  }

  #openWatches(): Watches {
    const waiting: Watches["waiting"] = [];
    const call = this.#client.stream(
      WatchService.watch,
      { metadata: this.#metadata },
      {
        onMessage: ({ created, cancelReason }) => void (created && waiting.shift()?.(cancelReason || undefined)),
        onStatus: ({ message }) => {
          this.#client.close();
          for (const resolve of waiting) resolve(message);
        },
      },
    );
    return { call, waiting };
  }

  /** All calls share a lease, and so a key. They wait behind the key of a first call, which has its own lease. */
  async #lock(name: Uint8Array): Attempt {
    this.#lease ??= this.#grant().then(async (lease) => {
      await this.#open(LockService.lock, { name, lease });
      return this.#grant();
    });
    const lock = this.#open(LockService.lock, { name, lease: await this.#lease });
    return this.#unlessRefused(lock);
  }

  #grant(): Promise<bigint> {
    const [request, options] = [newLeaseGrantRequest({ TTL: 3_600 }), { metadata: this.#metadata }];
    return new Promise((resolve) => {
      this.#client.unary(LeaseService.leaseGrant, request, options, (_, response) => resolve(response?.ID ?? 0n));
    });
  }

  #jsonWatch(): Attempt {
    const { host, port } = this.#options;
    return new Promise((resolve) => {
      const place = { host, port, localAddress: LEAK_ADDRESS, agent: false };
      const call = request({ ...place, method: "POST", path: "/v3/watch" }, (response) => {
        response.on("error", ignore).resume();
        if (response.statusCode !== 200) call.destroy();
        resolve(response.statusCode === 200 ? undefined : `HTTP ${response.statusCode}`);
      });
      const close = (): void => void call.destroy();
      this.#closers.add(close);
      call.on("error", () => resolve("closed")).once("close", () => this.#closers.delete(close));
      call.end(JSON_WATCH);
    });
  }
}
