/** `startReplica`: runs a replica on Node's clock and event loop. */

import { nodeHost } from "../node-host.ts";
import type { NewMachine, Replica, ReplicaOptions } from "../replica.ts";
import { openReplica } from "./open-replica.ts";

/**
 * Starts a replica; resolves once its peers can reach it. Commands and reads wait until a majority is running.
 * @throws ReplicaError for invalid options, and whatever the storage and the transport throw.
 * @example
 * import { fileStorage, httpTransport, jsonCodec, startReplica } from "quorate/replicate";
 *
 * await using replica = await startReplica({
 *   id: 1,
 *   members: { 1: "http://127.0.0.1:7001" },
 *   machine() {
 *     let count = 0;
 *     return {
 *       apply: (add: number) => (count += add),
 *       snapshot: () => Buffer.from(String(count)),
 *       restore: (bytes) => (count = Number(Buffer.from(bytes).toString())),
 *     };
 *   },
 *   codec: jsonCodec<number>(),
 *   storage: fileStorage("counter-1"),
 *   transport: httpTransport(),
 * });
 * console.log(await replica.propose(5)); // prints 5
 */
export function startReplica<Result, Command = Uint8Array, Machine = unknown>(
  options: Omit<ReplicaOptions<Result, Command, Machine>, "machine"> & {
    readonly machine: NewMachine<Result, Command, Machine>;
  },
): Promise<Replica<Result, Command>>;
/** Starts a replica with either form of `machine`. TypeScript infers the types of a function only in the form above. */
export function startReplica<Result, Command = Uint8Array, Machine = unknown>(
  options: ReplicaOptions<Result, Command, Machine>,
): Promise<Replica<Result, Command>>;
export function startReplica<Result, Command, Machine>(
  options: ReplicaOptions<Result, Command, Machine>,
): Promise<Replica<Result, Command>> {
  return openReplica(options, nodeHost);
}
