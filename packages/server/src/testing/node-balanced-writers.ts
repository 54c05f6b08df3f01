/**
 * Writers on grpc-js with the addresses of all members, as operators configure clients: calls go to any member that
 * accepts them. Every failed write is recorded.
 */
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, credentials, type ServiceError } from "@grpc/grpc-js";
import { type LabCluster, put } from "@quorate/harness";
import { KVService, type PutRequest, type PutResponse } from "@quorate/proto";

const WRITERS = 8;
/** The pause between writes, which leaves the CPU to the cluster. */
const REST_MS = 2;

/** Each writes to its own key, one value at a time. */
export class BalancedWriters {
  static readonly prefix = "balanced/";
  acknowledged = 0;
  readonly failures: string[] = [];
  readonly #client: Client;
  readonly #values: number[] = [];
  readonly #running: Promise<void>[];
  #isRunning = true;

  constructor(t: TestContext, cluster: LabCluster) {
    const addresses = cluster.members.map(({ place }) => `127.0.0.1:${place.clientPort}`).join(",");
    const balancing = JSON.stringify({ loadBalancingConfig: [{ round_robin: {} }] });
    this.#client = new Client(`ipv4:${addresses}`, credentials.createInsecure(), { "grpc.service_config": balancing });
    t.after(() => this.#client.close());
    this.#running = Array.from({ length: WRITERS }, (_, writer) => this.#run(writer));
  }

  get written(): string[] {
    return this.#values.map((value, writer) => `${BalancedWriters.prefix}${writer}=${value}`);
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#running);
  }

  async #run(writer: number): Promise<void> {
    for (let value = 1; this.#isRunning; value++) {
      const error = await this.#put(put(`${BalancedWriters.prefix}${writer}`, `${value}`));
      this.#values[writer] = value;
      if (error === null) this.acknowledged++;
      else this.failures.push(`${error.code} ${error.details}`);
      await sleep(REST_MS);
    }
  }

  #put(request: PutRequest): Promise<ServiceError | null> {
    const { path, encodeRequest, decodeResponse } = KVService.put;
    const encode = (message: PutRequest): Buffer => Buffer.from(encodeRequest(message));
    return new Promise((resolve) => {
      this.#client.makeUnaryRequest<PutRequest, PutResponse>(path, encode, decodeResponse, request, resolve);
    });
  }
}
