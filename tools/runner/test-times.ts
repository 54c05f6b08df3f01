/** Keeps the wall and CPU time of each test file, to show where the time of a run goes. */

export type Times = { readonly wallMs: number; readonly cpuMs: number };
export type FileTimes = Times & { readonly file: string };

const SLOWEST_SHOWN = 10;
const HEADING = " wall s   CPU s";

/**
 * Divides the times of a process among its files. Files that share a process only compute, one after another, so each
 * gets the share that its tests took.
 */
export function divideTimes(whole: Times, testMsByFile: ReadonlyMap<string, number>): FileTimes[] {
  const sumMs = [...testMsByFile.values()].reduce((sum, ms) => sum + ms, 0);
  return [...testMsByFile].map(([file, ms]) => {
    const share = sumMs === 0 ? 1 / testMsByFile.size : ms / sumMs;
    return { file, wallMs: whole.wallMs * share, cpuMs: whole.cpuMs * share };
  });
}

/** Returns the lines of a table in seconds, with the slowest file first. */
export function timesTable(times: readonly FileTimes[], rows: number = SLOWEST_SHOWN): string[] {
  return formatTimes(times.toSorted((a, b) => b.wallMs - a.wallMs).slice(0, rows));
}

/** Returns the lines of a table in seconds, in the given order. */
export function formatTimes(times: readonly FileTimes[]): string[] {
  const column = (ms: number): string => (ms / 1_000).toFixed(1).padStart(7);
  return [HEADING, ...times.map(({ file, wallMs, cpuMs }) => `${column(wallMs)} ${column(cpuMs)}  ${file}`)];
}

/**
 * Reads one or more tables. A later row replaces an earlier one of the same name.
 * @throws Error that names a malformed line.
 */
export function parseTimes(path: string, text: string): Map<string, Times> {
  const times = new Map<string, Times>();
  for (const [i, line] of text
    .split("\n")
    .map((each) => each.trim())
    .entries()) {
    if (line === "" || line === HEADING.trim()) continue;
    const [, wall, cpu, name] = /^(\d+(?:\.\d+)?)\s+(\d+(?:\.\d+)?)\s+(.+)$/.exec(line) ?? [];
    if (name === undefined) throw new Error(`${path}:${i + 1}: expected wall seconds, CPU seconds and a name`);
    times.set(name, { wallMs: 1_000 * Number(wall), cpuMs: 1_000 * Number(cpu) });
  }
  return times;
}
