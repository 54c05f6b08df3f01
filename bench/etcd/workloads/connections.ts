/** The connections of a load, and closed loops on them. */

import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import {
  bytesMethod,
  type ClientCall,
  GrpcClient,
  type GrpcClientOptions,
  type MethodDescriptor,
  type Status,
  StatusCode,
  Turn,
} from "@quorate/grpc";
import { KVService, LeaseService } from "@quorate/proto";

export type Target = {
  readonly port: number;
  /** More members. The connections go to `port` and to these in turn. */
  readonly otherPorts?: readonly number[];
  readonly connections: number;
  /** The connections use TLS with the `ca`, `cert` and `key` in this JSON file. */
  readonly tlsFile?: string;
};
/** A unary method whose messages stay bytes. */
type Method = MethodDescriptor<Uint8Array, Uint8Array>;

const UNARY = { isClientStreaming: false, isServerStreaming: false };
export const PUT: Method = bytesMethod(KVService.put.path, UNARY);
export const RANGE: Method = bytesMethod(KVService.range.path, UNARY);
export const COMPACT: Method = bytesMethod(KVService.compact.path, UNARY);
export const GRANT: Method = bytesMethod(LeaseService.leaseGrant.path, UNARY);
export const TXN: Method = bytesMethod(KVService.txn.path, UNARY);

/** A load at a fixed rate queues what the server does not accept; this is 20 s of the fastest. */
const MAX_WAITING_CALLS = 1_000_000;
const RETRY_PAUSE_MS = 20;
/** Longer than an election or a backlog of "too many requests". */
const RETRY_FOR_MS = 30_000;

export class Connections {
  /** Calls that ended with an error. */
  refused = 0;
  #lastRefusal = "no call was refused";
  readonly #clients: readonly GrpcClient[];

  constructor({ port, otherPorts = [], connections, tlsFile }: Target, limits: GrpcClientOptions["limits"] = {}) {
    const tls = tlsFile === undefined ? {} : { tls: JSON.parse(readFileSync(tlsFile, "utf8")) };
    const ports = [port, ...otherPorts];
    const options = { host: "127.0.0.1", turn: new Turn(), maxWaitingCalls: MAX_WAITING_CALLS, limits, ...tls };
    this.#clients = Array.from(
      { length: connections },
      (_, i) => new GrpcClient({ ...options, port: ports[i % ports.length] as number }),
    );
  }

  /** Returns the response or the error. Workers are spread evenly over the connections. */
  attempt(worker: number, method: Method, request: Uint8Array): Promise<Uint8Array | Status> {
    const client = this.#clients[worker % this.#clients.length] as GrpcClient;
    if (client.isClosing) throw new Error(`the load lost its connection: ${this.#lastRefusal}`);
    return new Promise((resolve) => {
      client.unary(method, request, {}, (status, response) => {
        if (status.code === StatusCode.OK && response !== undefined) return resolve(response);
        this.refused++;
        this.#lastRefusal = status.message;
        resolve(status);
      });
    });
  }

  /** Opens a stream. The load fails if the stream ends without having been cancelled. */
  stream<Req, Res>(
    worker: number,
    method: MethodDescriptor<Req, Res>,
    onMessage: (response: Res) => void,
  ): ClientCall<Req, Res> {
    const onStatus = ({ code, message }: Status): void => {
      if (code !== StatusCode.Canceled) throw new Error(`${method.path} ended with status ${code}: ${message}`);
    };
    return (this.#clients[worker % this.#clients.length] as GrpcClient).stream(method, {}, { onMessage, onStatus });
  }

  /**
   * Retries a refused call, as a client would.
   * @throws Error if it keeps failing.
   */
  async call(worker: number, method: Method, request: Uint8Array): Promise<Uint8Array> {
    for (let deadline: number | undefined; ; await delay(RETRY_PAUSE_MS)) {
      const outcome = await this.attempt(worker, method, request);
      if (outcome instanceof Uint8Array) return outcome;
      deadline ??= performance.now() + RETRY_FOR_MS;
      if (performance.now() > deadline) throw new Error(`status ${outcome.code}: ${outcome.message}`);
    }
  }
}

/** Runs `count` workers concurrently. Returns the seconds until the last has finished. */
export async function runWorkers(count: number, work: (worker: number) => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await Promise.all(Array.from({ length: count }, (_, worker) => work(worker)));
  return secondsSince(startedAt);
}

/** Runs `work` for each number below `count`, with at most `workers` at a time. */
export async function runEach(count: number, workers: number, work: (n: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  await runWorkers(workers, async () => {
    while (next < count) await work(next++);
  });
}

export async function millisecondsOf(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return performance.now() - startedAt;
}

export function secondsSince(startedAt: number): number {
  return (performance.now() - startedAt) / 1_000;
}
