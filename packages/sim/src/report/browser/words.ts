/** Describes items, for the event list and the tooltip. */
import type { Item } from "../page-data.ts";

export function textOf(item: Item): string {
  const took = `${(item.toMs - item.fromMs).toFixed(2)} ms`;
  if (item.shape === "shade") return `${item.text}, for ${took}`;
  if (item.shape === "bar") return `${item.text} \u2192 ${item.answer}${item.outcome === "pending" ? "" : `, ${took}`}`;
  if (item.shape !== "arrow") return item.text;
  const ends = {
    arrived: `arrived after ${took}`,
    again: `arrived once more after ${took}`,
    lost: "lost",
    underway: "still on its way",
  };
  return `${item.text}, ${ends[item.fate]}`;
}

export function roleOf(kind: string): string {
  return kind === "leaderless" ? "no leader" : kind;
}

export function seconds(ms: number, digits: number): string {
  return `${(ms / 1000).toFixed(digits)} s`;
}
