/** Compares one event with the log: its content, whether it creates the key, and the previous value. */
import { type Event, EventType, type KeyValue } from "@quorate/proto";
import type { Moment } from "../../history/history.ts";
import { showKv } from "../describe.ts";
import { isSameKv } from "../difference.ts";
import type { ExpectedEvent } from "./watch-history.ts";

/** A violation that is not yet attributed to a watch. */
export type WatchProblem = { readonly rule: string; readonly sentence: string; readonly at?: Moment };

export function problem(rule: string, sentence: string): WatchProblem {
  return { rule, sentence };
}

/**
 * @param expected `compacted` is the revision up to which a member may have compacted by then, and `wantsPrev` is the
 * watch's `prevKv` option.
 */
export function eventProblem(
  { type, kv, prevKv }: Event,
  logged: ExpectedEvent,
  expected: { readonly compacted: number; readonly wantsPrev: boolean },
): WatchProblem | undefined {
  const { revision } = logged;
  if (kv === undefined || type !== logged.type)
    return problem(
      "content",
      `revision ${revision} is a ${nameOf(logged.type)}, but was delivered as a ${nameOf(type)}`,
    );
  const creates = logged.kv.createRevision === revision;
  if (type === EventType.PUT && ((kv.createRevision === revision) !== creates || (kv.version === 1) !== creates)) {
    const actual = `create revision ${kv.createRevision} and version ${kv.version}`;
    return problem(
      "is create",
      `revision ${revision} ${creates ? "creates" : "does not create"} its key, but was delivered with ${actual}`,
    );
  }
  if (!isSameKv(kv, logged.kv))
    return problem("content", `revision ${revision} is ${showKv(logged.kv)}, but was delivered as ${showKv(kv)}`);
  return prevProblem(prevKv, logged, expected);
}

function prevProblem(
  actual: KeyValue | undefined,
  { prevKv, revision }: ExpectedEvent,
  { compacted, wantsPrev }: { readonly compacted: number; readonly wantsPrev: boolean },
): WatchProblem | undefined {
  // The previous value is readable until the store is compacted to the event's revision.
  if (actual === undefined && (!wantsPrev || prevKv === undefined || revision - 1 < compacted)) return undefined;
  if (actual !== undefined && !wantsPrev)
    return problem("prev kv", `revision ${revision} has a previous value that was not requested`);
  if (actual !== undefined && prevKv !== undefined && isSameKv(actual, prevKv)) return undefined;
  return problem(
    "prev kv",
    `before revision ${revision} there was ${showKv(prevKv)}, but the event has ${showKv(actual)}`,
  );
}

function nameOf(type: EventType): string {
  return type === EventType.PUT ? "put" : "delete";
}
