/**
 * The numbered rules of the simulator, with their names. A violation is identified by a rule's number and a case, as
 * in "C1 stale read". The name is added only for a reader, so it can change without affecting stored failures.
 *
 * Some rules apply only to certain runs. These options of `npm run sim` give such a run:
 *
 * - C30 and C31 need a cut or a slowdown that lasts, and no other fault: --hint '{"only":["star","starve"]}'
 * - C36 needs read replicas: --replicas
 * - C37 needs slow links without faults, as in a third of the seeds with --slow.
 * - C38 applies to plans without a hint, and to those with --hint '{"diagnosis":true}'
 * - C40 applies to a fifth of the seeds, with auth disabled: --hint '{"shortStall":true}'
 * - auth, lock and election need those clients: --hint '{"workload":{"users":3,"lockers":3,"candidates":3}}'
 */

type Rule = {
  readonly name: string;
  /** What the rule promises, as the page of a failed run says it. */
  readonly guarantee: string;
};

export const RULES: Readonly<Record<`C${number}`, Rule>> = {
  C1: {
    name: "strict serializability",
    guarantee:
      "All operations take effect one after another, in one order that agrees with real time: a read that starts " +
      "after a write was acknowledged sees it, and no acknowledged write is ever lost.",
  },
  C2: {
    name: "linearizability",
    guarantee: "All operations take effect one after another, in one order that agrees with real time.",
  },
  C3: {
    name: "reads at a revision",
    guarantee:
      "A read of the past, or of one member alone, shows the state exactly as it was at the revision that it " +
      "names.",
  },
  C4: {
    name: "watch delivery",
    guarantee: "A watch delivers every change of its keys once, whole, in order, and never goes back in time.",
  },
  C5: {
    name: "durability",
    guarantee: "What was acknowledged, or was seen by anybody, survives every crash.",
  },
  C6: {
    name: "equal members",
    guarantee: "All members that have applied the same entries have the same data.",
  },
  C7: {
    name: "lease lifetime",
    guarantee: "A lease lives at least as long as its holder was promised, and dies soon after.",
  },
  C8: {
    name: "lock fencing",
    guarantee: "A lock has one holder at a time, and its tokens only rise.",
  },
  C9: {
    name: "raft safety",
    guarantee: "Raft keeps its invariants: one leader per term, equal logs, nothing committed that can be lost.",
  },
  C11: {
    name: "convergence",
    guarantee: "Once enough members are healthy and connected, every operation ends and all agree.",
  },
  C13: {
    name: "no unprovoked crash",
    guarantee: "A member keeps running, unless its disk or its process was broken on purpose.",
  },
  C14: {
    name: "one defragmentation at a time",
    guarantee: "Only one member at a time defragments automatically.",
  },
  C15: {
    name: "corruption detection",
    guarantee: "A divergence is found, and nothing else raises the CORRUPT alarm or begins a repair.",
  },
  C16: {
    name: "disk space",
    guarantee: "Each member soon reaches the state that the full-disk policy prescribes.",
  },
  C20: {
    name: "lost-disk protection",
    guarantee: "An intact disk is accepted, and a wiped or old one is refused if a peer can know of the loss.",
  },
  C21: {
    name: "version compatibility",
    guarantee: "A member is refused exactly when its version does not fit the cluster.",
  },
  C22: {
    name: "leader hand-over",
    guarantee: "A leader that stops offers the leadership to the connected voters, longest log first.",
  },
  C23: {
    name: "quorum recovery",
    guarantee:
      "After --force-new-cluster, the survivor leads with its whole log, reuses no revision, and others can join.",
  },
  C24: {
    name: "safe join",
    guarantee: "A join never starts a second cluster, removes a member that responds, or reuses an ID.",
  },
  C25: {
    name: "self-repair",
    guarantee: "A damaged member is repaired from a member that has the right data.",
  },
  C26: {
    name: "separate histories",
    guarantee: "Members of one history accept each other, and members of two histories never mix.",
  },
  C27: {
    name: "clients after a restore",
    guarantee:
      "After a restore, no revision is reused, watches fail, and views, registrations and locks follow the restored data.",
  },
  C30: {
    name: "availability under lasting faults",
    guarantee: "While a member is slow or a link is cut, writes complete and leases that are kept alive survive.",
  },
  C31: {
    name: "leader policy",
    guarantee:
      "Leadership moves off a slow member and to a preferred one, in time, rarely, and only to a member that can " +
      "lead.",
  },
  C32: {
    name: "automatic restore",
    guarantee:
      "Members that have all lost their data restore one cluster from the backup, with revisions that are new.",
  },
  C33: {
    name: "serving when current",
    guarantee: "A member that returns serves no old data, and members that lag do not close the cluster.",
  },
  C34: {
    name: "backup ownership",
    guarantee:
      "A backup belongs to one cluster: a fork is not saved, and in doubt nothing is deleted or restored by " +
      "default.",
  },
  C35: {
    name: "safe scale-down",
    guarantee: "Scaling down keeps a quorum, and only a removed member with a new token gives up its data.",
  },
  C36: {
    name: "read replicas",
    guarantee: "A read replica never votes, raises no alarm, and waits its turn for a snapshot.",
  },
  C37: {
    name: "latency tolerance",
    guarantee: "On slow links without faults, every member opens, and no call, event or lease is lost.",
  },
  C38: {
    name: "truthful status",
    guarantee: "The diagnosis names a member that keeps failing, and finds no problem in a healthy cluster.",
  },
  C39: {
    name: "queue progress",
    guarantee: "A worker with a free slot soon gets a waiting job that is not suspect.",
  },
  C40: {
    name: "harmless stalls",
    guarantee:
      "A stall of a few seconds that loses no byte and no leader ends no watch, and no lease with an ample TTL.",
  },
  C41: {
    name: "bounded connections",
    guarantee: "A client has only a few connections to each endpoint, and replaces them at a bounded rate.",
  },
};

const OTHER_GUARANTEE = "The rule holds at every moment of every run.";
const RULE_NUMBER = /^C(\d+)\b/;

/** Turns "C1 stale read" into "C1 (strict serializability) stale read". A rule without a number stays as it is. */
export function describeRule(rule: string): string {
  const name = findRule(rule)?.name;
  return name === undefined ? rule : rule.replace(RULE_NUMBER, (number) => `${number} (${name})`);
}

export function guaranteeOf(rule: string): string {
  return findRule(rule)?.guarantee ?? OTHER_GUARANTEE;
}

function findRule(rule: string): Rule | undefined {
  const match = RULE_NUMBER.exec(rule);
  return match === null ? undefined : RULES[`C${Number(match[1])}` as const];
}
