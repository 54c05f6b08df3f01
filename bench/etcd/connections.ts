/** The connections of a load, and closed loops on them. */
import { setTimeout as delay } from "node:timers/promises";
import { bytesMethod, GrpcClient, type MethodDescriptor, type Status, StatusCode, Turn } from "@quorate/grpc";
import { KVService } from "@quorate/proto";

export type Target = {
  readonly port: number;
  /** More members. The connections go to `port` and to these in turn. */
  readonly otherPorts?: readonly number[];
  readonly connections: number;
};
/** A unary method whose messages stay bytes. */
type Method = MethodDescriptor<Uint8Array, Uint8Array>;

const UNARY = { isClientStreaming: false, isServerStreaming: false };
export const PUT: Method = bytesMethod(KVService.put.path, UNARY);
export const RANGE: Method = bytesMethod(KVService.range.path, UNARY);
export const COMPACT: Method = bytesMethod(KVService.compact.path, UNARY);
export const TXN: Method = bytesMethod(KVService.txn.path, UNARY);

/** A load at a fixed rate queues what the server does not accept; this is 20 s of the fastest. */
const MAX_WAITING_CALLS = 1_000_000;
const RETRY_PAUSE_MS = 20;
/** Longer than an election or a backlog of "too many requests". */
const RETRY_FOR_MS = 30_000;

export class Connections {
  /** Calls that ended with an error. */
  refused = 0;
  readonly #clients: readonly GrpcClient[];

  constructor({ port, otherPorts = [], connections }: Target) {
    const ports = [port, ...otherPorts];
    const options = { host: "127.0.0.1", turn: new Turn(), maxWaitingCalls: MAX_WAITING_CALLS };
    this.#clients = Array.from(
      { length: connections },
      (_, i) => new GrpcClient({ ...options, port: ports[i % ports.length] as number }),
    );
  }

  /** Returns the response or the error. Workers are spread evenly over the connections. */
  attempt(worker: number, method: Method, request: Uint8Array): Promise<Uint8Array | Status> {
    const client = this.#clients[worker % this.#clients.length] as GrpcClient;
    if (client.isClosing) throw new Error("the load lost its connection");
    return new Promise((resolve) => {
      client.unary(method, request, {}, (status, response) => {
        if (status.code === StatusCode.OK && response !== undefined) return resolve(response);
        this.refused++;
        resolve(status);
      });
    });
  }

  /** Retries a refused call, as a client would. @throws Error if it keeps failing. */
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

export function secondsSince(startedAt: number): number {
  return (performance.now() - startedAt) / 1_000;
}
