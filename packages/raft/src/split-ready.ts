/**
 * Splits a Ready into work for the log, the state machine and the network, for a node that uses asynchronous storage
 * writes. Callers then need not know the addresses of the storage threads or the rules for syncing.
 */
import { type Entry, type Message, MessageType } from "@quorate/proto";
import type { Append } from "./append-line.ts";
import type { Ready } from "./ready.ts";
import { LOCAL_APPEND_THREAD, LOCAL_APPLY_THREAD } from "./types.ts";

/**
 * The work of one Ready. All three parts can start at once. A message that must wait is not in `messages`, but in
 * `append.responses` or `apply.responses`.
 */
export type ReadyParts = {
  /** The write to the log. Pass it to `AppendLine.add`. */
  readonly append: Append | undefined;
  /** Entries to apply to the state machine, in order. Deliver the responses once all of the entries are applied. */
  readonly apply: { readonly entries: readonly Entry[]; readonly responses: readonly Message[] } | undefined;
  /** Messages to send to the peers. */
  readonly messages: readonly Message[];
};

export function splitReady(ready: Ready): ReadyParts {
  let append: Append | undefined;
  let apply: ReadyParts["apply"];
  const messages: Message[] = [];
  for (const m of ready.messages) {
    if (m.to === LOCAL_APPEND_THREAD) append = appendOf(ready, m);
    else if (m.to === LOCAL_APPLY_THREAD) apply = m;
    else messages.push(m);
  }
  return { append, apply, messages };
}

function appendOf({ hardState, snapshot, mustSync }: Ready, { entries, responses }: Message): Append {
  return { hardState, entries, snapshot, mustSync, responses: mustSync ? responses : responses.filter(isNeeded) };
}

/**
 * Decides which responses to keep when a write has no new entries, term or vote. As long as some entries are not
 * durable, raft adds a MsgStorageAppendResp to every write. Here that response is a duplicate, because the earlier
 * write of those entries has the same response. Dropping the duplicate avoids waiting for a write that only updates the
 * commit index.
 */
function isNeeded(response: Message): boolean {
  return response.type !== MessageType.MsgStorageAppendResp;
}
