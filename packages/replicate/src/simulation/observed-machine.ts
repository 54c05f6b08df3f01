/**
 * Wraps the user's state machine for the simulation, and reports each of its results and states. The machine may use
 * real files. Their timing must not affect the run, so the simulation pauses while the machine's promises are pending.
 */
import { concatBytes, isBytes, latin1FromBytes, messageOf } from "@quorate/base";
import type { OwnBytes } from "../codec.ts";
import { copyResult } from "../commands/copy-result.ts";
import { checkedDigest } from "../commands/machine-runner.ts";
import { Rejection } from "../errors.ts";
import { fromJson, toJson } from "../json.ts";
import type { QuickRestart, StateMachine } from "../replica.ts";
import { hasResumed } from "../restart/resume.ts";
import { splitLength, withLength } from "../snapshots/snapshot-data.ts";
import { chunksOf, restoreMachine } from "../snapshots/state-stream.ts";
import type { Generation, Observations } from "./observations.ts";
import { realTurn } from "./world.ts";

const BAD_SNAPSHOT = "a snapshot does not restore to the state at the call of snapshot()";
const BAD_RESTORE = "a restore does not replace the whole state of a machine that has applied commands";
const MISREAD_FILES = "resume() misreads the files of the old version; raise the machine's version";
const BAD_RESUME = "resume() does not give the state that the machine had at the call of suspend()";
const MISREAD = {
  old: "the old machine misreads a snapshot of the new one, which needs a version and snapshotVersion above the old version",
  new: "the new machine gets another state from a snapshot of the old one than from the same commands",
};
/** The number of recent results that are checked for changes after each command. */
const MAX_WATCHED = 32;
/** The limit for the total length of their texts, which the check's time depends on. The newest is always checked. */
const MAX_WATCHED_LENGTH = 16_384;

/** A result as its caller gets it, with its text at the time when `apply` returned it. */
type Watched = { readonly index: number; readonly value: unknown; readonly text: string };

/** One of the user's machines, with the callbacks that belong to it. */
export type Subject<Command> = {
  readonly machine: StateMachine<unknown, Command, OwnBytes>;
  readonly check: () => void;
  readonly close: () => unknown;
  readonly quickRestart: QuickRestart | undefined;
};

function unseededToken(): string {
  return crypto.getRandomValues(new Uint8Array(8)).toHex();
}

export type ObservedMachineDeps<Command> = {
  readonly generation: Generation;
  /** Returns a new copy of a command. */
  readonly decode: (bytes: Uint8Array) => Command;
  readonly create: () => Subject<Command>;
  /** Returns copies of a few commands that were proposed earlier. */
  readonly someCommands: () => Command[];
  readonly observations: Observations;
  readonly exclusively: <T>(work: () => Promise<T>) => Promise<T>;
  /** Lets some simulated time pass. It never resolves if the replica crashes meanwhile. */
  readonly pause: () => Promise<void>;
};

export class ObservedMachine<Command> implements StateMachine<unknown> {
  readonly version: number | undefined;
  readonly snapshotVersion: number | undefined;
  readonly quickRestart: QuickRestart | undefined;
  readonly #deps: ObservedMachineDeps<Command>;
  readonly #subject: Subject<Command>;
  /** The index of the last applied command. Each snapshot stores it and the generation before the user's bytes. */
  #index = 0;
  #wasRestored = false;
  #isSuspended = false;
  /** The recent results that are objects. */
  readonly #results: Watched[] = [];
  /** Reads the rest of the snapshot that is in progress. */
  #readRest: (() => Promise<Uint8Array>) | undefined;

  constructor(deps: ObservedMachineDeps<Command>) {
    this.#deps = deps;
    this.#subject = deps.create();
    this.version = this.#subject.machine.version;
    this.snapshotVersion = this.#subject.machine.snapshotVersion;
    const { quickRestart } = this.#subject;
    this.quickRestart = quickRestart && {
      suspend: (token) => this.#run("suspend()", () => this.#suspend(quickRestart, token)),
      resume: () => this.#run("resume()", () => this.#resume(quickRestart)),
    };
  }

  apply(bytes: Uint8Array, index: number): unknown {
    const command = this.#deps.decode(bytes);
    const text = describe(command);
    const { observations } = this.#deps;
    this.#index = index;
    try {
      const value = this.#subject.machine.apply(command, index);
      const result = describe(value);
      observations.commands.set(index, { bytes, text, isRejected: false });
      this.#applied(result);
      if (typeof value === "object") this.#watch({ index, value: copyResult(value), text: result });
      return value;
    } catch (error) {
      observations.commands.set(index, { bytes, text, isRejected: true });
      this.#applied(`the exception ${describe(messageOf(error))}`);
      if (this.version !== undefined && !(error instanceof Rejection))
        observations.fail(`apply() threw something other than a Rejection for ${observations.commandAt(index)}`, error);
      throw error;
    }
  }

  /** The replica needs this to resume. `#resume` compares the user's states, and can say more about a difference. */
  digest(): string {
    return `${this.#index}`;
  }

