/** The figures of a round, and the table of all rounds. */
import { type History, isWrite } from "@quorate/sim";
import type { Side } from "./lines.ts";

export type Tally = {
  readonly rounds: number;
  readonly writes: number;
  readonly changes: number;
  /** How often a member of each side was seen to lead. */
  readonly led: Readonly<Record<Side, number>>;
  /** Snapshots from etcd to ours, and from ours to etcd. */
  readonly snapshots: Readonly<Record<Side, number>>;
  /** The longest time without an acknowledged write. */
  readonly gapMs: number;
  readonly lost: number;
  readonly hashes: number;
};

export const NOTHING: Tally = {
  rounds: 0,
  writes: 0,
  changes: 0,
  led: { etcd: 0, quorate: 0 },
  snapshots: { etcd: 0, quorate: 0 },
  gapMs: 0,
  lost: 0,
  hashes: 0,
};

export function add(a: Tally, b: Tally): Tally {
  const both = (one: Tally["led"], other: Tally["led"]): Tally["led"] => ({
    etcd: one.etcd + other.etcd,
    quorate: one.quorate + other.quorate,
  });
  return {
    rounds: a.rounds + b.rounds,
    writes: a.writes + b.writes,
    changes: a.changes + b.changes,
    led: both(a.led, b.led),
    snapshots: both(a.snapshots, b.snapshots),
    gapMs: Math.max(a.gapMs, b.gapMs),
    lost: a.lost + b.lost,
    hashes: a.hashes + b.hashes,
  };
}

const COLUMNS = [
  "version",
  "rounds",
  "writes acknowledged",
  "members changed",
  "led by etcd / Quorate",
  "snapshots from etcd / from Quorate",
  "longest time without a write",
  "lost",
  "HashKV compared",
];

/** A Markdown table with a row per version. */
export function toTable(tallies: ReadonlyMap<string, Tally>): string {
  const row = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  const rows = Array.from(tallies, ([version, { led, snapshots, ...tally }]) =>
    row([
      version,
      `${tally.rounds}`,
      `${tally.writes}`,
      `${tally.changes}`,
      `${led.etcd} / ${led.quorate}`,
      `${snapshots.etcd} / ${snapshots.quorate}`,
      `${(tally.gapMs / 1_000).toFixed(1)} s`,
      `${tally.lost}`,
      `${tally.hashes}`,
    ]),
  );
  return [row(COLUMNS), row(COLUMNS.map(() => "---")), ...rows].join("\n");
}

/** The number of acknowledged writes, and the longest time between two of them. */
export function countWrites({ operations }: History): Pick<Tally, "writes" | "gapMs"> {
  const times = operations.flatMap(({ call, answer, returned }) => {
    const isDone = answer !== undefined && answer.kind !== "unknown" && answer.kind !== "refused";
    return isDone && returned !== undefined && isWrite(call) ? [returned.ms] : [];
  });
  times.sort((a, b) => a - b);
  const gapMs = times.reduce((most, ms, i) => Math.max(most, ms - (times[i - 1] ?? ms)), 0);
  return { writes: times.length, gapMs };
}
