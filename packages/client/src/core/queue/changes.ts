/** Follows the keys of a queue with one watch, and tells what their changes mean to a consumer. */
import { latin1FromBytes } from "@quorate/base";
import { type Event, EventType, KVService, newRangeRequest } from "@quorate/proto";
import { ClientError } from "../errors.ts";
import { nextChange } from "../next-change.ts";
import { persistentCall } from "../rpc.ts";
import { pauseAfter, perform, type Task } from "../task.ts";
import type { JobQueue } from "./job-queue.ts";
import { numberAtStart } from "./layout.ts";

export type Change =
  /** Anything may have changed: the watch has just begun, or was interrupted. */
  | { readonly kind: "unknown" }
  /** A job may be free, or there may be something to clean up. */
  | { readonly kind: "work" }
  | { readonly kind: "unclaimed" | "left"; readonly name: string }
  /** A job was delayed until `due`. The creation of the clock is reported with an infinite time. */
  | { readonly kind: "timer"; readonly due: number }
  /** The watch was refused, and will be tried again. */
  | { readonly kind: "error"; readonly error: ClientError };

export function* followChanges({ rpc, layout }: JobQueue, onChange: (change: Change) => void): Task<never> {
  const read = newRangeRequest({ key: layout.clock, countOnly: true });
  const report = (events: readonly Event[]): boolean => {
    for (const change of changesIn(events, layout.prefix.length)) onChange(change);
    return false;
  };
  for (let failures = 0; ; ) {
    try {
      const { header } = yield* persistentCall(rpc, KVService.range, read);
      onChange({ kind: "unknown" });
      yield* perform(nextChange(rpc, layout.range(), header?.revision ?? 0, report));
      failures = 0;
    } catch (error) {
      if (!(error instanceof ClientError) || error.code === "Closed") throw error;
      onChange({ kind: "error", error });
      yield* perform(pauseAfter(rpc.host, error, failures++));
    }
  }
}

function changesIn(events: readonly Event[], prefixLength: number): Change[] {
  const changes: Change[] = [];
  /** A job that leaves `jobs/` in the regular way loses three keys in one revision, and makes no work. */
  const deletions = new Map<string, number>();
  let hasNewJob = false;
  for (const { type, kv } of events) {
    if (kv === undefined) continue;
    const path = latin1FromBytes(kv.key, prefixLength);
    const [folder = ""] = path.split("/", 1);
    const name = path.slice(folder.length + 1);
    if (type === EventType.PUT) {
      hasNewJob ||= folder === "jobs";
      if (folder === "timers") changes.push({ kind: "timer", due: numberAtStart(name) });
      if (path === "clock" && kv.version === 1) changes.push({ kind: "timer", due: Number.POSITIVE_INFINITY });
    } else if (folder === "waiters") changes.push({ kind: "left", name });
    else if (["jobs", "claims", "tries"].includes(folder)) {
      if (folder === "claims") changes.push({ kind: "unclaimed", name });
      const group = `${kv.modRevision} ${name}`;
      deletions.set(group, (deletions.get(group) ?? 0) + 1);
    }
  }
  const hasReturnedJob = [...deletions.values()].some((count) => count < 3);
  return hasNewJob || hasReturnedJob ? [...changes, { kind: "work" }] : changes;
}
