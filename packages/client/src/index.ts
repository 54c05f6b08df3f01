/**
 * Public surface of client: the API of `quorate/client`, and the core for the proxy and the simulator. This package
 * never repeats a write that may have been applied.
 */

export * from "./admin/load-summary.ts";
export { saveSnapshot } from "./admin/node-save-snapshot.ts";
export { Batches } from "./core/batches.ts";
export { classify } from "./core/calls/failures.ts";
export { type Caller, ClientCore } from "./core/client-core.ts";
export { isContender, MAX_OTHER_KEYS } from "./core/contenders.ts";
export { type Increment, incrementStep } from "./core/counter.ts";
export { differ, type Identity } from "./core/endpoints/identity.ts";
export type { Credentials } from "./core/endpoints/login.ts";
export { EndpointPool, type Picked } from "./core/endpoints/pool.ts";
export { parseEndpoint } from "./core/endpoints/urls.ts";
export { sendTxn } from "./core/expiring-puts.ts";
export { getMany } from "./core/get-many.ts";
export {
  isOwnContender,
  isUnchanged,
  type SavedKey,
  type SavedLease,
  UNKNOWN_TTL_SECONDS,
} from "./core/lease-rules.ts";
export { acquireLock, type Hold, tryLock } from "./core/lock.ts";
export { type Translation, translationsInto } from "./core/namespace.ts";
export { Pages } from "./core/pages.ts";
export type {
  CallHeaders,
  Channel,
  Dial,
  Host,
  RpcMethod,
  Status,
  Stream,
  StreamListener,
  UnaryEnd,
  UnaryOptions,
} from "./core/ports.ts";
export type { Claim } from "./core/queue/claim.ts";
export { CLOCK_LEASE_SECONDS } from "./core/queue/clock.ts";
export { Consumers } from "./core/queue/consumers.ts";
export { ackOp, pushOp, sendWithJobs } from "./core/queue/job-ops.ts";
export { JobQueue } from "./core/queue/job-queue.ts";
export { QueueWorker, type Thrown } from "./core/queue/worker.ts";
export { type KeptKey, register } from "./core/registration.ts";
export { persist, persistentCall, type Rpc } from "./core/rpc.ts";
export { grantLease, LeaseSession, openSession } from "./core/session.ts";
export {
  attempt,
  DONE,
  delay,
  ignore,
  type Operation,
  operationOf,
  perform,
  type Result,
  race,
  type Task,
  Waiters,
} from "./core/task.ts";
export { watchFromList } from "./core/watch/initial-watch.ts";
export { Mirror } from "./core/watch/mirror.ts";
export type { StreamControl, WatchControl } from "./core/watch/watch.ts";
export { type DumpRow, dumpRecordsOf, dumpRowsOf, FAILED_DUMP } from "./dump/format.ts";
export { type Line, linesOf } from "./dump/lines.ts";
export { connect as connectWithFetch } from "./fetch-library.ts";
export { readHistory } from "./history.ts";
export * from "./library.ts";
export { createPatientClient } from "./patient-client.ts";
export { type LeaseChoice, RestoredLeases } from "./restored-leases.ts";
export { promiseOf } from "./scope.ts";
export { refusedCertificate, timeOf } from "./transport/connect-problems.ts";
export { realHost } from "./transport/host.ts";
export { resolveSrv } from "./transport/node-connect.ts";
export { GrpcChannel, grpcDial } from "./transport/node-grpc.ts";
export { type HttpReply, httpGet } from "./transport/node-http-get.ts";
