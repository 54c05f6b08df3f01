/** The state machine of the random schedules. */
import { Rejection } from "../errors.ts";
import type { StateMachine } from "../replica.ts";
import { collect } from "../state-stream.ts";

/** A command that is `isNew` makes version 1 throw a TypeError. One with a `term` comes from the leader task. */
export type Command = {
  readonly n: number;
  readonly isNew?: boolean;
  readonly isRejected?: boolean;
  readonly term?: number;
};

/** A machine calls these in its `apply`, `snapshot` and `restoreStream`. They take time, and `snapshot` may throw. */
export type Hooks = {
  readonly apply?: () => void;
  readonly snapshot?: () => Promise<void>;
  readonly restore?: () => Promise<void>;
};

/** Records the commands that it applies. The result is a command's position. */
export class Journal implements StateMachine<number, Command> {
  commands: number[] = [];
  readonly version: number;
  readonly #hooks: Hooks;

  constructor(version: number, hooks: Hooks) {
    this.version = version;
    this.#hooks = hooks;
  }

  digest(): string {
    return this.commands.join();
  }

  apply({ n, isNew, isRejected }: Command): number {
    this.#hooks.apply?.();
    if (isNew && this.version < 2) throw new TypeError("an unknown command");
    if (isRejected) throw new Rejection("rejected");
    return this.commands.push(n);
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    const bytes = new TextEncoder().encode(JSON.stringify(this.commands));
    yield bytes.subarray(0, 100);
    await this.#hooks.snapshot?.();
    yield bytes.subarray(100);
  }

  async restoreStream(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.commands = [];
    await this.#hooks.restore?.();
    this.commands = JSON.parse(new TextDecoder().decode(await collect(chunks))) as number[];
  }
}
