/** Decides when each test file runs, and at which priority. */

/** Files that run at once on two cores. Those that start processes wait half of the time, mostly for elections. */
export const CONCURRENCY = 3;
/** With fewer files to go, one at a low priority could be the last to end, by minutes on a busy machine. */
export const MIN_WAITING_FOR_LOW = 30;

export type Priority = "normal" | "low";

/** Both lists run in order. */
export type TestFiles = {
  /** These have no deadline and read no clock, so they pass however slowly they run. */
  readonly computing: readonly string[];
  readonly others: readonly string[];
};

/**
 * One more lane gives the time in which the other files wait to the computing ones. It has a low priority, so that it
 * does not delay a test that depends on timing. What it leaves runs last.
 */
export async function runInLanes(
  files: TestFiles,
  run: (file: string, priority: Priority) => Promise<void>,
): Promise<void> {
  const [computing, others] = [[...files.computing], [...files.others]];
  const lane = async (priority: Priority, take: () => string | undefined): Promise<void> => {
    for (let file = take(); file !== undefined; file = take()) await run(file, priority);
  };
  await Promise.all([
    ...Array.from({ length: CONCURRENCY }, () => lane("normal", () => others.shift() ?? computing.shift())),
    lane("low", () => (others.length >= MIN_WAITING_FOR_LOW ? computing.shift() : undefined)),
  ]);
}
