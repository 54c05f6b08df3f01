/**
 * Decides which of the system's processes belong to a program. A process group would tell, but it would take the
 * terminal away from the program, and programs such as `timeout` leave it.
 */

export type ProcessRow = {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /** Its group gets the signals of its terminal. */
  readonly isForeground: boolean;
  /** In the system's own unit. It tells a process from a later one with the same pid. */
  readonly startedAt: number;
  readonly isZombie: boolean;
};

export class ProcessTree {
  readonly #isOrphan: (row: ProcessRow) => boolean;
  /** `startedAt` by pid, of the members that were last seen. Their parents may have exited since. */
  #known = new Map<number, number>();

  /** @param isOrphan recognizes a descendant whose parent exited before it was seen. */
  constructor(isOrphan: (row: ProcessRow) => boolean) {
    this.#isOrphan = isOrphan;
  }

  add({ pid, startedAt }: Pick<ProcessRow, "pid" | "startedAt">): void {
    this.#known.set(pid, startedAt);
  }

  /** The running members among `rows`, which are all processes. */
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
  // A process also shows as a zombie while only its first thread has exited.
  const isZombie = fields[0] === "Z" && threads <= 1;
  const pid = Number.parseInt(stat, 10);
  return { pid, parent, group, session, isForeground: group === terminalGroup, startedAt, isZombie };
}

export const PS_COLUMNS: readonly string[] = ["pid", "ppid", "pgid", "stat", "lstart"];

/** Reads the lines of `ps` with `PS_COLUMNS`. It has no portable session id, so the group is used instead. */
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
