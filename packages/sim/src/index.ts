/**
 * The simulator: a whole cluster under faults, determined by one seed. Start reading at plan/plan.ts. Its clients and
 * checkers also work on real clusters: run `createWorkload` on a real ClientWorld, infer with `explain` what real
 * members do not report, and check the history.
 */
export { LogBook } from "./check/raft/raft-log-book.ts";
export { describeRule } from "./check/rules.ts";
export type {
  ClientWorld,
  Connection,
  ConnectOptions,
  SimStream,
  StreamHandlers,
  UnaryCall,
} from "./client/client-world.ts";
export { EtcdClient } from "./client/etcd-client.ts";
export { Values } from "./client/requests/values.ts";
export { ask, run } from "./client/script.ts";
export { createWorkload } from "./client/workload.ts";
export { describeAnswer, describeCall, isWrite } from "./history/describe-call.ts";
export type { Call, History, LogEntry, Success } from "./history/history.ts";
export { explain } from "./live/explain.ts";
export { MUTANTS } from "./mutants/catalogue.ts";
export type { Mutant } from "./mutants/mutant.ts";
export { type MutantResult, runMutant } from "./mutants/node-run-mutant.ts";
export { processOutput } from "./node-process-output.ts";
export type { Profile, SimOptions } from "./plan/plan.ts";
export { PROFILES } from "./plan/plan.ts";
export { Recorder } from "./run/recorder.ts";
export { validateHistory } from "./run/validate-history.ts";
export { silentTraceSink } from "./trace/trace-event.ts";
export type { Timeline } from "./world/event-queue.ts";
