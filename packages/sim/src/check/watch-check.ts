/**
 * What watches promise (C4): every change of their keys once, in order, whole revisions at a time and without a gap, or the news that
 * history is missing. Each watch is compared with the log, so watches that pass have seen the same, on whatever members.
 */
import { ANY_MEMBER, type History, type Moment, type Violation, type WatchRecord } from "../history/history.ts";
import { Findings } from "./findings.ts";
import type { Replay } from "./replay.ts";
import { problem, type WatchProblem } from "./watch-events.ts";
import { WatchHistory } from "./watch-history.ts";
import { WatchWalk } from "./watch-walk.ts";

export type WatchCheckOptions = {
  /** Watches, as indexes into History.watches, that had all the time they needed: they must have come to this revision. */
  readonly finished?: { readonly watches: readonly number[]; readonly revision: number };
};

/** The first problem of each watch, in the order of the watches. */
export function checkWatches(history: History, replay: Replay, { finished }: WatchCheckOptions = {}): Violation[] {
  const { watches } = history;
  const findings = new Findings("C4", history);
  const tell = (number: number, { rule, sentence, at }: WatchProblem): void => {
    const { client, member } = watches[number]!;
    const where = member === ANY_MEMBER ? "across members" : `at member ${member.toString(16)}`;
    const who = `watch ${number} of client ${client} ${where}`;
    findings.add(rule, `${who}: ${sentence}`, [], at);
  };
  const truth = new WatchHistory(replay);
  const walks: (WatchWalk | undefined)[] = [];
  watches.forEach((record, number) => {
    const walk = new WatchWalk(record, truth);
    const wrong = resumeProblem(walk, walks[record.resumes ?? -1]) ?? walk.run();
    if (wrong === undefined) walks[number] = walk;
    else tell(number, wrong);
  });
  for (const number of finished?.watches ?? []) {
    const walk = walks[number];
    const late = walk && finishProblem(walk, truth, finished!.revision);
    if (late !== undefined) tell(number, late);
  }
  for (const { number, other, at } of sameIds(watches)) {
    const sentence = `its id ${watches[number]!.watchId} is that of watch ${other}, which is open on the same stream`;
    tell(number, { ...problem("watch id", sentence), at });
  }
  return findings.violations;
}

/** A watch that goes on where another ended sees what that one had not, and nothing else. */
function resumeProblem(walk: WatchWalk, resumed: WatchWalk | undefined): WatchProblem | undefined {
  if (resumed === undefined || resumed.isCompacted || resumed.places !== walk.places) return undefined;
  const { next: end } = resumed;
  const { next: start } = walk;
  if (end === undefined || start === undefined || end === start) return undefined;
  const what = start > end ? `leaves out ${start - end} of its` : `repeats ${end - start} of its`;
  return problem("resumable", `going on, it ${what} changes`);
}

/** A watch that had all the time it needed has come to a revision. */
function finishProblem(walk: WatchWalk, truth: WatchHistory, revision: number): WatchProblem | undefined {
  const missing = truth.countBelow(walk.places, revision + 1) - (walk.next ?? 0);
  if (walk.phase === "open" && missing <= 0) return undefined;
  return problem(
    "reliable",
    `it had all the time it needed, and ${missing} changes up to revision ${revision} did not come`,
  );
}

/** Watches that were created with the id of another one that is still open on their stream. */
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
