/** The API of `quorate/replicate`. Start reading at replica.ts; ports.ts has the storage and transport interfaces. */
export type { Logger } from "@quorate/base";
export { StorageError, type StorageErrorCode } from "@quorate/storage";
export { recoverReplica, restoreReplica } from "./backup/node-offline.ts";
export { inspectReplica } from "./backup/recover.ts";
export { type Codec, jsonCodec } from "./codec.ts";
export { Rejection, ReplicaError, type ReplicaErrorCode } from "./errors.ts";
export { type MemoryNetwork, memoryNetwork, memoryStorage } from "./memory.ts";
export type { LogEnd, NewReplica, RecoverOptions, RecoveryReport, RestoreOptions, StoredReplica } from "./offline.ts";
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
  StopRecordStore,
} from "./ports.ts";
export type {
  AddMemberOptions,
  BackupOptions,
  CallOptions,
  Divergence,
  LeaderChange,
  LeaderTerm,
  NewMachine,
  PeerProgress,
  ProposeOptions,
  QuickRestart,
  Replica,
  ReplicaEnd,
  ReplicaOptions,
  ReplicaStatus,
  SnapshotPoint,
  State,
  StateMachine,
} from "./replica.ts";
export { startReplica } from "./running/node-start-replica.ts";
export type { SimulationOptions, SimulationReport } from "./simulation/options.ts";
export { simulate } from "./simulation/simulate.ts";
export { fileStorage } from "./storage/node-file-storage.ts";
export { type HttpTransportOptions, httpTransport, type TransportTls } from "./transport/node-http-transport.ts";
