/** Parses the value of `--time`. An ambiguous time is rejected, and the message says how to write it exactly. */
import { formatTime } from "@quorate/backup";
import { type Parsed, parseGoDuration, quote } from "@quorate/flags";

export type Moment = {
  readonly ms: number;
  /** True for a time such as "10m ago", which depends on when the command runs. */
  readonly isRelative: boolean;
};

export type LocalClock = {
  readonly nowMs: number;
  /** How many minutes the local time zone is ahead of UTC at a moment. */
  readonly offsetAt: (ms: number) => number;
};

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
const UNIT_MS = { second: 1_000, minute: MINUTE_MS, hour: 3_600_000, day: DAY_MS, week: 7 * DAY_MS };
const ABSOLUTE = /^(\d{4}-\d\d-\d\d)[t ](\d\d:\d\d)(?:(:\d\d)(?:[.,](\d+))?)? ?([^:]*(?::\d\d)?)$/;
const EXAMPLES = 'write it like 2026-03-01T14:05:00Z, "2026-03-01 15:05 +01:00" or "10m ago"';

export function parseTime(given: string, clock: LocalClock): Parsed<Moment> {
  const text = given.trim().replaceAll(/\s+/g, " ").toLowerCase();
  const parsed = text.endsWith(" ago") ? relative(text.slice(0, -" ago".length), clock) : absolute(text, clock);
  return "problem" in parsed ? { problem: `--time ${quote(given)} ${parsed.problem}` } : parsed;
}

function relative(text: string, { nowMs }: LocalClock): Parsed<Moment> {
  const terms = [...text.matchAll(/(\d+(?:\.\d+)?) ?([a-z]+) ?/gy)];
  const spans = terms.map(([, amount, unit = ""]) => Number(amount) * unitMs(unit));
  const ms = Math.round(nowMs - spans.reduce((sum, span) => sum + span, 0));
  const isWhole = terms.map(([term]) => term).join("") === text;
  return isWhole && ms >= 0 ? { value: { ms, isRelative: true } } : { problem: `is not a time: ${EXAMPLES}` };
}

/** Returns the milliseconds of a Go duration unit or of a name such as `min`, `hours` or `d`. NaN if unknown. */
function unitMs(unit: string): number {
  const go = parseGoDuration(`1${unit}`);
  if ("value" in go) return go.value;
  const stem = unit.replace(/s$/, "").replace(/^hr$/, "hour");
  return Object.entries(UNIT_MS).find(([name]) => name.startsWith(stem))?.[1] ?? Number.NaN;
}

function absolute(text: string, clock: LocalClock): Parsed<Moment> {
  if (/^\d{4}-\d\d-\d\d$/.test(text)) return { problem: `is ambiguous, because it has no time of day: ${EXAMPLES}` };
  if (/^\d\d?:\d\d/.test(text)) return { problem: `is ambiguous, because it has no date: ${EXAMPLES}` };
  const [, date, minute, second = ":00", fraction = "", zone = ""] = ABSOLUTE.exec(text) ?? [];
  const wall = `${date}T${minute}${second}.${fraction.padEnd(3, "0").slice(0, 3)}`;
  const wallMs = Date.parse(`${wall}Z`);
  // Format the date again and compare, because Date.parse accepts February 30 and turns it into a day of March.
  if (Number.isNaN(wallMs) || formatTime(wallMs) !== `${wall}Z`) return { problem: `is not a time: ${EXAMPLES}` };
  const offset = zone === "" ? impliedOffset(wall.replace(/\.000$/, ""), wallMs, clock) : parseOffset(zone);
  return "problem" in offset ? offset : { value: { ms: wallMs - offset.value * MINUTE_MS, isRelative: false } };
}

function parseOffset(zone: string): Parsed<number> {
  if (["z", "utc", "gmt"].includes(zone)) return { value: 0 };
  // Allow a zone name after the offset, as in "+0100 CET", because Go prints times that way.
  const [, sign, hours, minutes = "0"] = /^([+-])([01]\d)(?::?([0-5]\d))?(?: [a-z]{3,5})?$/.exec(zone) ?? [];
  if (sign !== undefined) return { value: Number(`${sign}1`) * (60 * Number(hours) + Number(minutes)) };
  const problem = /^[a-z]{3,5}$/.test(zone)
    ? "is ambiguous, because zones share such abbreviations: give the offset, such as +01:00"
    : `is not a time: ${EXAMPLES}`;
  return { problem };
}

/**
 * Accepts a time without a zone only if the local zone is UTC. In any other zone the time is ambiguous: the user may
 * have read it from the local clock, or copied it from the backup commands, which print UTC.
 */
function impliedOffset(wall: string, wallMs: number, { offsetAt }: LocalClock): Parsed<number> {
  const near = new Set([offsetAt(wallMs - DAY_MS), offsetAt(wallMs + DAY_MS)]);
  const local = [...near].filter((offset) => offsetAt(wallMs - offset * MINUTE_MS) === offset);
  if (local.length === 1 && local[0] === 0) return { value: 0 };
  const choices = local.map((offset) => wall + formatOffset(offset)).join(" or ");
  if (local.length === 0) return { problem: `has no zone, and local clocks skipped that hour: for UTC write ${wall}Z` };
  if (local.length > 1) return { problem: `is ambiguous, because local clocks repeated that hour: write ${choices}` };
  return { problem: `is ambiguous, because it has no zone: write ${choices} for local time, or ${wall}Z for UTC` };
}

function formatOffset(minutes: number): string {
  return `${minutes < 0 ? "-" : "+"}${formatTime(Math.abs(minutes) * MINUTE_MS).slice(11, 16)}`;
}
