/**
 * Splits a Ready of asynchronous storage writes into work for the log, the state machine and the network. Callers then
 * need to know neither the addresses of the storage threads nor the rules for syncing.
 */
import { type Entry, type Message, MessageType } from "@quorate/proto";
import type { Append } from "./append-line.ts";
import type { Ready } from "./ready.ts";
import { LOCAL_APPEND_THREAD, LOCAL_APPLY_THREAD } from "./types.ts";

/** All parts can start at once: a message that must wait for a part is in that part's `responses`. */
export type ReadyParts = {
  /** For the log: pass it to `AppendLine.add`. */
  readonly append: Append | undefined;
  /** For the state machine, in order; the responses are delivered when all are applied. */
  readonly apply: { readonly entries: readonly Entry[]; readonly responses: readonly Message[] } | undefined;
  /** For the peers. */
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
 * Raft adds a MsgStorageAppendResp to every append while any entries are unstable. Without new entries, term or vote,
 * an earlier append already carries the same one. Dropping it lets a write of only the commit index go unreported.
 */
function isNeeded(response: Message): boolean {
  return response.type !== MessageType.MsgStorageAppendResp;
}
