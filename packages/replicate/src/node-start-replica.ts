/** `startReplica`: a replica in this process, on its clock. */

import { nodeHost } from "./node-host.ts";
import { openReplica } from "./open-replica.ts";
import type { Replica, ReplicaOptions } from "./replica.ts";

/**
 * Starts a replica; resolves once others can reach it. Commands and reads wait until most members run.
 * @throws ReplicaError for options that cannot be meant, and what storage and transport throw.
 */
export function startReplica<Result, Command = Uint8Array>(
  options: ReplicaOptions<Result, Command>,
): Promise<Replica<Result, Command>> {
  return openReplica(options, nodeHost);
}
