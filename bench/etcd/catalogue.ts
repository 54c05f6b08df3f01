/** The scenarios: which rows each one measures, against which baseline, and how often. */
import { everyday, everydayWithSlowSyncs } from "./everyday.ts";
import { fresh } from "./fresh.ts";
import { kubernetes, steady } from "./kubernetes.ts";
import { largeStore, manyBytes, manyKeys, newMember, start } from "./large-store.ts";
import { longValues } from "./long-values.ts";
import { neighbours } from "./neighbours.ts";
import { type RowName, rowsNamed } from "./rows.ts";
import { loop, memory, one, three } from "./scenarios.ts";
import { secured } from "./secured.ts";
import type { Turn } from "./turn.ts";

/** "tenth" is our own member with a tenth of the data. */
export type Baseline = "etcd 3.5" | "etcd 3.7" | "tenth" | "none";

export type Scenario = {
  readonly name: string;
  readonly rows: readonly RowName[];
  readonly baseline: Baseline;
} & (
  | { readonly kind: "each round" | "once"; readonly run: (turn: Turn) => Promise<void> }
  /** Prepares its data once, and yields after that and after each round. */
  | { readonly kind: "prepared"; readonly run: (turn: Turn) => AsyncGenerator<void, void> }
);

const EACH_ROUND = { baseline: "etcd 3.5", kind: "each round" } as const;
const EVERYDAY = { baseline: "etcd 3.7", kind: "each round" } as const;
const PREPARED = { baseline: "etcd 3.5", kind: "prepared" } as const;

/** In the order in which they run: those that write the most come last. */
export const SCENARIOS: readonly Scenario[] = [
  { name: "an ordinary day", rows: rowsNamed("everyday"), ...EVERYDAY, run: everyday },
  { name: "an ordinary day, slow syncs", rows: rowsNamed("everyday-slow"), ...EVERYDAY, run: everydayWithSlowSyncs },
  {
    name: "three members",
    rows: ["cold3", "put3", "cpu3", "get3", "sget3", "lone3", "lat3", "p99"],
    ...EACH_ROUND,
    run: three,
  },
  { name: "Kubernetes writes", rows: ["kube", "kubecpu"], ...EACH_ROUND, run: kubernetes },
  { name: "one member", rows: ["put1", "watch", "range", "range1k"], ...EACH_ROUND, run: one },
  { name: "users and TLS", rows: ["tput", "uput", "uget"], ...EACH_ROUND, run: secured },
  { name: "new members", rows: ["idle", "first", "failover"], ...EACH_ROUND, run: fresh },
  { name: "a heavy neighbour", rows: rowsNamed("fair"), ...EACH_ROUND, run: neighbours },
  { name: "long values", rows: ["put10k", "put1m"], ...EACH_ROUND, run: longValues },
  { name: "event loop", rows: ["loop"], baseline: "none", kind: "once", run: loop },
  { name: "memory", rows: ["rss100k", "rss", "keys3"], baseline: "etcd 3.5", kind: "once", run: memory },
  { name: "a fourth member", rows: ["join"], ...PREPARED, run: newMember },
  { name: "restart", rows: ["start"], ...PREPARED, run: start },
  { name: "large store", rows: rowsNamed("store"), baseline: "etcd 3.7", kind: "each round", run: largeStore },
  { name: "steady state", rows: rowsNamed("steady"), baseline: "etcd 3.7", kind: "once", run: steady },
  { name: "many keys", rows: rowsNamed("many"), baseline: "tenth", kind: "once", run: manyKeys },
  { name: "many bytes", rows: rowsNamed("big"), baseline: "tenth", kind: "once", run: manyBytes },
];
