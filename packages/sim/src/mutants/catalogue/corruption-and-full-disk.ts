/** Bugs in the corruption checks, in repair and in the full-disk policy. */
import type { Mutant } from "../mutant.ts";

export const CORRUPTION_AND_FULL_DISK_MUTANTS: readonly Mutant[] = [
  {
    name: "compares-across-compactions",
    bug: "The corruption check compared hashes that were taken after different compactions.",
    expects: "C15 no alarm without a divergence",
    module: "control/dist/corruption/peer-hash.js",
    find: " && theirs.compactRevision === scope.compactRevision",
    replace: "",
    hint: { favour: ["crash"], only: [], voters: 3, member: { corruptCheckMs: 500, autoCompactionMs: 2_000 } },
  },
  {
    name: "digest-depends-on-progress",
    bug: "A compaction's digest included the writes that the member applied while it compacted.",
    expects: "C6 equal digests",
    module: "mvcc/dist/digest.js",
    find: "digest: written - this.#removed",
    replace: "digest: this.#written - this.#removed",
    hint: { voters: 3, member: { autoCompactionMs: 2_000 } },
  },
  {
    name: "trusts-own-hash",
    bug: "The comparing member assumed that its own hash was right, so a corrupt leader blamed its followers.",
    expects: "C15 the alarm names the member that diverged",
    module: "control/dist/corruption/verdict.js",
    find: "const right = found.find(",
    replace: "const right = found[0] ?? found.find(",
    hint: { favour: ["diverge"], voters: 3 },
  },
  {
    name: "repairs-from-unconfirmed-member",
    bug: "A repair copied from the first member that called itself healthy, although another had different data.",
    expects: "C25 no copy from a member that has diverged",
    module: "control/dist/repair/source.js",
    find: "if (isTrusted(opinions))",
    replace: "if (true)",
    hint: { favour: ["diverge", "damageBackend"], only: [], voters: 3, member: { corruptCheckMs: 3_000 } },
  },
  {
    name: "repair-forgets-vote",
    bug: "A repair whose snapshot was ahead of the log saved a hard state without the vote of the current term.",
    expects: "C20 or C9 a vote is never lost",
    module: "control/dist/repair/stored-log.js",
    find: "term === hardState.term ? hardState.vote : 0n",
    replace: "0n",
    hint: { favour: ["damageBackend"], only: [], voters: 3 },
  },
  {
    name: "counts-own-full-disk-as-free",
    bug: "A member counted itself among the voters with space, so two of three left the cluster at once.",
    expects: "C16 members stay if no majority has space",
    module: "control/dist/disk/guard.js",
    find: 'this.monitor.level === "enough"',
    replace: "true",
    hint: { favour: ["diskFull"], voters: 3 },
  },
];
