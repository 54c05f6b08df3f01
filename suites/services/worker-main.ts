/** One of the three services: runs all activities until its parent stops it. Arguments: name, endpoints, pace, budget. */
import { setTimeout as sleep } from "node:timers/promises";
import { compareAndSwap, countUnderLock, traffic, update, useSemaphore } from "./counters.ts";
import { push, take } from "./jobs.ts";
import { type Activity, type Command, nowMs, payloadText, registrationKey, STATE } from "./protocol.ts";
import { db, name, repeat, report, STOPPED, totals } from "./service.ts";
import { checkView, expire, lead, mirror, observe, seen, useSession } from "./state.ts";
import { order, work } from "./tasks.ts";

/** The bounds of one round of traffic. Large rounds catch up after an outage. */
const MIN_ROUND_CALLS = 8;
const MAX_ROUND_CALLS = 1_500;
const STATUS_EVERY_MS = 500;

const [callsPerSecond = 0, callBudget = 0] = process.argv.slice(4).map(Number);
const [stop, close] = [new AbortController(), new AbortController()];
let isMeasureDue = false;
const exit = (): never => process.exit(1);
process.once("disconnect", exit);
process.on("message", (command: Command) => {
  if (command === "measure") isMeasureDue = true;
  else (command === "stop" ? stop : close).abort(STOPPED);
});

const registration = await db.register(registrationKey(name), payloadText(name));
const view = await db.view({ prefix: STATE, timeoutMs: 60_000 });
const startMs = nowMs();

function reportStatus(): void {
  const flags = { isRegistered: registration.isCurrent, isViewCurrent: view.isCurrent };
  report({ kind: "status", status: { ...totals, ...seen, ...flags, viewRevision: view.revision } });
}

/** Finalizers run between the collections, and free more. */
async function measure(): Promise<void> {
  isMeasureDue = false;
  for (let i = 0; i < 3; i++) {
    await sleep(10);
    gc!();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  report({ kind: "memory", memory: { heap: heapUsed, buffers: arrayBuffers } });
}

async function pacedTraffic(): Promise<void> {
  // Here no call of the traffic is pending.
  if (isMeasureDue) await measure();
  const due = Math.min(callBudget, ((nowMs() - startMs) / 1_000) * callsPerSecond) - totals.calls;
  await traffic(Math.max(MIN_ROUND_CALLS, Math.min(MAX_ROUND_CALLS, Math.floor(due))));
}

function every(pauseMs: number, activity: Activity, work: (n: number) => Promise<void>): Promise<void> {
  return repeat(activity, { pauseMs, signal: stop.signal }, work);
}

const timer = setInterval(reportStatus, STATUS_EVERY_MS);
await Promise.all([
  Promise.all([
    every(150, "traffic", pacedTraffic),
    every(1_000, "update", update),
    every(500, "compareAndSwap", compareAndSwap),
    every(500, "lock", () => countUnderLock(stop.signal)),
    every(50, "semaphore", () => useSemaphore(stop.signal)),
    every(50, "semaphore", () => useSemaphore(stop.signal)),
    every(1_000, "push", push),
    every(500, "order", order),
    every(200, "expire", expire),
    every(0, "session", useSession),
    every(1_000, "view", (n) => checkView(view, n)),
  ]).then(() => report({ kind: "stopped" })),
  repeat("take", { pauseMs: 20, signal: close.signal }, (n) => take(n, close.signal)),
  repeat("watch", { pauseMs: 100, signal: close.signal }, () => mirror(close.signal)),
  work(close.signal),
  lead(close.signal),
  observe(close.signal),
]);
clearInterval(timer);
await registration.close();
await db.close();
// The process exits only if the client has left nothing running.
process.off("disconnect", exit).removeAllListeners("message");
reportStatus();
