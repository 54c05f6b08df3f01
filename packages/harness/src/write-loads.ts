/** The two ways in which tests run a `WriteLoad` on etcd's API. Its `lostWrites` takes a member's client. */
import { decodeUtf8 } from "@quorate/base";
import { ClientError, createClient } from "@quorate/client";
import { KVService } from "@quorate/proto";
import { WriteLoad, type Writer } from "@quorate/testkit";
import type { LabClient } from "./lab-client.ts";
import { getPrefix, put } from "./requests.ts";

export type LabLoad = WriteLoad<LabClient>;

/**
 * For clusters whose members fail. Each writer overwrites one key, through a client that fails over between `ports`
 * and abandons a request after a second.
 */
export function startFailoverLoad(ports: readonly number[], count: number, maxPutsPerSecond: number = 500): LabLoad {
  const db = createClient({ endpoints: ports.map((port) => `127.0.0.1:${port}`), sync: false, timeoutMs: 1_000 });
  const writers = Array.from(
    { length: count },
    (_, i): Writer => ({
      keyOf: () => `load/${i}`,
      async put(key, value) {
        const result = await db.put(key, `${value}`).catch(clientError);
        if (!(result instanceof ClientError)) return undefined;
        return { outcome: result.code === "OutcomeUnknown" ? "unknown" : "refused", reason: result.message };
      },
      async get(key) {
        const entry = await db.get(key).catch(clientError);
        return entry instanceof ClientError ? undefined : Number(entry?.text() ?? 0);
      },
    }),
  );
  return new WriteLoad({
    writers,
    pauseMs: (1_000 * count) / maxPutsPerSecond,
    readEvery: 10,
    readAll: readerOf("load/"),
    close: () => db.close(),
  });
}

/** For members that must stay available. Each client writes new keys without retries, so `failures` has every error. */
export function startSteadyLoad(clients: readonly LabClient[], prefix: string, pauseMs: number): LabLoad {
  const writers = clients.map(
    (client, i): Writer => ({
      keyOf: (value) => `${prefix}${i}/${value}`,
      async put(key, value) {
        const { status, response } = await client.call(KVService.put, put(key, `${value}`));
        return response === undefined ? { outcome: "unknown", reason: `${status.code} ${status.message}` } : undefined;
      },
    }),
  );
  return new WriteLoad({ writers, pauseMs, readAll: readerOf(prefix) });
}

/** The `readAll` of a load whose keys have this prefix. */
export function readerOf(prefix: string): (client: LabClient) => Promise<Map<string, number>> {
  return async (client) => {
    const { kvs } = await client.ok(KVService.range, getPrefix(prefix));
    return new Map(kvs.map(({ key, value }) => [decodeUtf8(key) ?? "", Number(decodeUtf8(value))]));
  };
}

function clientError(error: unknown): ClientError {
  if (error instanceof ClientError) return error;
  throw error;
}
