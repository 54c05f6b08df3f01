/** Bugs in the order of a step's effects: what is saved, said and put in place when. */
import type { Mutant } from "../mutant.ts";

/** So many snapshots that some come while one is being put in place. */
const MANY_SNAPSHOTS = { snapshotCount: 5, catchUpEntries: 1 };

export const HOST_MUTANTS: readonly Mutant[] = [
  {
    name: "speaks-before-append",
    bug: "A host: what an append may say once it is durable was said when it was handed to the log.",
    expects: "C9 nothing acknowledged that is not durable on the acker",
    module: "host/dist/member-host.js",
    find: 'this.push({ kind: "appended", append });',
    replace: "",
    also: [
      {
        module: "host/dist/member-host.js",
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
    bug: "A host: a write reached the log behind the next one.",
    expects: "C9 no gaps in a log; C13 no member fails",
    module: "host/dist/member-host.js",
    find: "for (const append of effects.appends) this.#appends.add(append);",
    replace: `
        const appends = [...effects.appends, ...(this.late ?? [])];
        this.late = appends.length === 1 ? appends.splice(0) : [];
        for (const append of appends) this.#appends.add(append);`,
    hint: { favour: ["crash", "isolate", "transfer"] },
  },
  {
    name: "install-forgets-watchers",
    bug: "A host: who waited for events when a snapshot was put in place waited on.",
    expects: "C11 a watch comes to the last revision",
    module: "host/dist/member-host.js",
    find: "this.watchable.replaceStore(machine.parts.store);",
    replace: "",
    hint: { favour: ["isolate", "partition"], member: MANY_SNAPSHOTS },
  },
  {
    name: "defragments-without-claim",
    bug: "A member showed its claim only once it was defragmenting, so two that checked at the same time both started.",
    expects: "C14 one automatic defragmentation at a time",
    module: "control/dist/defragmenter.js",
    find: 'return this.#state !== "idle" ||',
    replace: 'return this.#state === "running" ||',
    hint: { voters: 5, member: { memoryBytes: 2 ** 24, autoCompactionMs: 2_000 } },
  },
];
