/** `startReplica`: runs a replica on Node's clock and event loop. */

import { nodeHost } from "./node-host.ts";
import { openReplica } from "./open-replica.ts";
import type { Replica, ReplicaOptions } from "./replica.ts";

/**
 * Starts a replica; resolves once its peers can reach it. Commands and reads wait until a majority is running.
 * @throws ReplicaError for invalid options, and whatever the storage and the transport throw.
 */
export function startReplica<Result, Command = Uint8Array>(
  options: ReplicaOptions<Result, Command>,
): Promise<Replica<Result, Command>> {
  return openReplica(options, nodeHost);
}
