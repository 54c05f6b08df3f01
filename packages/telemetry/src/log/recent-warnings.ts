/**
 * Keeps a member's warnings and errors for `quorate status` and the dashboard. A list of the latest lines would hold
 * only the most frequent one. So the entries are counted by kind and cause (warning-kinds.ts), and each kind has a
 * capacity of its own. There is no timer: ages are computed when somebody looks.
 */
import { redactText } from "@quorate/flags";
import type { RecentWarning } from "@quorate/proto";
import { type LogFields, type LogLevel, type StructuredLogger, valueText } from "./logger.ts";
import { classify, isOfRestart, isRoutine } from "./warning-kinds.ts";

const MAX_KINDS = 64;
const MAX_CAUSES = 16;
const MAX_TEXT = 240;
const MAX_DETAILS = 400;
/** The length of a report. It has space for one warning of every kind. */
const MAX_LISTED = 100;

/** A warning recurs if it had this many events within `WINDOW_MS`, and the last of them within `QUIET_MS`. */
const RECURRING_EVENTS = 3;
const WINDOW_MS = 600_000;
const QUIET_MS = 300_000;
/** One pause delays many requests at once, so the entries within this time count as one event. */
const EVENT_MS = 1_000;
/** A warning that is repeated within this time has not ended. The peer that returned meanwhile was another one. */
const CONTINUES_MS = 5_000;
/** The causes for which a kind has no space share this group. */
const OVERFLOW = "various causes";

type Group = Pick<RecentWarning, "level" | "message" | "details" | "count"> & {
  readonly rank: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** The times of the last `RECURRING_EVENTS` events that no start or restart explains, oldest first. */
  eventsMs: readonly number[];
};

export class RecentWarnings {
  readonly #now: () => number;
  /** The groups by kind and cause. In both maps, the entry that was updated last is at the end. */
  readonly #kinds = new Map<string, Map<string, Group>>();

  /** @param now a monotonic clock. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Returns a logger that writes to `logger`, and counts its warnings and errors here, whatever its level. */
  tap(logger: StructuredLogger): StructuredLogger {
    const at =
      (level: LogLevel): StructuredLogger[LogLevel] =>
      (line, fields) => {
        if (level === "warn" || level === "error") this.add(level, line, fields);
        logger[level](line, fields);
      };
    return {
      ...{ debug: at("debug"), info: at("info"), warn: at("warn") },
      ...{ error: at("error"), panic: at("panic"), fatal: at("fatal") },
      countRepeat: (line, fields) => this.add("warn", line, fields),
      enabled: (level) => logger.enabled(level),
      from: (caller) => this.tap(logger.from(caller)),
      named: (name) => this.tap(logger.named(name)),
    };
  }

