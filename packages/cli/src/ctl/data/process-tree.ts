/**
 * Finds the processes that descend from a program. A separate process group would be simpler, but the program would
 * lose access to the terminal, and programs such as `timeout` leave their group.
 */

export type ProcessRow = {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /** Whether the process is in its terminal's foreground group, which receives signals such as Ctrl-C. */
  readonly isForeground: boolean;
  /** The start time, in a system-specific unit. It distinguishes processes that had the same pid. */
  readonly startedAt: number;
  readonly isZombie: boolean;
};

export class ProcessTree {
  readonly #isOrphan: (row: ProcessRow) => boolean;
  /** The start time of each known process, by pid. This keeps a process in the tree after its parent has exited. */
  #known = new Map<number, number>();

  /**
   * @param isOrphan recognizes a descendant that lost its parent before `update` could add it to the tree.
   */
  constructor(isOrphan: (row: ProcessRow) => boolean) {
    this.#isOrphan = isOrphan;
  }

  add({ pid, startedAt }: Pick<ProcessRow, "pid" | "startedAt">): void {
    this.#known.set(pid, startedAt);
  }

  /** Takes a listing of all processes, and returns the running processes of this tree. */
  update(rows: readonly ProcessRow[]): ProcessRow[] {
    const members = new Set(rows.filter((row) => this.#known.get(row.pid) === row.startedAt || this.#isOrphan(row)));
    for (const { pid } of members) for (const row of rows) if (row.parent === pid) members.add(row);
    this.#known = new Map(Array.from(members, ({ pid, startedAt }) => [pid, startedAt]));
    return [...members].filter(({ isZombie }) => !isZombie);
  }
}

/** Reads Linux's /proc/PID/stat. */
export function parseProcStat(stat: string): ProcessRow {
  // The name, in parentheses, may contain anything. The state is the first field after it.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const [, parent = 0, group = 0, session = 0, , terminalGroup] = fields.map(Number);
  const [threads, startedAt] = [Number(fields[17]), Number(fields[19])];
  // Check the thread count too, because Linux also shows "Z" if the main thread has exited while others still run.
  const isZombie = fields[0] === "Z" && threads <= 1;
  const pid = Number.parseInt(stat, 10);
  return { pid, parent, group, session, isForeground: group === terminalGroup, startedAt, isZombie };
}

export const PS_COLUMNS: readonly string[] = ["pid", "ppid", "pgid", "stat", "lstart"];

/**
 * Parses the output of `ps` for `PS_COLUMNS`. `ps` has no portable column for the session ID, so the process group ID
 * takes its place.
 */
export function parsePs(table: string): ProcessRow[] {
  return Array.from(
    table.matchAll(/^ *(\d+) +(\d+) +(\d+) +(\S+) +(.+)$/gm),
    ([, pid, parent, group, state, start]) => ({
      pid: Number(pid),
      parent: Number(parent),
      group: Number(group),
      session: Number(group),
      isForeground: state!.includes("+"),
      startedAt: Date.parse(start!) || 0,
      isZombie: state!.startsWith("Z"),
    }),
  );
}
