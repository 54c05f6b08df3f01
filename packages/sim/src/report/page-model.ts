/**
 * Turns a run into the page's data. Pure, and the only place that knows both the trace and the page: the script in the
 * browser sees nothing but `PageData`.
 */
import { describeRule } from "../check/rules.ts";
import type { Violation } from "../history/history.ts";
import type { Lane, TraceEvent, TraceKind } from "../trace/trace-event.ts";
import { lanesOfIds, requestItems, watchItems } from "./client-items.ts";
import { cutItems } from "./cut-items.ts";
import { memberItems } from "./member-items.ts";
import { messageItems } from "./message-items.ts";
import type { Item, ItemOf, PageData, Span, ViolationNote } from "./page-data.ts";
import type { PageInput } from "./page-input.ts";

/** The initial view of a failure starts this long before its first evidence, and ends this long after it. */
const OPENING_BEFORE_MS = 1000;
const OPENING_AFTER_MS = 500;
/** Operations that show a failure may be far apart: the opening view is never wider. */
const MAX_OPENING_MS = 6000;

type Mark =
  | Pick<ItemOf<"tick">, "shape" | "kind">
  | Pick<ItemOf<"sign">, "shape" | "kind">
  | Pick<ItemOf<"line">, "shape" | "kind">;

/** Events that are drawn as one moment. */
const MARKS: Readonly<Partial<Record<TraceKind, Mark>>> = {
  start: { shape: "sign", kind: "start" },
  crash: { shape: "sign", kind: "crash" },
  stop: { shape: "sign", kind: "stop" },
  install: { shape: "sign", kind: "snapshot" },
  damage: { shape: "sign", kind: "damage" },
  clog: { shape: "sign", kind: "network" },
  reset: { shape: "sign", kind: "network" },
  clock: { shape: "sign", kind: "clock" },
  member: { shape: "sign", kind: "member" },
  durable: { shape: "tick", kind: "disk" },
  phase: { shape: "line", kind: "phase" },
};

export function pageModel(input: PageInput): PageData {
  const { events, history, plan } = input;
  const names = memberNames(events, plan.options.voters);
  const endMs = lastMoment(input);
  const laneOf = lanesOfIds(names, events);
  const requests = requestItems(history, input.violations, laneOf, endMs);
  const violations = input.violations.map((violation) => violationNote(violation, requests, endMs));
  const members = names.map((name, i) =>
    memberItems(
      name,
      i,
      events.filter(({ lane }) => lane === name),
      endMs,
    ),
  );
  const items = [
    ...members.flatMap((member) => member.items),
    ...cutItems(names, events, endMs),
    ...messageItems(names, events, endMs),
    ...requests,
    ...watchItems(history, laneOf),
    ...markItems(names, events),
    ...violations.map(violationItem),
  ];
  return {
    endMs,
    keptFromMs: input.dropped === 0 ? 0 : (events.find(({ kind }) => kind === "send")?.ms ?? 0),
    opening: openingView(violations, requests, endMs),
    lanes: members.map(({ lane }) => lane),
    items: items.sort((a, b) => a.fromMs - b.fromMs),
    violations,
  };
}

/** The members of the trace, in order of their slots, and at least `voters` of them. */
function memberNames(events: readonly TraceEvent[], voters: number): Lane[] {
  const slots = [...events].flatMap(({ lane }) => (/^m\d$/.test(lane) ? [Number(lane.slice(1))] : []));
  const count = slots.reduce((most, slot) => Math.max(most, slot), voters);
  return Array.from({ length: count }, (_, slot) => `m${slot + 1}`);
}

function lastMoment({ events, history, violations }: PageInput): number {
  let last = Math.max(1, events.at(-1)?.ms ?? 0);
  for (const { called, returned } of history.operations) last = Math.max(last, called.ms, returned?.ms ?? 0);
  for (const { at } of violations) last = Math.max(last, at?.ms ?? 0);
  return last;
}

function markItems(names: readonly Lane[], events: readonly TraceEvent[]): Item[] {
  return events.flatMap(({ kind, lane, ms, text }): Item[] => {
    const mark = MARKS[kind];
    // A network event is drawn at the member that its text begins with.
    const member = lane === "net" ? text.slice(0, 2) : lane;
    return mark === undefined ? [] : [{ ...mark, lane: names.indexOf(member), fromMs: ms, toMs: ms, text }];
  });
}

/** A violation without a time is shown where its last operation ended. */
function violationNote(
  { rule, sentence, operations, at }: Violation,
  requests: readonly Item[],
  endMs: number,
): ViolationNote {
  const ends = operations.flatMap((index) => requests[index]?.toMs ?? []);
  return { ms: at?.ms ?? (ends.length > 0 ? Math.max(...ends) : endMs), rule, sentence };
}

function violationItem({ ms, rule, sentence }: ViolationNote): Item {
  return {
    shape: "line",
    kind: "violation",
    lane: -1,
    fromMs: ms,
    toMs: ms,
    text: `${describeRule(rule)}: ${sentence}`,
  };
}

/** All of a healthy run; of a failure the seconds around it. */
function openingView(violations: readonly ViolationNote[], requests: readonly ItemOf<"bar">[], endMs: number): Span {
  const [first] = violations;
  if (first === undefined) return { fromMs: 0, toMs: endMs };
  const begins = requests.filter(({ evidence }) => evidence > 0).map(({ fromMs }) => fromMs);
  const toMs = Math.min(first.ms + OPENING_AFTER_MS, endMs);
  const fromMs = Math.max(0, Math.min(first.ms, ...begins) - OPENING_BEFORE_MS, toMs - MAX_OPENING_MS);
  return { fromMs, toMs };
}
