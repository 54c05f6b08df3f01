/**
 * C4, watches: each change of the watched keys is delivered once, in order, in whole revisions and without gaps, unless
 * the watch is canceled by a compaction. Each watch is compared with the log, so watches that pass agree with each
 * other on any member.
 */
import { ANY_MEMBER, type History, type Moment, type Violation, type WatchRecord } from "../../history/history.ts";
import { Findings } from "../findings.ts";
import type { Replay } from "../replay.ts";
import { problem, type WatchProblem } from "./watch-events.ts";
import { WatchHistory } from "./watch-history.ts";
import { WatchValidator } from "./watch-validator.ts";

export type WatchCheckOptions = {
  /** Watches (indexes into History.watches) that had enough time, and must have reached this revision. */
  readonly finished?: { readonly watches: readonly number[]; readonly revision: number };
};

/** Returns the first problem of each watch. */
export function checkWatches(history: History, replay: Replay, { finished }: WatchCheckOptions = {}): Violation[] {
  const { watches } = history;
  const findings = new Findings("C4", history);
  const report = (number: number, { rule, sentence, at }: WatchProblem): void => {
    const { client, member } = watches[number]!;
    const where = member === ANY_MEMBER ? "across members" : `at member ${member.toString(16)}`;
    const who = `watch ${number} of client ${client} ${where}`;
    findings.add(rule, `${who}: ${sentence}`, [], at);
  };
  const expected = new WatchHistory(replay);
  const validators: (WatchValidator | undefined)[] = [];
  watches.forEach((record, number) => {
    const validator = new WatchValidator(record, expected);
    const wrong = resumeProblem(validator, validators[record.resumes ?? -1]) ?? validator.run();
    if (wrong === undefined) validators[number] = validator;
    else report(number, wrong);
  });
  for (const number of finished?.watches ?? []) {
    const validator = validators[number];
    const late = validator && finishProblem(validator, expected, finished!.revision);
    if (late !== undefined) report(number, late);
  }
  for (const { number, other, at } of sameIds(watches)) {
    const sentence = `its id ${watches[number]!.watchId} is that of watch ${other}, which is open on the same stream`;
    report(number, { ...problem("watch id", sentence), at });
  }
  return findings.violations;
}

/** A resumed watch must start exactly where its predecessor ended. */
function resumeProblem(validator: WatchValidator, resumed: WatchValidator | undefined): WatchProblem | undefined {
  if (resumed === undefined || resumed.isCompacted || resumed.indexes !== validator.indexes) return undefined;
  const { next: end } = resumed;
  const { next: start } = validator;
  if (end === undefined || start === undefined || end === start) return undefined;
  const what = start > end ? `leaves out ${start - end} of its` : `repeats ${end - start} of its`;
  return problem("resumable", `after resuming, it ${what} changes`);
}

/** A watch that had enough time must have reached `revision`. */
function finishProblem(validator: WatchValidator, expected: WatchHistory, revision: number): WatchProblem | undefined {
  const missing = expected.countBelow(validator.indexes, revision + 1) - (validator.next ?? 0);
  if (validator.phase === "open" && missing <= 0) return undefined;
  return problem(
    "reliable",
    `it had all the time it needed, and ${missing} changes up to revision ${revision} did not come`,
  );
}

/** Finds watches that were created with the id of another one that is still open on their stream. */
function sameIds(
  watches: readonly WatchRecord[],
): { readonly number: number; readonly other: number; readonly at: Moment }[] {
  const open = new Map<string, { readonly number: number; readonly end: number }>();
  const created = watches.flatMap(({ deliveries }, number) => {
    const at = deliveries.find(({ kind }) => kind === "created")?.at;
    return at === undefined ? [] : [{ number, at }];
  });
  created.sort((a, b) => a.at.order - b.at.order);
  return created.flatMap(({ number, at }) => {
    const { stream, watchId, deliveries } = watches[number]!;
    const end = deliveries.find(({ kind }) => kind === "canceled" || kind === "lost")?.at.order;
    const other = open.get(`${stream}/${watchId}`);
    open.set(`${stream}/${watchId}`, { number, end: end ?? Number.POSITIVE_INFINITY });
    return other !== undefined && other.end > at.order ? [{ number, other: other.number, at }] : [];
  });
}
