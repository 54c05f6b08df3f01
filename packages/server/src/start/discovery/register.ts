/** Registers a member in a discovery service and waits for the others. Like etcd, it retries indefinitely. */
import { messageOf } from "@quorate/base";
import type { StructuredLogger } from "@quorate/telemetry";
import { discoveryStateOf, type Registration, type Registry } from "./registry.ts";

/** A failure that may not recur at the next attempt. */
export class RetryableError extends Error {
  override readonly name = "RetryableError";
}

/**
 * Accesses a new cluster's keys in the discovery service. All methods throw `RetryableError`, or StartError if a retry
 * would not help.
 */
export type RegistryClient = {
  readonly read: () => Promise<Registry & { readonly revision: number }>;
  /** Writes the registration unless its key exists. */
  readonly register: (own: Registration) => Promise<void>;
  /** Resolves when a registration has changed after `revision`. */
  readonly changedAfter: (revision: number) => Promise<void>;
};

export type JoinHost = { readonly logger: StructuredLogger; readonly pause: (ms: number) => Promise<void> };

const FIRST_PAUSE_MS = 1_000;
const LONGEST_PAUSE_MS = 8_000;

/**
 * Returns the members in the format of --initial-cluster.
 * @throws StartError.
 */
export async function joinCluster(client: RegistryClient, own: Registration, host: JoinHost): Promise<string> {
  const { logger, pause } = host;
  let pauseMs = FIRST_PAUSE_MS;
  for (;;) {
    try {
      const registry = await client.read();
      const state = discoveryStateOf(registry, own);
      if (state.kind === "complete") return state.cluster;
      if (state.kind === "open") {
        await client.register(own);
        logger.info("register member itself successfully", { memberKey: own.key, memberInfo: own.text });
      } else {
        const { size, found } = state;
        logger.info("waiting for peers from discovery service", { clusterSize: size, "found-peers": found });
        await client.changedAfter(registry.revision);
      }
      pauseMs = FIRST_PAUSE_MS;
    } catch (error) {
      if (!(error instanceof RetryableError)) throw error;
      logger.warn("retry connecting to discovery service", { backoff: `${pauseMs / 1_000}s`, error: messageOf(error) });
      await pause(pauseMs);
      pauseMs = Math.min(pauseMs * 2, LONGEST_PAUSE_MS);
    }
  }
}
