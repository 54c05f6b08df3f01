/** Keeps the wall and CPU time of each test file, to show where the time of a run goes. */

export type Times = { readonly wallMs: number; readonly cpuMs: number };
export type FileTimes = Times & { readonly file: string };

const SLOWEST_SHOWN = 10;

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
  const column = (ms: number): string => (ms / 1_000).toFixed(1).padStart(7);
  const slowest = times.toSorted((a, b) => b.wallMs - a.wallMs).slice(0, rows);
  return [
    " wall s   CPU s",
    ...slowest.map(({ file, wallMs, cpuMs }) => `${column(wallMs)} ${column(cpuMs)}  ${file}`),
  ];
}
