/** The scenarios: which rows each one measures, and how often. */

import { type RowName, rowsNamed } from "./rows.ts";
import { loop, memory, one, three, timeouts } from "./scenarios.ts";
import type { Turn } from "./turn.ts";
import { largeStoreCalls, smallStoreCalls } from "./workloads/calls.ts";
import { endurance, repeatedCompaction } from "./workloads/compaction.ts";
import { deployed } from "./workloads/deployed.ts";
import { distantVoters } from "./workloads/distant-voters.ts";
import { everyday, everydayWithSlowSyncs } from "./workloads/everyday.ts";
import { fresh, silentLeader } from "./workloads/fresh.ts";
import { kubernetes, steady, steadyRate } from "./workloads/kubernetes.ts";
import { largeStore, manyBytes, manyKeys, newMember, restartedStore, start } from "./workloads/large-store.ts";
import { longValues } from "./workloads/long-values.ts";
import { neighbours } from "./workloads/neighbours.ts";
import { atRest } from "./workloads/rest.ts";
import { secured } from "./workloads/secured.ts";

export type Scenario = {
  readonly name: string;
  readonly rows: readonly RowName[];
} & (
  | { readonly kind: "each round" | "once"; readonly run: (turn: Turn) => Promise<void> }
  /** Prepares its data once, and yields after that and after each round. */
  | { readonly kind: "prepared"; readonly run: (turn: Turn) => AsyncGenerator<void, void> }
);

/** In the order in which they run: those that write the most come last. */
export const SCENARIOS: readonly Scenario[] = [
  { name: "an ordinary day", rows: rowsNamed("everyday"), kind: "each round", run: everyday },
  {
    name: "an ordinary day, slow syncs",
    rows: rowsNamed("everyday-slow"),
    kind: "each round",
    run: everydayWithSlowSyncs,
  },
  {
    name: "three members",
    rows: ["cold3", "put3", "cpu3", "get3", "sget3", "lone3", "lat3", "p99"],
    kind: "each round",
    run: three,
  },
  { name: "changing timeouts", rows: rowsNamed("timeouts"), kind: "each round", run: timeouts },
  { name: "Kubernetes writes", rows: ["kube", "kubecpu"], kind: "each round", run: kubernetes },
  { name: "one member", rows: ["put1", "watch", "range", "range1k"], kind: "each round", run: one },
  { name: "users and TLS", rows: ["tput", "uput", "uget"], kind: "each round", run: secured },
  { name: "new members", rows: ["idle", "first", "failover"], kind: "each round", run: fresh },
  { name: "a silent leader", rows: ["silent"], kind: "each round", run: silentLeader },
  { name: "at rest", rows: rowsNamed("rest"), kind: "each round", run: atRest },
  { name: "mutual TLS", rows: rowsNamed("deployed"), kind: "prepared", run: deployed },
  { name: "calls on a small store", rows: rowsNamed("small-calls"), kind: "prepared", run: smallStoreCalls },
  { name: "calls on a large store", rows: rowsNamed("large-calls"), kind: "prepared", run: largeStoreCalls },
  { name: "a heavy neighbour", rows: rowsNamed("fair"), kind: "each round", run: neighbours },
  { name: "long values", rows: ["put10k", "put1m"], kind: "each round", run: longValues },
  { name: "distant voters", rows: ["far", "far1m"], kind: "each round", run: distantVoters },
  { name: "event loop", rows: ["loop"], kind: "once", run: loop },
  { name: "memory", rows: ["rss100k", "rss", "keys3"], kind: "once", run: memory },
  { name: "a fourth member", rows: ["join"], kind: "prepared", run: newMember },
  { name: "restart", rows: ["start"], kind: "prepared", run: start },
  { name: "large store", rows: ["fill", "crash", "compact", "dbsize"], kind: "each round", run: largeStore },
  { name: "restarted store", rows: ["anon", "restart"], kind: "prepared", run: restartedStore },
  { name: "repeated compaction", rows: rowsNamed("compaction"), kind: "prepared", run: repeatedCompaction },
  { name: "large objects at full speed", rows: ["steady-rate"], kind: "prepared", run: steadyRate },
  { name: "steady state", rows: ["steady-p99", "steady-dbsize", "steady-anon"], kind: "once", run: steady },
  { name: "many keys", rows: rowsNamed("many"), kind: "once", run: manyKeys },
  { name: "many bytes", rows: rowsNamed("big"), kind: "once", run: manyBytes },
  { name: "endurance", rows: rowsNamed("endurance"), kind: "once", run: endurance },
];