  /** Takes and verifies a snapshot. It pauses after the first chunk, so that commands are applied in the meantime. */
  async snapshot(): Promise<Uint8Array> {
    const index = this.#index;
    await this.#run("snapshot()", async () => {
      await this.#observeState();
      this.#readRest = await beginSnapshot(this.#subject.machine);
    });
    await this.#deps.pause();
    const bytes = await this.#run("snapshot()", () => this.#finishSnapshot());
    if (bytes === undefined) throw new Error("the state was replaced during its snapshot");
    await this.#run("verifying a snapshot", async () => {
      const again = await this.#verify(bytes, index, (machine) => this.#snapshotUnderLoad(machine, index));
      await this.#verify(again, index, async () => this.#deps.observations.snapshots++);
    });
    return concatBytes([withLength(toJson([index, this.#deps.generation])), bytes]);
  }

  restore(data: Uint8Array): Promise<void> {
    const [head, bytes] = splitLength(data);
    const [index, writer] = fromJson(head) as [number, Generation];
    const { generation } = this.#deps;
    const isForeign = writer !== generation;
    return this.#run(isForeign ? `${MISREAD[generation]}; the restore` : "restoring a snapshot", async () => {
      if (isForeign) await this.#observeReplay(index);
      this.#results.length = 0;
      await restoreInto(this.#subject.machine, bytes);
      // Ignore errors from a snapshot that was in progress during the restore, because the replica discards it.
      await this.#finishSnapshot().catch(() => undefined);
      this.#index = index;
      this.#wasRestored = true;
      this.#deps.observations.restores++;
      await this.#observeState(isForeign ? MISREAD[generation] : BAD_RESTORE);
    });
  }

  /** Checks the final state against the other machines, and closes this machine. Its replica must have stopped. */
  async close(): Promise<void> {
    try {
      await this.#finishSnapshot();
      if (!this.#isSuspended) await this.#observeState();
    } catch (error) {
      this.#deps.observations.fail("reading the state failed", error);
    }
    await this.#subject.close();
  }

  /** The token is made unique, because another run of the same seed may use the same folder. */
  async #suspend(quickRestart: QuickRestart, seeded: string): Promise<void> {
    const token = seeded + unseededToken();
    await this.#observeState();
    this.#isSuspended = true;
    await quickRestart.suspend(token);
    const { observations, generation } = this.#deps;
    observations.suspended = { token, generation, index: this.#index, wasRestored: this.#wasRestored };
  }

  async #resume(quickRestart: QuickRestart): Promise<true> {
    const { observations } = this.#deps;
    const { token, index, wasRestored, generation } = observations.suspended!;
    const isForeign = generation !== this.#deps.generation;
    if (isForeign) await this.#observeReplay(index);
    await this.#checkRefused(unseededToken(), "it accepts a token that suspend() has never got");
    if (!(await hasResumed(quickRestart, token)))
      throw new Error("it has not found the files that another machine's suspend() has just set aside");
    this.#index = index;
    this.#wasRestored = wasRestored;
    observations.resumes++;
    await this.#observeState(isForeign ? MISREAD_FILES : BAD_RESUME);
    await this.#checkRefused(token, "it accepts a token for the second time");
    return true;
  }

  /** Only the token tells the right files from old ones. An old copy of a replica's folder has a used one. */
  async #checkRefused(token: string, problem: string): Promise<void> {
    const { machine, quickRestart, close } = this.#deps.create();
    try {
      const empty = await stateOf(machine);
      if (await hasResumed(quickRestart!, token)) throw new Error(problem);
      if ((await stateOf(machine)) !== empty) throw new Error("it changes the machine, although it returns false");
    } finally {
      await close();
    }
  }

  #applied(result: string): void {
    const { observations, generation } = this.#deps;
    const { machine, check } = this.#subject;
    const point = { index: this.#index, generation, wasRestored: this.#wasRestored };
    this.#checkEarlierResults();
    observations.add({ ...point, what: "result", value: result });
    try {
      if (machine.digest !== undefined) observations.add({ ...point, what: "state", value: digestOf(machine) });
      check();
    } catch (error) {
      observations.fail(`check() or digest() failed after ${observations.commandAt(point.index)}`, error);
    }
  }

  #watch(result: Watched): void {
    const results = this.#results;
    const length = (): number => results.reduce((sum, { text }) => sum + text.length, result.text.length);
    while (results.length >= MAX_WATCHED || (results.length > 0 && length() > MAX_WATCHED_LENGTH)) results.shift();
    results.push(result);
  }

  #checkEarlierResults(): void {
    const { observations } = this.#deps;
    const changed = this.#results.find(({ value, text }) => describe(value) !== text);
    if (changed === undefined) return;
    const [earlier, later] = [changed.index, this.#index].map((index) => observations.commandAt(index));
    observations.fail(
      `apply() must return a copy of an instance of a class in its state: ${later} changed the result of ${earlier}`,
    );
  }

  /**
   * Observes the state that a machine of this generation gets from the commands up to `index`. A snapshot of the other
   * generation must restore to that state, which no running machine of this generation may have had.
   */
  async #observeReplay(index: number): Promise<void> {
    const { create, decode, observations, generation } = this.#deps;
    const { machine, close } = create();
    try {
      for (const [at, { bytes }] of observations.commands) {
        try {
          if (at <= index) machine.apply(decode(bytes), at);
        } catch {
          // The command is rejected. If it should not be, the states will differ.
        }
      }
      observations.add({ what: "state", index, generation, value: await stateOf(machine), wasRestored: false });
    } finally {
      await close();
    }
  }

  async #finishSnapshot(): Promise<Uint8Array | undefined> {
    const readRest = this.#readRest;
    this.#readRest = undefined;
    return readRest?.();
  }

  /**
   * Detects a `snapshot` function that awaits something before it captures the state. The simulated replicas cannot
   * reveal that bug, because they are paused until a snapshot yields its first chunk. So this method starts a snapshot
   * on a separate machine, and applies commands to that machine in the next turn of the event loop.
   */
  async #snapshotUnderLoad(machine: Subject<Command>["machine"], index: number): Promise<Uint8Array> {
    const apply = async (command: Command, i: number): Promise<unknown> => machine.apply(command, index + 1 + i);
    const applying = realTurn().then(() => Promise.allSettled(this.#deps.someCommands().map(apply)));
    const [readRest] = await Promise.all([beginSnapshot(machine), applying]);
    return readRest();
  }

  /** Restores a snapshot into a new state machine, checks that its state matches, and passes the machine to `use`. */
  async #verify<T>(
    bytes: Uint8Array,
    index: number,
    use: (machine: Subject<Command>["machine"]) => Promise<T>,
  ): Promise<T> {
    const { create, observations, generation } = this.#deps;
    const { machine, close } = create();
    try {
      await restoreInto(machine, bytes);
      observations.add(
        { what: "state", index, generation, value: await stateOf(machine), wasRestored: true },
        BAD_SNAPSHOT,
      );
      return await use(machine);
    } finally {
      await close();
    }
  }

  async #observeState(problem?: string): Promise<void> {
    const value = await stateOf(this.#subject.machine);
    const { observations, generation } = this.#deps;
    observations.add({ what: "state", index: this.#index, generation, value, wasRestored: this.#wasRestored }, problem);
  }

  #run<T>(what: string, work: () => Promise<T>): Promise<T> {
    return this.#deps.exclusively(work).catch((error: unknown) => {
      this.#deps.observations.fail(`${what} failed`, error);
      throw error;
    });
  }
}

