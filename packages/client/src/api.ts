/** The part of `quorate/client` that is the same in every runtime. */
export type { Access, Auth, Permission, Roles, Users } from "./admin/auth.ts";
export type { Cluster, Member } from "./admin/cluster.ts";
export type { Alarm, KeyspaceHash, Maintenance, MemberOptions, MemberStatus } from "./admin/maintenance.ts";
export type { Bytes, KeyRange, StoredBytes } from "./bytes.ts";
export type { Client } from "./client.ts";
export type { Isolation } from "./core/access-set.ts";
export type { EndpointState, EndpointStatus } from "./core/endpoints/endpoint.ts";
export { ClientError, type ClientErrorCode } from "./core/errors.ts";
export type { JobCounts } from "./core/queue/inspect.ts";
export type { JobState } from "./core/queue/listing.ts";
export type { Election } from "./election.ts";
export type { Entry, WatchEvent } from "./entry.ts";
export type { IncrementOptions } from "./increment.ts";
export type { Schema } from "./json.ts";
export type { JsonValues } from "./json-values.ts";
export type { Keyspace, ListOptions, SessionOptions } from "./keyspace.ts";
export type { Lease, LeaseInfo, Leases } from "./leases.ts";
export type { LockOptions } from "./lock.ts";
export type {
  CallEvent,
  ConnectEvent,
  JobEvent,
  RetryEvent,
  SessionLostEvent,
  WatchResumeEvent,
} from "./observe/events.ts";
export {
  type Comparison,
  compare,
  type DeleteOptions,
  type DeleteResult,
  type GuardOption,
  type LeaseRef,
  type Op,
  type Operator,
  op,
  type PutOptions,
  type PutResult,
  type RangeOptions,
  type RangeResult,
  type ReadOptions,
  type TtlOption,
  type Txn,
  type TxnResult,
} from "./op.ts";
export type { Job, JobInfo, JsonJob } from "./queue/job.ts";
export type { JobOptions, JobRef, PushResult, QueueRef } from "./queue/job-op.ts";
export type { JsonQueue, PushOptions, Queue } from "./queue/queue.ts";
export type { Worker, WorkOptions } from "./queue/worker.ts";
export type { RegisterOptions, Registration } from "./registration.ts";
export type { CallOptions, StatusOption } from "./scope.ts";
export type { Leadership, Lock, Session } from "./session.ts";
export type { JsonTransaction, Transaction, TransactOptions, UpdateOptions } from "./transaction.ts";
export type { ClientOptions, SecretOption } from "./transport/options.ts";
export type { JsonView, View, ViewOptions } from "./view.ts";
export type { Watch, WatchBatch, WatchOptions } from "./watch.ts";
