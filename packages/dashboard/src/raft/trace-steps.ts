/**
 * Groups the events of a trace into steps. A step is a message with its send and receive times, a disk write with its
 * start and end, or a single event such as the commit.
 */
import { type MemberTrace, TracePoint, type WriteTrace } from "@quorate/proto";

export type MessageKind = "forward" | "append" | "ack" | "commit";
export type MomentKind = "proposed" | "committed" | "applied" | "responded";

/** A step of the traced write. `lane` is the index of its member in the trace's `members`. */
export type Step = { readonly lane: number; readonly atUs: number } & (
  | { readonly kind: MomentKind }
  /** `endUs` is undefined if the write had not finished. */
  | { readonly kind: "disk"; readonly endUs: number | undefined }
  /**
   * A message, sent at `atUs` and received at `endUs`. If only one of these times was recorded, `atUs` has that time
   * and `endUs` is undefined.
   */
  | { readonly kind: MessageKind; readonly toLane: number; readonly endUs: number | undefined }
);

const MOMENTS = [
  ["proposed", TracePoint.PROPOSED],
  ["committed", TracePoint.COMMITTED],
  ["applied", TracePoint.APPLIED],
  ["responded", TracePoint.RESPONDED],
] as const;
const MESSAGES = [
  ["forward", TracePoint.FORWARD_SENT, TracePoint.FORWARD_RECEIVED],
  ["append", TracePoint.APPEND_SENT, TracePoint.APPEND_RECEIVED],
  ["ack", TracePoint.ACK_SENT, TracePoint.ACK_RECEIVED],
  ["commit", TracePoint.COMMIT_SENT, TracePoint.COMMIT_RECEIVED],
] as const;
/** The order in which steps are listed if they begin at the same time. */
const ORDER = ["proposed", "forward", "append", "disk", "ack", "committed", "applied", "commit", "responded"];

/** Returns the steps of a trace, sorted by their start time. */
export function stepsOf({ members }: Pick<WriteTrace, "members">): Step[] {
  const steps: Step[] = [];
  for (const [lane, member] of members.entries()) {
    for (const [kind, point] of MOMENTS) {
      const atUs = timeOf(member, point);
      if (atUs !== undefined) steps.push({ kind, lane, atUs });
    }
    const storingUs = timeOf(member, TracePoint.STORING);
    if (storingUs !== undefined)
      steps.push({ kind: "disk", lane, atUs: storingUs, endUs: timeOf(member, TracePoint.STORED) });
    for (const [toLane, peer] of members.entries()) {
      for (const [kind, sent, received] of MESSAGES) {
        const ends = [timeOf(member, sent, peer.ID), timeOf(peer, received, member.ID)];
        const [atUs, endUs] = ends.filter((us) => us !== undefined);
        if (atUs !== undefined) steps.push({ kind, lane, toLane, atUs, endUs });
      }
    }
  }
  return steps.sort((a, b) => a.atUs - b.atUs || ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind));
}

export function endOf(step: Step): number | undefined {
  return "endUs" in step ? step.endUs : undefined;
}

/** Returns at most six evenly spaced, round values from 0 to `lastUs`, for the ticks of the time axis. */
export function ticksUpTo(lastUs: number): number[] {
  const power = 10 ** Math.floor(Math.log10(Math.max(10, lastUs / 5)));
  const interval = [1, 2, 5, 10].map((factor) => factor * power).find((us) => lastUs / us < 6)!;
  return Array.from({ length: Math.floor(lastUs / interval) + 1 }, (_, i) => i * interval);
}

function timeOf({ events }: MemberTrace, point: TracePoint, peer = 0n): number | undefined {
  return events.find((event) => event.point === point && event.peer === peer)?.atUs;
}
