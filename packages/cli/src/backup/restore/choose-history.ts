/** Chooses which history (series of files) of a backup to restore. Histories are listed newest first. Does no I/O. */
import { type Catalog, describeDoubt, describeSpan, formatTime } from "@quorate/backup";
import { ancestryOf, chooseForRestore } from "@quorate/control";
import { Failure } from "../../ctl/failure.ts";

/**
 * Chooses the series of backup files to restore. A backup starts a new series whenever its cluster is restored. Returns
 * the series in use at `timeMs`, or the newest restorable series if no time is given.
 * @throws Failure if the choice is ambiguous.
 */
export function defaultHistory(histories: readonly Catalog[], timeMs: number | undefined): string | undefined {
  const choice = chooseForRestore(histories);
  if (choice.kind !== "chosen") throw new Failure(describeDoubt(choice.current, "choose with --history"));
  const restorable = choice.ancestry.filter(({ ranges }) => ranges.length > 0);
  const hadBegun = ({ ranges }: Catalog): boolean => timeMs === undefined || ranges[0]!.fromMs <= timeMs;
  return (restorable.find(hadBegun) ?? restorable.at(-1))?.history;
}

/** Tells the user which backup series was chosen and lists the others, because several may have the same revision. */
export function describeChoice(chosen: Catalog, histories: readonly Catalog[]): string {
  const ancestry = ancestryOf(histories.find(({ history }) => history === chosen.history) ?? chosen, histories);
  const others = histories
    .filter((one) => one.history !== chosen.history)
    .map(
      (one) =>
        `\n  ${describeHistory(one)}${ancestry.includes(one) ? "" : `, which ${chosen.history} does not continue`}`,
    );
  return `This is the series ${describeHistory(chosen)}. --history chooses another:${others.join("")}`;
}

function describeHistory({ history, ranges }: Catalog): string {
  const [first, last] = [ranges[0], ranges.at(-1)];
  if (first === undefined || last === undefined) return `${history}, without a snapshot`;
  const revisions = describeSpan({ after: first.first - 1, last: last.last });
  return `${history}, with ${revisions} (${formatTime(first.fromMs)} to ${formatTime(last.toMs)})`;
}
