/** A worker as a producer and a consumer of jobs. */
import type { Job, Queue, Transaction } from "@quorate/client";
import { longKey, PROCESSED, PROCESSED_COUNT, payloadText, QUEUE } from "./protocol.ts";
import { COUNT, call, clientError, db, expect, hold, name, outcomeOf, PAYLOAD, report, throwEach } from "./service.ts";

/** One in this many deliveries is released after its work is done, so the job is delivered again. */
const RELEASE_EVERY = 10;

const queue: Queue = db.queue(QUEUE);

/** Pushes two jobs at once. */
export async function push(n: number): Promise<void> {
  const jobs = [`${name}-${2 * n}`, `${name}-${2 * n + 1}`];
  const results = await Promise.allSettled(jobs.map((job) => call(queue.push(payloadText(job)))));
  for (const [i, result] of results.entries()) report({ kind: "pushed", job: jobs[i]!, outcome: outcomeOf(result) });
  throwEach("push", results);
}

export async function take(n: number, signal: AbortSignal): Promise<void> {
  const job = await call(queue.take({ signal }));
  try {
    const { id } = job.json(PAYLOAD);
    await hold(`job ${job.id}`, job, () =>
      call(
        db.transact((tx) => countOnce(tx, id), { guard: [job.guard] }),
        job,
      ),
    );
    report({ kind: "processed", job: id });
    if (n % RELEASE_EVERY === 0) return;
    await call(job.ack(), job);
    if (n % RELEASE_EVERY === 1) await writeTooLate(job);
  } finally {
    await job.release();
  }
}

/** A job may be delivered several times. */
async function countOnce(tx: Transaction, id: string): Promise<void> {
  const key = longKey(PROCESSED + id);
  const [earlier, total] = await Promise.all([tx.get(key), tx.get(PROCESSED_COUNT)]);
  if (earlier !== undefined) return;
  tx.put(key, id);
  tx.put(PROCESSED_COUNT, String((total?.json(COUNT) ?? 0) + 1));
}

async function writeTooLate(job: Job): Promise<void> {
  try {
    await db.delete(PROCESSED_COUNT, { guard: [job.guard] });
    expect(false, "the guard of an acknowledged job still holds");
  } catch (error) {
    if (clientError(error).code !== "GuardFailed") throw error;
  }
}
