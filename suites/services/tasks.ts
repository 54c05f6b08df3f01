/** A worker that pushes tasks in transactions, and runs them with `work`. Some are delayed, fail or hang. */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { Job, Queue } from "@quorate/client";
import { EFFECTS, nowMs, ORDERS, TASK_ATTEMPTS, TASK_KINDS, TASKS } from "./protocol.ts";
import { call, clientError, db, expect, name, reportFailure, totals } from "./service.ts";

const DELAY_MS = 3_000;
const TIMEOUT_MS = 2_000;
const POLL_MS = 200;

const queue: Queue = db.queue(TASKS);

/** The value of a task is the time before which it must not run. */
export async function order(n: number): Promise<void> {
  const kind = TASK_KINDS[n % TASK_KINDS.length]!;
  const [id, delayMs] = [`${kind}-${name}-${n}`, kind === "delayed" ? DELAY_MS : 0];
  await call(
    db.transact((tx) => {
      tx.put(ORDERS + id, "");
      tx.push(queue, String(nowMs() + delayMs), { id, delayMs });
    }),
  );
}

export async function work(signal: AbortSignal): Promise<void> {
  const onError = (error: unknown, job: Job | undefined): void => {
    if (job === undefined) reportFailure("work", clientError(error));
  };
  const options = { concurrency: 2, attempts: TASK_ATTEMPTS, timeoutMs: TIMEOUT_MS, signal, onError };
  await Promise.all([true, false].map((sharedLease) => queue.work(handle, { ...options, sharedLease }).closed));
}

async function handle(job: Job): Promise<void> {
  const { id, attempt } = job;
  expect(nowMs() >= job.json<number>(), `the delay of ${id} has ended early`);
  if (id.startsWith("failsAlways") || (id.startsWith("failsOnce") && attempt === 1)) throw new Error("as planned");
  if (id.startsWith("hangsOnce") && attempt === 1) await hangUntilLost(job);
  await call(
    db.transact((tx) => {
      tx.put(EFFECTS + id, String(attempt));
      tx.ack(job);
    }),
  );
  totals.rounds.work = (totals.rounds.work ?? 0) + 1;
}

async function hangUntilLost({ signal, guard }: Job): Promise<void> {
  if (!signal.aborted) await once(signal, "abort");
  while ((await db.txn({ compare: [guard] })).succeeded) await sleep(POLL_MS);
}
