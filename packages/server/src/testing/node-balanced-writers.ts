/**
 * Writers on grpc-js with the addresses of all members, as operators configure clients: calls go to any member that
 * accepts them. Every failed write is recorded.
 */
import type { TestContext } from "node:test";
import { Client, credentials, type ServiceError } from "@grpc/grpc-js";
import { type LabCluster, type LabLoad, put, readerOf } from "@quorate/harness";
import { KVService, type PutRequest, type PutResponse } from "@quorate/proto";
import { WriteLoad, type Writer } from "@quorate/testkit";

const WRITERS = 8;
/** The pause between writes, which leaves the CPU to the cluster. */
const REST_MS = 2;

export const BALANCED_PREFIX = "balanced/";

/** Starts writers that each put to their own key, one value at a time. They stop at the latest when the test ends. */
export function startBalancedWriters(t: TestContext, cluster: LabCluster): LabLoad {
  const addresses = cluster.members.map(({ place }) => `127.0.0.1:${place.clientPort}`).join(",");
  const balancing = JSON.stringify({ loadBalancingConfig: [{ round_robin: {} }] });
  const client = new Client(`ipv4:${addresses}`, credentials.createInsecure(), { "grpc.service_config": balancing });
  const write: Writer["put"] = async (key, value) => {
    const error = await send(client, put(key, `${value}`));
    return error === null ? undefined : { outcome: "unknown", reason: `${error.code} ${error.details}` };
  };
  const writers = Array.from({ length: WRITERS }, (_, i) => ({ keyOf: () => `${BALANCED_PREFIX}${i}`, put: write }));
  const load = new WriteLoad({ writers, pauseMs: REST_MS, readAll: readerOf(BALANCED_PREFIX) });
  t.after(() => load.stop().then(() => client.close()));
  return load;
}

function send(client: Client, request: PutRequest): Promise<ServiceError | null> {
  const { path, encodeRequest, decodeResponse } = KVService.put;
  const encode = (message: PutRequest): Buffer => Buffer.from(encodeRequest(message));
  return new Promise((resolve) => {
    client.makeUnaryRequest<PutRequest, PutResponse>(path, encode, decodeResponse, request, resolve);
  });
}
