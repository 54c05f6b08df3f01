/** Decides which systems take part in a run, and which rows each of them measures. */
import type { EtcdChoice } from "./options.ts";
import { recordedCell } from "./page.ts";
import { type RowName, rowOf } from "./rows.ts";
import { findEtcd, findEtcd37, findServer, type System } from "./systems.ts";

/** "tenth" is our own system with a tenth of the data, and "also" is the program that `--also` names. */
export type Side = "etcd-3.7" | "etcd-3.5" | "tenth" | "also" | "ours";

export const BASELINES: readonly Side[] = ["etcd-3.7", "etcd-3.5", "tenth"];
/** etcd 3.7 has the first turn of a round, because the load of `p99` depends on the rate that it reached. */
const TURN_ORDER: readonly Side[] = [...BASELINES, "also", "ours"];

export type Entrant = { readonly side: Side; readonly system: System; readonly rows: readonly RowName[] };

/** `page` is the text of bench/RESULTS.md. */
type Choices = { readonly etcd: EtcdChoice; readonly also: string | undefined; readonly page: string };

/**
 * Returns the systems that have a row to measure, in the order of their turns.
 * @throws PlainError if one is missing.
 */
export function findEntrants(wanted: readonly RowName[], ours: System, choices: Choices): Entrant[] {
  return TURN_ORDER.flatMap((side) => {
    const rows = rowsOfSide(side, wanted, choices);
    const system = rows.length === 0 ? undefined : findSystem(side, ours, choices);
    return system === undefined ? [] : [{ side, system, rows }];
  });
}

export function rowsOfSide(side: Side, wanted: readonly RowName[], { etcd, page }: Choices): RowName[] {
  const rows = wanted.filter((row) => isMeasuredOn(side, row));
  if (side !== "etcd-3.5" || etcd === "both") return rows;
  return etcd === "3.7" ? [] : rows.filter((row) => recordedCell(page, row, "baseline is")?.startsWith("etcd 3.5"));
}

export function isMeasuredOn(side: Side, row: RowName): boolean {
  switch (side) {
    case "etcd-3.7":
    case "etcd-3.5":
      return rowOf(row).against === undefined;
    case "tenth":
      return rowOf(row).against === "tenth";
    case "also":
    case "ours":
      return true;
  }
}

function findSystem(side: Side, ours: System, { also }: Choices): System | undefined {
  switch (side) {
    case "etcd-3.7":
      return findEtcd37();
    case "etcd-3.5":
      return findEtcd();
    case "tenth":
      return { ...ours, name: `${ours.name}, 1/10 the size` };
    case "also":
      return also === undefined ? undefined : findServer(also, also);
    case "ours":
      return ours;
  }
}
