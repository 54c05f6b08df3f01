/** Turns a user's push or acknowledgement into an operation of a transaction, and converts the IDs of jobs. */
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import type { RequestOp, ResponseOp } from "@quorate/proto";
import { type Bytes, bytesOf, checkOptions, describe, keyOf, textOf } from "../bytes.ts";
import { invalidArgument } from "../core/errors.ts";
import type { Claim } from "../core/queue/claim.ts";
import { ackOp, type PushResponse, pushOp } from "../core/queue/job-ops.ts";
import type { JobQueue } from "../core/queue/job-queue.ts";
import { givenIdOf } from "../core/queue/layout.ts";
import type { JsonCodec } from "../json-codec.ts";

export type JobOptions = {
  /** Deduplicates jobs: the push does nothing if a job with this ID is waiting, running, delayed or failed. */
  readonly id?: string | undefined;
  /** No consumer gets the job before this time has passed. It is rounded up to whole seconds. */
  readonly delayMs?: number | undefined;
};

export type PushResult = { readonly id: string; readonly isDuplicate: boolean };

/** A queue, as `db.queue(name)` or `db.json(schema).queue(name)` returns it. */
export type QueueRef<Value = Bytes> = { push(value: Value): Promise<string> };
/** A job, as `take` and `work` deliver it. */
export type JobRef = { ack(): Promise<void> };

export const JOB_OPTIONS = ["id", "delayMs"] as const;
/** IDs are limited because an ID is part of several keys, and members keep all keys in memory. */
const MAX_ID_BYTES = 512;

/** Returns the bytes of a job. The push must wait for `checked`, which is set if the schema is asynchronous. */
export function encodeJob<Value>(queue: QueueRef<Value>, value: Value): { text: Bytes; checked?: Promise<unknown> } {
  const codec = (queue as { readonly codec?: JsonCodec<Value, unknown> } | undefined)?.codec;
  return codec?.encode(nameOfQueue(coreOf<JobQueue>(queue)!), value) ?? { text: value as Bytes };
}

export function nameOfQueue({ layout }: JobQueue): string {
  return textOf(bytesFromLatin1(layout.prefix.slice(0, -1)));
}

export function pushRequest(queue: QueueRef<never>, value: Bytes, options: JobOptions): RequestOp {
  checkOptions(options, JOB_OPTIONS);
  const core = coreOf<JobQueue>(queue);
  if (core?.layout === undefined)
    throw invalidArgument(`expected a queue, such as db.queue("name"), not ${describe(queue)}`);
  const id = options.id === undefined ? undefined : storedId(options.id);
  if (id !== undefined && id.length > MAX_ID_BYTES)
    throw invalidArgument(`the ID of a job has at most ${MAX_ID_BYTES} bytes`);
  return pushOp(core, { value: bytesOf(value, "value"), id, delayMs: checkDelay(options.delayMs ?? 0, "delayMs") });
}

export function pushResult({ response }: ResponseOp): PushResult {
  const { name = "", succeeded } = response!.value as PushResponse;
  return { id: idOf(name), isDuplicate: !succeeded };
}

export function ackRequest(job: JobRef): RequestOp {
  const core = coreOf<Claim>(job);
  if (core?.guard !== undefined) return ackOp(core);
  throw invalidArgument(`expected a job from take or work, not ${describe(job)}`);
}

/**
 * Returns the internal object behind a queue or job. Callers validate the object by testing for a field. Using
 * `instanceof` would add the queue's classes to every bundle, even if the program uses no queues.
 */
function coreOf<Core>(given: QueueRef<never> | JobRef): Core | undefined {
  return (given as { readonly core?: Core } | undefined)?.core;
}

/** Converts a job's internal name to the ID that users see. */
export function idOf(name: string): string {
  return textOf(bytesFromLatin1(givenIdOf(name) ?? name));
}

export function storedId(id: string): string {
  if (typeof id !== "string") throw invalidArgument(`the ID of a job must be a string, not ${describe(id)}`);
  return latin1FromBytes(keyOf(id, "ID of a job"));
}

/** Validates a delay. A negative delay becomes 0, because it is often computed from a date that has just passed. */
export function checkDelay(ms: number, name: string): number {
  if (typeof ms === "number" && ms <= Number.MAX_SAFE_INTEGER) return Math.max(0, ms);
  throw invalidArgument(`${name} must be a finite number of milliseconds, not ${describe(ms)}`);
}
