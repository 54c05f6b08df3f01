/**
 * The state machine of the schedules: a list of the commands that it was given. It is as awkward as its contract
 * allows. It saves and restores in steps, reuses its buffer, and writes different bytes for equal states. Version 2
 * has a new kind of command, and a snapshot format that version 1 misreads without noticing.
 */
import { Rejection } from "../../errors.ts";
import { fromJson, toJson } from "../../json.ts";
import type { QuickRestart, State, StateMachine } from "../../replica.ts";
import { collect, oneChunk } from "../../snapshots/state-stream.ts";
import type { EventLoop } from "./clock.ts";
import type { Context } from "./context.ts";
import { INJECTED } from "./simulated-files.ts";

export type Command = {
  /** The number of the call. A retry has a new number, and the same `id`. */
  readonly n: number;
  readonly id?: string | undefined;
  readonly version?: 2 | undefined;
  readonly isRejected?: true | undefined;
  /** The term of the leader task that proposed the command. */
  readonly term?: number | undefined;
  /** The time that `apply` takes on the slowest replica or, with `isEven`, on all. */
  readonly ms?: number;
  readonly isEven?: true;
  readonly pad?: string;
};

/** A command's position in the state. The object is the same for all commands, and each of them changes it. */
export type Position = number | { readonly at: number };

export type JournalDeps = {
  readonly context: Context;
  readonly loop: EventLoop;
  readonly version: number;
  /** How many times faster than the slowest replica this one applies a command. */
  readonly speed?: number;
  /** Called before the command is added to the state. */
  readonly onApply?: (command: Command, index: number) => void;
};

export function parseState(bytes: Uint8Array, version: number): number[] {
  const { oldestFirst = [], newestFirst } = fromJson(bytes) as Record<string, number[] | undefined>;
  return version > 1 && newestFirst !== undefined ? newestFirst.reverse() : oldestFirst;
}

export class Journal {
  /** The numbers of the commands, including the rejected ones. */
  state: number[] = [];
  isRestoring = false;
  isSuspended = false;
  hasResumed = false;
  /** The files that `resume` has found had lost their end. */
  hasWrongFiles = false;
  /** A command's result, and the message of its rejection, is its position in the state. */
  readonly machine: StateMachine<Position, Command>;
  readonly #last = { at: 0 };
  readonly #deps: JournalDeps;

  constructor(deps: JournalDeps) {
    this.#deps = deps;
    this.machine = {
      version: deps.version,
      apply: (command, index) => this.#apply(command, index),
      snapshot: () => this.#snapshot(),
      digest: () => this.state.join(),
      ...(deps.context.prng.chance(0.5)
        ? { restore: (bytes) => this.#restore(oneChunk(bytes)) }
        : { restoreStream: (chunks) => this.#restore(chunks) }),
    };
  }

  /** @param shelf holds the states that this computer's machines have set aside. It survives power cuts. */
  quickRestart(shelf: Map<string, number[]>): QuickRestart {
    const { context } = this.#deps;
    const step = async (): Promise<void> => {
      await this.#pause(context.plan.snapshotMs);
      if (context.goesWrong(context.plan.breakRate)) throw new Error(INJECTED);
    };
    return {
      suspend: async (token) => {
        this.#checkWhole("suspend");
        this.isSuspended = true;
        if (context.goesWrong(context.plan.breakRate)) await new Promise(() => undefined);
        await step();
        shelf.set(token, [...this.state]);
        await step();
      },
      resume: async (token) => {
        const state = shelf.get(token);
        await this.#pause(context.plan.restoreMs);
        await step();
        if (state === undefined) return false;
        shelf.delete(token);
        this.hasWrongFiles = state.length > 0 && context.goesWrong(context.plan.cutRate);
        this.state = this.hasWrongFiles ? state.slice(0, context.prng.below(state.length)) : state;
        await step();
        context.note(this.hasWrongFiles ? "wrong resume" : "resume");
        this.hasResumed = true;
        return true;
      },
    };
  }

  #apply(command: Command, index: number): Position {
    const { context, loop, version, speed = 1, onApply } = this.#deps;
    this.#checkWhole("apply");
    if ((command.version ?? 1) > version) throw new Error("an unknown kind of command");
    if (context.goesWrong(context.plan.applyFailRate)) {
      this.state.push(Number.NaN);
      throw new Error(INJECTED);
    }
    onApply?.(command, index);
    if (command.ms === undefined) loop.block(context.conditions === "scarce" ? 0 : context.delay(context.plan.applyMs));
    else if (context.conditions !== "calm") loop.block(command.isEven ? command.ms : command.ms / speed);
    const position = this.state.push(command.n) - 1;
    if (command.isRejected) throw new Rejection(`${position}`);
    this.#last.at = position;
    return command.n % 2 === 0 ? position : this.#last;
  }

  #snapshot(): State | Promise<State> {
    const { context, version } = this.#deps;
    const { prng, plan } = context;
    this.#checkWhole("snapshot");
    const list = version > 1 ? { newestFirst: this.state.toReversed() } : { oldestFirst: this.state };
    const bytes = toJson({ ...list, padding: " ".repeat(prng.below(30) + (plan.scarcity.disks?.ballast ?? 0)) });
    if (prng.chance(0.5)) return this.#inChunks(bytes);
    return prng.chance(0.5) ? bytes : this.#pause(plan.snapshotMs).then(() => bytes);
  }

  async *#inChunks(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
    const { context } = this.#deps;
    const buffer = new Uint8Array(Math.ceil(bytes.length / 2));
    for (let at = 0; at < bytes.length; at += buffer.length) {
      const chunk = bytes.subarray(at, at + buffer.length);
      buffer.set(chunk);
      yield buffer.subarray(0, chunk.length);
      await this.#pause(context.plan.snapshotMs);
      if (context.goesWrong(context.plan.breakRate)) throw new Error(INJECTED);
    }
  }

  async #restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { context, version } = this.#deps;
    this.#checkWhole("restore");
    const stepMs = context.delay(context.plan.restoreMs);
    this.isRestoring = true;
    this.state = [];
    await this.#sleep(stepMs);
    const state = parseState(await collect(chunks), version);
    this.state = state.slice(0, state.length / 2);
    await this.#sleep(stepMs);
    this.state = state;
    this.isRestoring = false;
  }

  #checkWhole(call: string): void {
    if (this.isRestoring) this.#deps.context.fail("states", `${call}() was called during a restore`);
    if (this.isSuspended) this.#deps.context.fail("states", `${call}() was called after suspend()`);
  }

  #pause(maxMs: number): Promise<void> {
    return this.#sleep(this.#deps.context.delay(maxMs));
  }

  #sleep(ms: number): Promise<void> {
    return ms === 0 ? Promise.resolve() : this.#deps.loop.sleep(ms);
  }
}
