/** A client for the requests between loads: one connection, a promise per call. Nothing here is timed. */
import { bytesMethod, GrpcClient, Metadata, type MethodDescriptor, NO_METADATA, StatusCode } from "@quorate/grpc";
import {
  type CompactionRequest,
  decodeRangeResponse,
  decodeStatusResponse,
  encodeCompactionRequest,
  encodeRangeRequest,
  KVService,
  MaintenanceService,
  newRangeRequest,
  type RangeResponse,
  type StatusResponse,
} from "@quorate/proto";
import { ALL_KEYS } from "./keys.ts";

const TIMEOUT_MS = 30_000;
/** For calls that work through the whole store. */
const LONG_TIMEOUT_MS = 1_200_000;

/** A unary method whose messages stay bytes. */
export function unaryMethod(path: string): MethodDescriptor<Uint8Array, Uint8Array> {
  return bytesMethod(path, { isClientStreaming: false, isServerStreaming: false });
}

export class Caller {
  /** The token of the calling user. */
  token: string | undefined = undefined;
  readonly #client: GrpcClient;

  constructor(host: string, port: number) {
    this.#client = new GrpcClient({ host, port });
  }

  /** @throws Error with the status for every code but OK. */
  call(path: string, request: Uint8Array, timeoutMs: number = TIMEOUT_MS): Promise<Uint8Array> {
    const metadata = this.token === undefined ? NO_METADATA : Metadata.of([["token", this.token]]);
    return new Promise((resolve, reject) => {
      this.#client.unary(unaryMethod(path), request, { timeoutMs, metadata }, (status, response) => {
        if (status.code === StatusCode.OK && response !== undefined) resolve(response);
        else reject(new Error(`${path}: ${status.code} ${status.message}`));
      });
    });
  }

  /** A linearizable read of one key. */
  async get(key: Uint8Array): Promise<RangeResponse> {
    const request = newRangeRequest({ key });
    return decodeRangeResponse(await this.call(KVService.range.path, encodeRangeRequest(request)));
  }

  /** The store's revision: it counts every put that was applied, whatever a load generator believes. */
  async revision(): Promise<number> {
    return (await this.get(ALL_KEYS.key)).header?.revision ?? 0;
  }

  async countKeys(): Promise<number> {
    const request = encodeRangeRequest(newRangeRequest({ ...ALL_KEYS, countOnly: true }));
    return decodeRangeResponse(await this.call(KVService.range.path, request, LONG_TIMEOUT_MS)).count;
  }

  async compact(request: CompactionRequest): Promise<void> {
    await this.call(KVService.compact.path, encodeCompactionRequest(request), LONG_TIMEOUT_MS);
  }

  async status(): Promise<StatusResponse> {
    return decodeStatusResponse(await this.call(MaintenanceService.status.path, new Uint8Array(0)));
  }

  close(): void {
    this.#client.close();
  }
}

/** Runs `work` with a new connection to a port on loopback. */
export async function withCaller<T>(port: number, work: (caller: Caller) => Promise<T>): Promise<T> {
  const caller = new Caller("127.0.0.1", port);
  try {
    return await work(caller);
  } finally {
    caller.close();
  }
}
