/**
 * What a program gets from `import ... from "quorate/replicate"`. Start at replica.ts; what can be replaced is in
 * ports.ts.
 */
export { type Codec, jsonCodec } from "./codec.ts";
export { Rejection, ReplicaError, type ReplicaErrorCode } from "./errors.ts";
export { type MemoryNetwork, memoryNetwork, memoryStorage } from "./memory.ts";
export { fileStorage } from "./node-file-storage.ts";
export { type HttpTransportOptions, httpTransport, type TransportTls } from "./node-http-transport.ts";
export { startReplica } from "./node-start-replica.ts";
export type {
  Identity,
  OpenStorage,
  OpenTransport,
  Receiver,
  ReplicaStorage,
  ReplicaTransport,
  Restored,
  StateSink,
  StateStore,
} from "./ports.ts";
export type {
  CallOptions,
  Divergence,
  LeaderChange,
  ProposeOptions,
  Replica,
  ReplicaEnd,
  ReplicaOptions,
  ReplicaStatus,
  State,
  StateMachine,
} from "./replica.ts";
