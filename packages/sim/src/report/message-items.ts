/**
 * Turns "send", "arrive" and "lose" events into messages, matched by id. A message that arrives twice is shown twice;
 * one without a "send" in the trace is left out.
 */
import type { Lane, TraceEvent } from "../trace/trace-event.ts";
import type { ItemOf, MessageKind } from "./page-data.ts";

type Message = ItemOf<"arrow">;

/** Only messages between members that have a lane. Those still in flight end at `endMs`. */
export function messageItems(names: readonly Lane[], events: readonly TraceEvent[], endMs: number): Message[] {
  const again: Message[] = [];
  const byId = new Map<number, Message>();
  for (const event of events) {
    const { kind, ms, id = -1 } = event;
    if (kind === "send") byId.set(id, sent(names, event, endMs));
    const message = byId.get(id);
    if (message === undefined || (kind !== "arrive" && kind !== "lose")) continue;
    if (message.fate === "underway") byId.set(id, ended(message, event));
    // A lost duplicate of a message that has arrived is not shown.
    else if (kind === "arrive") again.push({ ...message, fate: "again", toMs: ms });
  }
  return [...byId.values(), ...again].filter(({ lane, to }) => lane >= 0 && to >= 0);
}

function sent(names: readonly Lane[], { lane, to = "", ms, text, term, index }: TraceEvent, endMs: number): Message {
  return {
    shape: "arrow",
    kind: messageKind(text),
    lane: names.indexOf(lane),
    to: names.indexOf(to),
    fromMs: ms,
    toMs: endMs,
    text: `${text}, term ${term}, index ${index}`,
    fate: "underway",
  };
}

function ended(message: Message, { kind, ms, text }: TraceEvent): Message {
  if (kind === "arrive") return { ...message, toMs: ms, fate: "arrived" };
  const why = text.slice(text.indexOf(":") + 2);
  return { ...message, toMs: ms, fate: "lost", text: `${message.text} (${why})` };
}

/** Groups raft's message types for display. */
export function messageKind(type: string): MessageKind {
  if (/^Msg(App|AppResp)$/.test(type)) return "append";
  if (/^Msg((Pre)?Vote|TimeoutNow)/.test(type)) return "vote";
  if (type.startsWith("MsgHeartbeat")) return "heartbeat";
  if (type.startsWith("MsgSnap")) return "snap";
  return type.startsWith("MsgReadIndex") ? "read" : "other";
}
