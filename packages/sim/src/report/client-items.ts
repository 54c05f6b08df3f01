/** Turns the clients' history into timeline items: requests, watch deliveries, and the evidence of violations. */
import { idFromHex } from "@quorate/base";
import { describeAnswer, describeCall, isWrite } from "../history/describe-call.ts";
import type { History, Operation, Violation, WatchDelivery } from "../history/history.ts";
import type { Lane, TraceEvent } from "../trace/trace-event.ts";
import type { Item, ItemOf, RequestData } from "./page-data.ts";

/** Only the latest watches are shown: a run may have as many deliveries as writes times watches. */
const MAX_DELIVERIES = 20_000;
const ROWS = 3;

/** The lane of a member's id, from its start event; -1 if it never started. */
export type LaneOf = (member: bigint) => number;

export function lanesOfIds(names: readonly Lane[], events: readonly TraceEvent[]): LaneOf {
  const lanes = new Map<bigint | undefined, number>();
  for (const { kind, lane, text } of events) {
    if (kind === "start") lanes.set(idFromHex(/\bid ([0-9a-f]+)$/.exec(text)?.[1] ?? ""), names.indexOf(lane));
  }
  return (member) => lanes.get(member) ?? -1;
}

/** The requests of `operations`, in that order. */
export function requestItems(
  { operations }: History,
  violations: readonly Violation[],
  laneOf: LaneOf,
  endMs: number,
): ItemOf<"bar">[] {
  const evidence = [...new Set(violations.flatMap((violation) => violation.operations))];
  const freeAt = new Map<number, number[]>();
  return operations.map((operation, i) => {
    const { client, member, call, called, returned, answer } = operation;
    const lane = laneOf(member);
    const toMs = returned?.ms ?? endMs;
    const rows = freeAt.getOrInsertComputed(lane, () => Array.from({ length: ROWS }, () => 0));
    const row = Math.max(
      0,
      rows.findIndex((ms) => ms <= called.ms),
    );
    rows[row] = toMs;
    return {
      shape: "bar",
      kind: "request",
      lane,
      fromMs: called.ms,
      toMs,
      text: describeCall(call),
      answer: describeAnswer(answer),
      client,
      isWrite: isWrite(call),
      outcome: outcomeOf(operation),
      evidence: evidence.indexOf(i) + 1,
      row,
    };
  });
}

function outcomeOf({ answer }: Operation): RequestData["outcome"] {
  if (answer === undefined) return "pending";
  return answer.kind === "refused" || answer.kind === "unknown" ? answer.kind : "ok";
}

export function watchItems({ watches }: History, laneOf: LaneOf): Item[] {
  const items: Item[] = [];
  for (const { client, stream, watchId, member, deliveries } of watches.toReversed()) {
    if (items.length + deliveries.length > MAX_DELIVERIES) break;
    for (const delivery of deliveries) {
      const { ms } = delivery.at;
      const text = `c${client} watch ${stream}/${watchId} ${describe(delivery)}`;
      items.push({ shape: "tick", kind: "watch", lane: laneOf(member), fromMs: ms, toMs: ms, text });
    }
  }
  return items;
}

function describe(delivery: WatchDelivery): string {
  switch (delivery.kind) {
    case "created":
      return `created at revision ${delivery.revision}`;
    case "events":
      return `gets ${delivery.events.length} events up to revision ${delivery.revision}`;
    case "progress":
      return `gets progress at revision ${delivery.revision}`;
    case "canceled":
      return `canceled${delivery.reason === "" ? "" : `: ${delivery.reason}`}`;
    default:
      return "lost";
  }
}
