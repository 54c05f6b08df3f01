/**
 * Splits a Ready of asynchronous storage writes into work for the log, the state machine and the network. Callers then
 * need to know neither the addresses of the storage threads nor the rules for syncing.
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
 * Returns false for a response that can be dropped from a write without new entries, term or vote. Raft adds a
 * MsgStorageAppendResp to every write while any entries are not yet durable, but the write that had those entries
 * already carries it. Without the duplicate, nobody needs to wait for a write of only the commit index.
 */
function isNeeded(response: Message): boolean {
  return response.type !== MessageType.MsgStorageAppendResp;
}