type AnyMachine = Omit<StateMachine<unknown, never, OwnBytes>, "apply">;

/** Reads the first chunk, and returns a function that reads the others. The machine may reuse a chunk's memory. */
async function beginSnapshot(machine: AnyMachine): Promise<() => Promise<Uint8Array>> {
  const chunks = chunksOf(machine.snapshot())[Symbol.asyncIterator]();
  const first = await chunks.next();
  return async () => {
    const parts: Uint8Array[] = [];
    for (let next = first; !next.done; next = await chunks.next()) parts.push(new Uint8Array(next.value));
    return concatBytes(parts);
  };
}

function restoreInto(machine: AnyMachine, bytes: Uint8Array): Promise<void> {
  return restoreMachine(machine, thirds(bytes));
}

/**
 * Splits the bytes into about three chunks, because a real replica does not preserve the snapshot's chunk boundaries.
 * Where it can, it cuts inside a character of UTF-8, which a machine breaks if it decodes each chunk by itself.
 */
async function* thirds(bytes: Uint8Array): AsyncGenerator<OwnBytes> {
  const size = Math.ceil(bytes.length / 3);
  for (let at = 0; at < bytes.length;) {
    const toContinuation = bytes.subarray(at + size).findIndex((byte) => byte >> 6 === 0b10);
    const end = at + size + Math.max(0, toContinuation);
    yield bytes.slice(at, end);
    at = end;
  }
}

async function stateOf(machine: AnyMachine): Promise<string> {
  if (machine.digest !== undefined) return digestOf(machine);
  const readRest = await beginSnapshot(machine);
  return latin1FromBytes(await readRest());
}

function digestOf(machine: AnyMachine): string {
  const digest = checkedDigest(machine.digest?.());
  return isBytes(digest) ? digest.toHex() : digest;
}

/**
 * Formats a command or result for comparison. Values that JSON cannot encode, such as cycles, all get the same text.
 */
function describe(value: unknown): string {
  function plain(this: Record<string, unknown>, key: string, item: unknown): unknown {
    // For a Buffer, `item` is already the result of its `toJSON`.
    const original = this[key];
    if (isBytes(original)) return latin1FromBytes(original);
    if (item instanceof Map || item instanceof Set) return [...item];
    return typeof item === "bigint" ? `${item}` : item;
  }
  try {
    return JSON.stringify(value, plain) ?? "undefined";
  } catch {
    return "a value that is not JSON";
  }
}