  add(level: "warn" | "error", line: string, fields: LogFields = {}): void {
    const lastMs = this.#now();
    const message = clip(line, MAX_TEXT);
    const { kind, cause, rank } = classify(message, fields);
    const groups = this.#kinds.get(kind) ?? new Map<string, Group>();
    const key = placeFor(clip(cause, MAX_TEXT), groups, lastMs);
    if (key === OVERFLOW && isRoutine(kind, cause)) return;
    const { firstMs = lastMs, count = 0, eventsMs: before = [] } = ongoing(groups.get(key), lastMs) ?? {};
    const details = `${key === OVERFLOW ? `${OVERFLOW}, ` : ""}${detailsOf(fields)}`;
    // Each attempt of a client is an event of its own.
    const isEvent = "remote-addr" in fields || lastMs - (before.at(-1) ?? -Infinity) >= EVENT_MS;
    const eventsMs = isEvent ? [...before, lastMs].slice(-RECURRING_EVENTS) : before;
    const group = { level, message, details, count: count + 1, rank, firstMs, lastMs, eventsMs };
    setNewest(groups, key, group, MAX_CAUSES);
    setNewest(this.#kinds, kind, groups, MAX_KINDS);
  }

  /** Call it when the member's start is complete. Whatever the start has waited for no longer counts as recurring. */
  started(): void {
    this.#forgetEvents(() => true);
  }

  /**
   * Call it when a peer is back or has left the cluster, and when this member serves again. The warnings that a restart
   * causes no longer count as recurring, unless they continue.
   */
  readonly recovered = (): void => this.#forgetEvents(isOfRestart);

  /** Lists the recurring warnings first. The kinds take turns, so that one kind does not fill the first lines. */
  list(): RecentWarning[] {
    const byTurn = [...this.#kinds].flatMap(([kind, groups]) =>
      [...groups]
        .sort(([, a], [, b]) => a.rank - b.rank || b.lastMs - a.lastMs)
        .map(([cause, group]) => this.#reportOf(kind, cause, group))
        .sort(recurringFirst)
        .map((warning, turn) => ({ warning, turn })),
    );
    byTurn.sort((a, b) => a.turn - b.turn || b.warning.count - a.warning.count);
    return byTurn
      .slice(0, MAX_LISTED)
      .map(({ warning }) => warning)
      .sort(recurringFirst);
  }

  #reportOf(kind: string, cause: string, group: Group): RecentWarning {
    const { level, message, details, count, firstMs, lastMs, eventsMs } = group;
    const ageOf = (ms: number): number => Math.round(this.#now() - ms);
    const isFrequent = eventsMs.length === RECURRING_EVENTS && ageOf(eventsMs[0]!) < WINDOW_MS;
    return {
      ...{ level, kind: redactText(kind), message: redactText(message), details: redactText(details), count },
      ...{ firstAgeMs: ageOf(firstMs), lastAgeMs: ageOf(lastMs) },
      isRecurring: isFrequent && ageOf(lastMs) < QUIET_MS && !isRoutine(kind, cause),
    };
  }

  #forgetEvents(isExplained: (kind: string, cause: string) => boolean): void {
    for (const [kind, groups] of this.#kinds) {
      for (const [cause, group] of groups) if (isExplained(kind, cause)) group.eventsMs = [];
    }
  }
}

/**
 * Returns the key under which a cause is counted. Only a quiet cause is evicted for it, because causes that take turns
 * would otherwise evict each other before any of them recurs.
 */
function placeFor(cause: string, groups: Map<string, Group>, nowMs: number): string {
  if (groups.has(cause) || groups.size - Number(groups.has(OVERFLOW)) < MAX_CAUSES - 1) return cause;
  const [key, oldest] = [...groups].find(([other]) => other !== OVERFLOW)!;
  if (nowMs - oldest.lastMs < QUIET_MS) return OVERFLOW;
  groups.delete(key);
  return cause;
}

/** Returns the group, unless its episode has ended with a recovery or a long silence. */
function ongoing(group: Group | undefined, nowMs: number): Group | undefined {
  return group && nowMs - group.lastMs < (group.eventsMs.length === 0 ? CONTINUES_MS : WINDOW_MS) ? group : undefined;
}

function recurringFirst(a: RecentWarning, b: RecentWarning): number {
  return Number(b.isRecurring) - Number(a.isRecurring);
}

/** Puts an entry at the end of `map`, and evicts the first one if there are too many. */
function setNewest<T>(map: Map<string, T>, key: string, value: T, capacity: number): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > capacity) map.delete(map.keys().next().value!);
}

function detailsOf(fields: LogFields): string {
  const parts: string[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined || name === "suppressed") continue;
    parts.push(`${name}=${clip(typeof value === "string" ? value : valueText(value, 0), MAX_TEXT)}`);
  }
  return clip(parts.join(", "), MAX_DETAILS);
}

function clip(text: string, length: number): string {
  if (text.length <= length) return text;
  // Redact first, because a URL that is cut within its password is no longer recognized. Copy the characters, because
  // a slice would keep the whole text in memory. The last one may be half of a surrogate pair.
  return `${[...redactText(text).slice(0, length)].slice(0, -1).join("")}...`;
}
