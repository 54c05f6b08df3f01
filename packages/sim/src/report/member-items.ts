/** Turns a member's events into its lane: its roles, when it was down, paused or slow, its commit and applied index. */
import type { Lane, TraceEvent } from "../trace/trace-event.ts";
import type { Item, LaneData, RoleKind } from "./page-data.ts";

/** At most one of each is open at a time. */
type Lasting = "role" | "down" | "pause" | "slow";

const ROLES: Readonly<Record<string, RoleKind>> = { leader: "leader", follower: "follower", "no leader": "leaderless" };

export type MemberItems = { readonly lane: LaneData; readonly items: readonly Item[] };

export function memberItems(name: Lane, lane: number, events: readonly TraceEvent[], endMs: number): MemberItems {
  const [commits, applies] = [newSteps(), newSteps()];
  const items: Item[] = [];
  const open = new Map<Lasting, Item>();
  const end = (ms: number, ...what: readonly Lasting[]): void => {
    for (const key of what) {
      const item = open.get(key);
      // Skips transient states of zero duration.
      if (item !== undefined && item.fromMs < ms) items.push({ ...item, toMs: ms });
      open.delete(key);
    }
  };
  for (const { kind, ms, text, what = "", term = 0, index } of events) {
    const begun = { lane, fromMs: ms, toMs: endMs, text };
    if (kind === "start") end(ms, "role", "down", "pause");
    else if (kind === "crash" || kind === "stop") {
      end(ms, "role", "pause");
      if (!open.has("down")) open.set("down", { ...begun, shape: "shade", kind: "down", text: `down: ${text}` });
    } else if (kind === "pause") open.set("pause", { ...begun, shape: "shade", kind: "pause" });
    else if (kind === "resume") end(ms, "pause");
    else if (kind === "slow") open.set("slow", { ...begun, shape: "shade", kind: "slow" });
    else if (kind === "fast") end(ms, "slow");
    else if (kind === "role") {
      end(ms, "role");
      open.set("role", { ...begun, shape: "band", kind: ROLES[what] ?? "follower", term });
    } else if (kind === "commit") step(commits, ms, index);
    else if (kind === "apply") step(applies, ms, index);
  }
  end(endMs, "role", "down", "pause", "slow");
  return { lane: { name, commits, applies }, items };
}

type GrowingSteps = { readonly ms: number[]; readonly index: number[] };

function newSteps(): GrowingSteps {
  return { ms: [], index: [] };
}

/** An index may fall: a member that was wiped begins again. */
function step({ ms, index }: GrowingSteps, atMs: number, reached: number | undefined): void {
  if (reached === undefined || index.at(-1) === reached) return;
  ms.push(atMs);
  index.push(reached);
}
