/** Compares the results and states of all machines in a simulation at each index, and keeps the first failure. */
import { messageOf } from "@quorate/base";

const MAX_SHOWN = 200;

/** Which version of the user's program a machine belongs to. Without an upgrade, all machines are "new". */
export type Generation = "old" | "new";

type AppliedCommand = { readonly bytes: Uint8Array; readonly text: string; readonly isRejected: boolean };

export type Observation = {
  readonly what: "result" | "state";
  /** The index of the last command that the machine's state includes. */
  readonly index: number;
  readonly value: string;
  readonly generation: Generation;
  /** The machine's state began with a snapshot. */
  readonly wasRestored: boolean;
};

export class Observations {
  /** The first bug that was found in the user's state machine, and the exception that revealed it, if any. */
  mistake: { readonly message: string; readonly cause: unknown } | undefined;
  snapshots = 0;
  restores = 0;
  resumes = 0;
  /** The machine that was suspended last: the token that it got, and the point of its state. */
  suspended: ({ readonly token: string } & Pick<Observation, "index" | "generation" | "wasRestored">) | undefined;
  /** The applied commands, by index. */
  readonly commands: Map<number, AppliedCommand> = new Map();
  /** Each generation has its own states, because their snapshots and digests may differ. Their results may not. */
  readonly #first: Record<"result" | Generation, Map<number, Observation>> = {
    result: new Map(),
    old: new Map(),
    new: new Map(),
  };

  fail(message: string, cause?: unknown): void {
    this.mistake ??= { message: cause === undefined ? message : `${message}: ${messageOf(cause)}`, cause };
  }

  /**
   * @param problem describes a difference, if the caller knows its cause.
   */
  add(seen: Observation, problem?: string): void {
    const { what, index, value } = seen;
    const known = this.#first[what === "result" ? what : seen.generation];
    const first = known.getOrInsert(index, seen);
    if (first.value === value) return;
    const orSnapshot = first.wasRestored || seen.wasRestored ? ", or a snapshot lacks a part of the state" : "";
    const fault = first.generation === seen.generation ? "is not deterministic" : "differs between the two versions";
    const cause = problem ?? `replicas have diverged, so apply() ${fault}${orSnapshot}`;
    this.fail(`${cause}. After ${this.commandAt(index)}, the ${what} is ${difference(first.value, value)}`);
  }

  commandAt(index: number): string {
    const text = this.commands.get(index)?.text.slice(0, MAX_SHOWN);
    return text === undefined ? "no command" : `the command ${text} at index ${index}`;
  }

  /** Drops the observations after `index`. After a restore from a backup, those indexes get different commands. */
  forgetAfter(index: number): void {
    for (const map of [this.commands, ...Object.values(this.#first)])
      for (const at of map.keys()) if (at > index) map.delete(at);
  }
}

/** Shows two different texts around their first difference. */
function difference(a: string, b: string): string {
  let at = 0;
  while (a[at] === b[at]) at++;
  const start = Math.max(0, at - MAX_SHOWN / 2);
  const [one, other] = [a, b].map((text) => text.slice(start, start + MAX_SHOWN).replace(/\p{Cc}/gu, "."));
  return `${one} on one machine, and ${other} on another`;
}
