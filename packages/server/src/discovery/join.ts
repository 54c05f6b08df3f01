/** Registers a member in a discovery service and waits for the others. A service that does not answer is asked again for as long as it takes, as with etcd. */
import { messageOf } from "@quorate/base";
import type { StructuredLogger } from "@quorate/telemetry";
import { type Registration, type Registry, standingOf } from "./registry.ts";

/** A call that did not come about, or that may go well at the next attempt. */
export class Unanswered extends Error {
  override readonly name = "Unanswered";
}

/** Reaches the keys of one cluster. All methods throw `Unanswered`, and StartError where asking again would not help. */
export type RegistryClient = {
  readonly read: () => Promise<Registry & { readonly revision: number }>;
  /** Writes it unless somebody has its key. */
  readonly register: (own: Registration) => Promise<void>;
  /** Resolves when a registration has changed behind `revision`. */
  readonly changedAfter: (revision: number) => Promise<void>;
};

export type JoinHost = { readonly logger: StructuredLogger; readonly pause: (ms: number) => Promise<void> };

const FIRST_PAUSE_MS = 1_000;
const LONGEST_PAUSE_MS = 8_000;

/** The members, as --initial-cluster has them. @throws StartError. */
export async function joinCluster(client: RegistryClient, own: Registration, host: JoinHost): Promise<string> {
  const { logger, pause } = host;
  let pauseMs = FIRST_PAUSE_MS;
  for (;;) {
    try {
      const registry = await client.read();
      const standing = standingOf(registry, own);
      if (standing.kind === "complete") return standing.cluster;
      if (standing.kind === "open") {
        await client.register(own);
        logger.info("register member itself successfully", { memberKey: own.key, memberInfo: own.text });
      } else {
        const { size, found } = standing;
        logger.info("waiting for peers from discovery service", { clusterSize: size, "found-peers": found });
        await client.changedAfter(registry.revision);
      }
      pauseMs = FIRST_PAUSE_MS;
    } catch (error) {
      if (!(error instanceof Unanswered)) throw error;
      logger.warn("retry connecting to discovery service", { backoff: `${pauseMs / 1_000}s`, error: messageOf(error) });
      await pause(pauseMs);
      pauseMs = Math.min(pauseMs * 2, LONGEST_PAUSE_MS);
    }
  }
}
