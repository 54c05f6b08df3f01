/** Derives a replica's identity from its options. The storage and the transport are opened with that identity. */
import { crc32c, silentLogger } from "@quorate/base";
import { idOf } from "./check-options.ts";
import type { Identity } from "./ports.ts";
import type { ReplicaOptions } from "./replica.ts";

export const DEFAULT_CLUSTER = "replicate";

type Options = Pick<ReplicaOptions<unknown>, "id" | "cluster" | "logger"> & {
  readonly members?: Readonly<Record<number, string>>;
};

export function clusterIdOf(name: string | undefined): bigint {
  return BigInt(crc32c(new TextEncoder().encode(name ?? DEFAULT_CLUSTER)));
}

export function identityOf({ id, members, cluster, logger }: Options): Identity {
  return { id: idOf(id), clusterId: clusterIdOf(cluster), url: members?.[id] ?? "", logger: logger ?? silentLogger };
}
