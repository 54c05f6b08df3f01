/** An honest client, which reads everything at once. Each method rejects with what the server has done wrong. */
import assert from "node:assert/strict";
import { type ClientHttp2Session, connect, type OutgoingHttpHeaders } from "node:http2";
import { messageOf } from "@quorate/base";
import { type Answered, get, getPrefix, LabClient, type OpenStream, put, watchPrefix } from "@quorate/harness";
import {
  encodeRangeRequest,
  encodeUtf8,
  KVService,
  LeaseService,
  LockService,
  MaintenanceService,
  newStatusRequest,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "@quorate/proto";
import { request, waitUntil } from "@quorate/testkit";
import { DATA } from "./behaviour.ts";
import { grpcMessage } from "./node-requests.ts";

/** Tells a call that hangs from one that is slow. Only a failing test waits this long, and no bound depends on it. */
const HANG_MS = 30_000;
const READ_KEY = "medium/0";
const GZIP_HEADERS = {
  ...{ ":method": "POST", ":path": KVService.range.path },
  ...{ "content-type": "application/grpc", "grpc-encoding": "gzip" },
};
/** It inflates to 100 KB, because a server may inflate short requests at once and queue only the longer ones. */
const GZIP_BODY = grpcMessage(encodeRangeRequest(get("k".repeat(100_000))), true);

type Watch = OpenStream<WatchRequest, WatchResponse>;

export class Neighbour {
  readonly #client: LabClient;
  /** A second connection, for the requests that `LabClient` cannot send. */
  readonly #session: ClientHttp2Session;
  readonly #hasKvFront: boolean;
  readonly #prefix: string;
  readonly #watch: Watch;
  readonly #idleWatch: Watch;
  #lock: { readonly heldKey: Uint8Array; readonly waiting: Promise<Answered<unknown>> } | undefined;

  constructor(port: number, hasKvFront: boolean) {
    this.#client = new LabClient(port);
    this.#session = connect(`http://127.0.0.1:${port}`).on("error", () => {});
    this.#hasKvFront = hasKvFront;
    this.#prefix = `neighbour/${port}/`;
    this.#watch = this.#client.stream(WatchService.watch);
    this.#idleWatch = this.#client.stream(WatchService.watch);
  }

  /** Creates its watches, and a call that waits for a lock. */
  async settleIn(): Promise<void> {
    this.#watch.call.write(watchPrefix(`${this.#prefix}busy`));
    this.#idleWatch.call.write(watchPrefix(`${this.#prefix}idle`));
    await Promise.all([this.#watch.until(1), this.#idleWatch.until(1)]);
    const name = `${this.#prefix}lock`;
    const lockRequest = async (): Promise<{ name: Uint8Array; lease: bigint }> => {
      const { ID } = await this.#client.ok(LeaseService.leaseGrant, { ID: 0n, TTL: 3_600 });
      return { name: encodeUtf8(name), lease: ID };
    };
    const { key } = await this.#client.ok(LockService.lock, await lockRequest());
    this.#lock = { heldKey: key, waiting: this.#client.call(LockService.lock, await lockRequest()) };
    const isQueued = async (): Promise<true | undefined> =>
      (await this.#client.ok(KVService.range, getPrefix(name))).count === 2 || undefined;
    await waitUntil("the second lock waits", HANG_MS, isQueued);
  }

  /** A put, its event, a read of 100 KB over gRPC and over /kv/, and a compressed call. */
  async work(): Promise<void> {
    await named("its put and event", this.#putAndWatch("busy", this.#watch));
    const { kvs } = await named("its read", this.#client.ok(KVService.range, get(READ_KEY)));
    assert.equal(kvs[0]?.value.length, DATA.medium.valueBytes);
    await named("its compressed call", this.#request(GZIP_HEADERS, GZIP_BODY));
    if (!this.#hasKvFront) return;
    const bytes = await named("its read of /kv/", this.#request({ ":path": `/kv/${READ_KEY}` }));
    assert.equal(bytes, DATA.medium.valueBytes);
  }

  /** The cheapest call. It shows that the server has had a turn. */
  async ping(): Promise<void> {
    await named("its small read", this.#client.ok(KVService.range, get("none", { serializable: true })));
  }

  /** Shows that the idle watch and the waiting lock have survived, by using them. */
  async wake(): Promise<void> {
    await named("its idle watch", this.#putAndWatch("idle", this.#idleWatch));
    await named("its unlock", this.#client.ok(LockService.unlock, { key: this.#lock!.heldKey }));
    const { status } = await named("its waiting lock", this.#lock!.waiting);
    assert.ok(status.code === 0, `its waiting lock was ended: ${status.message}`);
  }

  close(): void {
    this.#client.close();
    this.#session.destroy();
  }

  async #putAndWatch(key: string, watch: Watch): Promise<void> {
    const count = watch.messages.length + 1;
    await this.#client.ok(KVService.put, put(this.#prefix + key, "v"));
    const response = (await watch.until(count))[count - 1];
    assert.ok(response?.events.length === 1, `the watch was ended: ${response?.cancelReason ?? watch.status?.message}`);
  }

  /** Resolves with the length of the response's body. */
  #request(headers: OutgoingHttpHeaders, body?: Uint8Array): Promise<number> {
    return new Promise((resolve, reject) => {
      const stream = this.#session.request(headers).on("error", reject);
      const fields: Record<string, unknown> = {};
      let bytes = 0;
      const onFields = (more: object): void => void Object.assign(fields, more);
      stream.on("response", onFields).on("trailers", onFields);
      stream.on("data", (chunk: Uint8Array) => (bytes += chunk.length));
      stream.on("close", () => {
        const isOk = body === undefined ? fields[":status"] === 200 : fields["grpc-status"] === "0";
        if (isOk) resolve(bytes);
        else reject(new Error(JSON.stringify(fields)));
      });
      stream.end(body);
    });
  }
}

/** What an operator does, each on a new connection from the neighbour's address. */
export async function operate(port: number): Promise<void> {
  const status = (client: LabClient): Promise<unknown> => client.ok(MaintenanceService.status, newStatusRequest());
  await named("Status", LabClient.with(port, status));
  const health = await named("/health", request(port, "GET", "/health", { timeoutMs: HANG_MS }));
  assert.ok(health.status === 200, `/health failed: ${health.status} ${health.body}`);
  await named("the snapshot", LabClient.with(port, snapshot));
}

function snapshot(client: LabClient): Promise<void> {
  return new Promise((resolve, reject) => {
    const call = client.listen(MaintenanceService.snapshot, {
      onMessage: () => {},
      onStatus: ({ code, message }) => (code === 0 ? resolve() : reject(new Error(message))),
    });
    call.send({});
  });
}

/** Rejects with the name of `work` if that fails or hangs. */
export function named<T>(name: string, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`${name} hangs`)), HANG_MS).unref();
    work
      .then(resolve, (error: unknown) => reject(new Error(`${name} failed: ${messageOf(error)}`)))
      .finally(() => clearTimeout(timer));
  });
}
