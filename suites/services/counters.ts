/** A worker's counters, each raised in another way, and the traffic that makes up most of its calls. */
import { setTimeout as sleep } from "node:timers/promises";
import { COUNTERS, payloadText, registrationKey, SEMAPHORE_LIMIT } from "./protocol.ts";
import { COUNT, call, count, db, expect, hold, name, throwEach } from "./service.ts";

/** One in this many calls of the traffic is a read. The others are increments, which the client combines. */
const READ_EVERY = 4;

/** Makes `calls` calls at once, each with a signal of its own. */
export async function traffic(calls: number): Promise<void> {
  // New sources for each round: Node itself keeps some bytes in a source for each signal that was derived from it.
  const sources = [new AbortController().signal, AbortSignal.timeout(120_000)];
  const [reads, increments]: [Promise<unknown>[], Promise<number>[]] = [[readCounters()], []];
  for (let i = 1; i < calls; i++) {
    const signal = AbortSignal.any(sources);
    if (i % READ_EVERY !== 0) increments.push(call(db.increment("increment", 1, { signal })));
    else reads.push(call(db.get(i === READ_EVERY ? registrationKey(name) : "increment", { signal })));
  }
  const results = await Promise.allSettled([count("increment", increments), ...reads]);
  throwEach("traffic", results);
}

async function readCounters(): Promise<void> {
  const entries = await call(db.getMany([...COUNTERS, registrationKey(name)]));
  const own = entries.pop();
  expect(own === undefined || own.text() === payloadText(name), "its registration has another value");
  for (const [i, entry] of entries.entries()) {
    if (entry === undefined) continue;
    expect(entry.key === COUNTERS[i], `getMany returned ${entry.key} for ${COUNTERS[i]}`);
    const isExact = entry.key === "increment" || entry.json(COUNT) === entry.version;
    expect(isExact, `the counter ${entry.key} is ${entry.text()} after ${entry.version} writes`);
  }
}

export function update(): Promise<void> {
  const counts = db.json(COUNT);
  const raise = (): Promise<number> => call(counts.update("update", (current = 0) => current + 1));
  return count("update", [raise(), raise()]);
}

export async function compareAndSwap(): Promise<void> {
  const entry = await call(db.get("compareAndSwap"));
  const next = (entry?.json(COUNT) ?? 0) + 1;
  const swap = call(db.compareAndSwap("compareAndSwap", entry, String(next)));
  await count("compareAndSwap", [swap.then((isSwapped) => (isSwapped ? next : undefined))]);
}

/** It does not compare the counter: only the lock and its guard keep an update from being lost. */
export async function countUnderLock(signal: AbortSignal): Promise<void> {
  const lock = await call(db.lock("mutex", { signal }));
  try {
    await hold("lock", lock, async () => {
      const next = ((await call(db.json(COUNT).get("lock"))) ?? 0) + 1;
      await count("lock", [call(db.put("lock", String(next), { guard: [lock.guard] }), lock).then(() => next)]);
    });
  } finally {
    await lock.release();
  }
}

export async function useSemaphore(signal: AbortSignal): Promise<void> {
  const permit = await call(db.semaphore("semaphore", SEMAPHORE_LIMIT, { signal }));
  await hold("semaphore", permit, () => sleep(500));
  await permit.release();
}
