/** Describes the state of the cluster in plain words, for the summary at the top of a failed run's page. */
import { clock } from "../trace/describe-time.ts";
import { covers, type ItemOf, indexAt, type PageData } from "./page-data.ts";

/** One sentence for each leader at a moment, and for each member under a fault. */
export function clusterAt({ items, lanes }: PageData, ms: number): string[] {
  const nameOf = (lane: number): string => lanes[lane]?.name ?? "a member";
  const now = items.filter((item) => covers(item, ms));
  const leaders = now.filter((item): item is ItemOf<"band"> => item.kind === "leader").sort((a, b) => b.term - a.term);
  const newest = leaders[0]?.term;
  const leading = leaders.map(({ lane, term }) => {
    const what = term === newest ? "was the leader" : "still considered itself the leader";
    const { commits } = lanes[lane]!;
    return `${nameOf(lane)} ${what} of term ${term}; it had committed up to index ${indexAt(commits, ms)}.`;
  });
  const troubles = now
    .filter(({ shape }) => shape === "shade")
    .map(({ lane, text, fromMs }) => `${nameOf(lane)} since ${clock(fromMs)}: ${text}.`);
  return [...(leading.length === 0 ? ["No member was the leader."] : leading), ...troubles];
}
