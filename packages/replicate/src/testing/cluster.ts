/** A test cluster: a few replicas of a small state machine in a simulated `World`. */
import { type Logger, Prng, silentLogger } from "@quorate/base";
import { Rejection } from "../errors.ts";
import type { QuickRestart, Replica, ReplicaEnd, ReplicaOptions, State, StateMachine } from "../replica.ts";
import { World } from "../simulation/world.ts";

export const url = (id: number): string => `http://10.0.0.${id}:7000`;
export const MEMBERS: Readonly<Record<number, string>> = { 1: url(1), 2: url(2), 3: url(3) };
export const text = (value: string): Uint8Array => new TextEncoder().encode(value);
export const textOf = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/** Appends each command to a list of words, and returns the sentence so far. */
export class Sentence implements StateMachine<string> {
  words: string[] = [];
  restored = 0;

  apply(command: Uint8Array): string {
    const word = textOf(command);
    if (word === "bad") throw new RangeError("a bad word");
    this.words.push(word);
    return this.words.join(" ");
  }

  snapshot(): State | Promise<State> {
    return text(JSON.stringify(this.words));
  }

  restore(bytes: Uint8Array): unknown {
    this.restored++;
    this.words = JSON.parse(textOf(bytes)) as string[];
    return undefined;
  }
}

/** A machine for the option `quickRestart`, whose files are an entry of `shelf`. */
export class Shelved extends Sentence implements QuickRestart {
  version = 1;
  hasResumed = false;
  readonly #shelf: Map<string, string[]>;

  constructor(shelf: Map<string, string[]>) {
    super();
    this.#shelf = shelf;
  }

  override apply(command: Uint8Array): string {
    if (textOf(command) === "no") throw new Rejection("no");
    return super.apply(command);
  }

  digest(): string {
    return this.words.join();
  }

  suspend(token: string): unknown {
    return this.#shelf.set(token, this.words);
  }

  resume(token: string): boolean {
    this.words = this.#shelf.get(token) ?? [];
    this.hasResumed = this.#shelf.delete(token);
    return this.hasResumed;
  }
}

export type Overrides = Partial<ReplicaOptions<string>> & { readonly make?: (id: number) => Sentence };

export class Cluster {
  readonly world: World;
  readonly machines: Map<number, Sentence> = new Map();
  readonly #replicas = new Map<number, Replica<string>>();
  readonly #overrides: Overrides;

  constructor(overrides: Overrides, seed = "open-replica") {
    this.world = new World(new Prng(seed));
    this.#overrides = overrides;
  }

  /** The overrides apply to later starts too. */
  static async of(ids: readonly number[], overrides: Overrides = {}): Promise<Cluster> {
    const cluster = new Cluster(overrides);
    for (const id of ids) await cluster.start(id);
    return cluster;
  }

  async start(id: number, overrides: Overrides = {}): Promise<Replica<string>> {
    const { make, ...options } = { ...this.#overrides, ...overrides };
    const machine = make?.(id) ?? new Sentence();
    const replica = await this.world.until(this.world.start({ id, members: MEMBERS, machine, ...options }));
    this.machines.set(id, machine);
    this.#replicas.set(id, replica);
    return replica;
  }

  async restart(id: number, overrides: Overrides = {}): Promise<Replica<string>> {
    await this.world.kill(id);
    return this.start(id, overrides);
  }

  async join(id: number, overrides: Overrides = {}): Promise<Replica<string>> {
    return this.start(id, { members: { ...MEMBERS, [id]: url(id) }, join: true, ...overrides });
  }

  say(id: number, word: string, options?: { readonly id?: string; readonly version?: number }): Promise<string> {
    return this.world.until(this.at(id).propose(text(word), options));
  }

  async lead(id: number): Promise<void> {
    await this.world.until(this.at(id).transferLeadership(id));
  }

  async wordsAt(id: number): Promise<string | undefined> {
    await this.world.until(this.at(id).read());
    return this.machines.get(id)?.words.join(" ");
  }

  ended(id: number): Promise<ReplicaEnd> {
    return this.world.until(this.at(id).ended);
  }

  async wait(ms: number): Promise<void> {
    for (let waited = 0; waited < ms; waited += 20) await this.world.pass(20);
  }

  at(id: number): Replica<string> {
    return this.#replicas.get(id) as Replica<string>;
  }
}

/** Returns a logger that appends its warnings and errors to `lines`. */
export function loggerInto(lines: string[]): Logger {
  const add = (line: string): void => void lines.push(line);
  return { ...silentLogger, warn: add, error: add };
}
