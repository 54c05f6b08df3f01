/**
 * The summary at the top of a failed run's page: the violated guarantee and the state of the cluster, in plain words.
 */
import { clock } from "../trace/describe-time.ts";
import { covers, type ItemOf, indexAt, type PageData } from "./page-data.ts";

/** The guarantees, by the id with which a rule begins. */
const GUARANTEES: Readonly<Record<string, string>> = {
  C1: "All operations take effect one after another, in one order that agrees with real time: a read that starts after a write was acknowledged sees it, and no acknowledged write is ever lost.",
  C2: "All operations take effect one after another, in one order that agrees with real time.",
  C3: "A read of the past, or of one member alone, shows the state exactly as it was at the revision that it names.",
  C4: "A watch delivers every change of its keys once, whole, in order, and never goes back in time.",
  C5: "What was acknowledged, or was seen by anybody, survives every crash.",
  C6: "All members that have applied the same entries have the same data.",
  C7: "A lease lives at least as long as its holder was promised, and dies soon after.",
  C8: "A lock has one holder at a time, and its tokens only rise.",
  C9: "Raft keeps its invariants: one leader per term, equal logs, nothing committed that can be lost.",
  C11: "Once enough members are healthy and connected, every operation ends and all agree.",
  C13: "A member keeps running, unless its disk or its process was broken on purpose.",
  C14: "Only one member at a time defragments automatically.",
  C30: "While a member is slow or a link is cut, writes complete and leases that are kept alive survive.",
  C31: "Leadership moves off a slow member and to a preferred one, in time, rarely, and only to a member that can lead.",
  C32: "Members that have all lost their data restore one cluster from the backup, with revisions that are new.",
  C34: "A backup belongs to one cluster: a fork is not saved, and in doubt nothing is deleted or restored by default.",
  C35: "Scaling down keeps a quorum, and only a removed member gives up its data.",
  C36: "A read replica never votes, raises no alarm, and waits its turn for a snapshot.",
  C39: "A worker with a free slot soon gets a waiting job that is not suspect.",
};
const OTHER_GUARANTEE = "The rule holds at every moment of every run.";

export function guaranteeOf(rule: string): string {
  return GUARANTEES[rule.split(/[ :]/)[0] ?? ""] ?? OTHER_GUARANTEE;
}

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
