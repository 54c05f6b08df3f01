/** Notices when the host of a virtual machine gives its cores to other guests. The load average does not show that. */

/** The first line of /proc/stat has eight times that add up to the whole. The last of them is the stolen time. */
const TIMES = 8;
const MAX_STOLEN_PERCENT = 5;

function timesIn(stat: string): { readonly all: number; readonly stolen: number } {
  const [, ...words] = stat.split(/\s+/, 1 + TIMES);
  return { all: words.reduce((sum, word) => sum + Number(word), 0), stolen: Number(words.at(-1)) };
}

/** Compares two readings of /proc/stat, and returns a warning if the host took too much time between them. */
export function stolenTimeWarning(before: string, after: string): string | undefined {
  const [start, end] = [timesIn(before), timesIn(after)];
  const percent = Math.round((100 * (end.stolen - start.stolen)) / (end.all - start.all));
  return percent > MAX_STOLEN_PERCENT ? `NOT IDLE: the host took ${percent}% of the CPU time` : undefined;
}
