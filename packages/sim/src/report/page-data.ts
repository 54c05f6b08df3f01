/**
 * What a timeline page shows: plain data, embedded as JSON and read by the page's script. Times are simulated
 * milliseconds, and members are identified by their position in `lanes`.
 */

/** For an instant, both are equal. */
export type Span = { readonly fromMs: number; readonly toMs: number };

export type MessageKind = "append" | "vote" | "heartbeat" | "snap" | "read" | "other";
export type RoleKind = "leader" | "follower" | "leaderless";
/** Times in which a member cannot do its work. */
export type TroubleKind = "down" | "pause" | "slow" | "cut";
export type SignKind = "start" | "crash" | "stop" | "snapshot" | "damage" | "network" | "clock" | "member";

/** Everything that is drawn, and listed, is an item. `shape` says how it is drawn; colours and filters go by `kind`. */
export type Item = Span & {
  /** -1: the whole cluster, or a member that is not known. */
  readonly lane: number;
  readonly text: string;
} & (
    | { readonly shape: "shade"; readonly kind: TroubleKind }
    | { readonly shape: "band"; readonly kind: RoleKind; readonly term: number }
    | { readonly shape: "arrow"; readonly kind: MessageKind; readonly to: number; readonly fate: Fate }
    | ({ readonly shape: "bar"; readonly kind: "request" } & RequestData)
    | { readonly shape: "tick"; readonly kind: "disk" | "watch" }
    | { readonly shape: "sign"; readonly kind: SignKind }
    | { readonly shape: "line"; readonly kind: "phase" | "violation" }
  );
export type ItemOf<S extends Item["shape"]> = Extract<Item, { readonly shape: S }>;

/** How a message ended: "again" is another arrival of one that had arrived, "underway" has no end in the trace. */
export type Fate = "arrived" | "lost" | "again" | "underway";

export type RequestData = {
  readonly client: number;
  readonly isWrite: boolean;
  readonly outcome: "ok" | "refused" | "unknown" | "pending";
  readonly answer: string;
  /** Its number among the operations that are evidence of a violation, from 1; 0: it is none of them. */
  readonly evidence: number;
  /** Requests of one lane that overlap are drawn in different rows, as far as there are rows. */
  readonly row: number;
};

/** An index that rises: from `ms[i]` on it is `index[i]`. */
export type Steps = { readonly ms: readonly number[]; readonly index: readonly number[] };

export type LaneData = { readonly name: string; readonly commits: Steps; readonly applies: Steps };

export type ViolationNote = { readonly ms: number; readonly rule: string; readonly sentence: string };

export type PageData = {
  readonly endMs: number;
  /** Messages and requests before this moment were not kept; 0: all were. */
  readonly keptFromMs: number;
  /** What the page shows first. */
  readonly opening: Span;
  readonly lanes: readonly LaneData[];
  /** In the order in which they began. */
  readonly items: readonly Item[];
  readonly violations: readonly ViolationNote[];
};

/** Whether something lasts at a moment. */
export function covers({ fromMs, toMs }: Span, ms: number): boolean {
  return fromMs <= ms && ms <= toMs;
}

/** The index in effect at a moment; 0 before the first. */
export function indexAt(steps: Steps, ms: number): number {
  return steps.index[steps.ms.findLastIndex((at) => at <= ms)] ?? 0;
}
