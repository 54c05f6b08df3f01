/**
 * One line of text per event, in fixed columns, for `npm run sim -- --seed N`:
 *
 *         seconds lane kind      text
 *       12.345678 m1   send      MsgApp to m2: 3 entries after 4/17
 *
 * It only formats; the caller prints the lines.
 */
import type { TraceEvent } from "./trace-event.ts";

/** No line is longer: it fits a wide terminal, and two runs stay comparable side by side. */
export const MAX_COLUMNS = 160;

const TIME_COLUMNS = 15;
const LANE_COLUMNS = 4;
const KIND_COLUMNS = 9;
const GAP = "...";

/** The names of the columns, as the first line of a listing. */
export const TRACE_HEADER: string = line("seconds", "lane", "kind", "text");

/** The event as one line without a line break, at most `MAX_COLUMNS` wide. A long text loses its middle. */
export function traceLine(event: TraceEvent): string {
  return line((event.ms / 1000).toFixed(6), event.lane, event.kind, event.text);
}

function line(time: string, lane: string, kind: string, text: string): string {
  const head = `${time.padStart(TIME_COLUMNS)} ${lane.padEnd(LANE_COLUMNS)} ${kind.padEnd(KIND_COLUMNS)} `;
  return (head + shortened(oneLine(text), MAX_COLUMNS - head.length)).trimEnd();
}

function shortened(text: string, columns: number): string {
  if (text.length <= columns) return text;
  const kept = Math.max(columns - GAP.length, 0);
  const tail = Math.floor(kept / 2);
  return text.slice(0, kept - tail) + GAP + text.slice(text.length - tail);
}

/** Keys and values are bytes of clients: a control character in them must not reach a terminal. */
function oneLine(text: string): string {
  return text.replace(/\p{Cc}/gu, (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, "0")}`);
}
