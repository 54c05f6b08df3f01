/** The API of `quorate/replicate`. Start reading at replica.ts; ports.ts has the storage and transport interfaces. */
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
