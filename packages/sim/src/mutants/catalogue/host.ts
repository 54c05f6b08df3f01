/** Bugs in the order in which the host saves, sends and installs the effects of a step. */
import type { Mutant } from "../mutant.ts";

/** Frequent enough that a snapshot arrives while another is being installed. */
const MANY_SNAPSHOTS = { snapshotCount: 5, catchUpEntries: 1 };

export const HOST_MUTANTS: readonly Mutant[] = [
  {
    name: "speaks-before-append",
    bug: "The host sent an append's responses when it passed the append to the log, before it was durable.",
    expects: "C9 nothing acknowledged that is not durable on that member",
    module: "host/src/member-host.ts",
    find: 'this.push({ kind: "appended", append });',
    replace: "",
    also: [
      {
        module: "host/src/member-host.ts",
        find: "for (const append of effects.appends) this.#appends.add(append);",
        replace: `for (const append of effects.appends) {
          this.#appends.add(append);
          if (append.mustSync || append.responses.length > 0) this.push({ kind: "appended", append });
        }`,
      },
    ],
    hint: { favour: ["crash", "crashInDisk"] },
  },
  {
    name: "appends-out-of-order",
    bug: "The host passed an append to the log after the next one.",
    expects: "C9 no gaps in a log; C13 no member fails",
    module: "host/src/member-host.ts",
    find: "for (const append of effects.appends) this.#appends.add(append);",
    replace: `
        const appends = [...effects.appends, ...(this.late ?? [])];
        this.late = appends.length === 1 ? appends.splice(0) : [];
        for (const append of appends) this.#appends.add(append);`,
    hint: { favour: ["crash", "isolate", "transfer"] },
  },
  {
    name: "install-forgets-watchers",
    bug: "The host left watchers on the old store when it installed a snapshot.",
    expects: "C11 a watch reaches the last revision",
    module: "host/src/member-host.ts",
    find: "this.watchable.replaceStore(machine.parts.store);",
    replace: "",
    hint: { favour: ["isolate", "partition"], member: MANY_SNAPSHOTS },
  },
  {
    name: "defragments-without-claim",
    bug: "A member showed its claim only once it was defragmenting, so two that checked at the same time both started.",
    expects: "C14 one automatic defragmentation at a time",
    module: "control/src/defrag/defragmenter.ts",
    find: 'return this.#state !== "idle" ||',
    replace: 'return this.#state === "running" ||',
    hint: { voters: 5, member: { memoryBytes: 2 ** 24, autoCompactionMs: 2_000 } },
  },
];
