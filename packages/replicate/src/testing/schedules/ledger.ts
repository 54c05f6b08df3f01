/**
 * The truth about one cluster, against which its replicas are checked. The committed log is taken from what replicas
 * save, and the sequence of commands from the first machine that applies each.
 */
import { EMPTY_BYTES, equalBytes } from "@quorate/base";
import type { ConfChange, Entry } from "@quorate/proto";
import { confChangeOfEntry } from "@quorate/raft";
import { decodeCommand } from "../../commands/command-codec.ts";
import { applyChange, changeProblem, type Members, newMembers, votersOf } from "../../members.ts";
import { FOUNDING_TERM } from "../../peers/admission/first-members.ts";
import type { ReplicaStorage } from "../../ports.ts";
import type { Context } from "./context.ts";
import type { Command, Journal } from "./journal.ts";

type Applied = Command & { readonly index: number };

export class Ledger {
  readonly members: Members = newMembers();
  applied: Applied[] = [];
  /** The number of commands up to the last one whose outcome a caller has received. */
  acknowledged = 0;
  committed = 0;
  /** The replicas whose file `peers` was damaged at some time, or did not yet name such a replica. */
  readonly lostRecords: Set<number> = new Set();
  /** A replica has started with a wrong list. Until the others have written theirs, either side may end. */
  hasMetWrongMembers = false;
  /** Called when replica `by` has committed a valid change, which `members` already has. */
  onChange: (change: ConfChange, by: number) => void = () => {};
  readonly #context: Context;
  /** The committed entries, by index. */
  readonly #log: Entry[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  /** Sets what a restored or recovered cluster begins with. */
  inherit(index: number, commands: readonly Command[], members: Record<number, string>): void {
    for (const [id, url] of Object.entries(members)) this.members.urls.set(BigInt(id), url);
    this.committed = index;
    this.applied = commands.map((command) => ({ ...command, index }));
    this.acknowledged = commands.length;
  }

  get voters(): number[] {
    return votersOf(this.members).map(Number);
  }

  /** Returns a storage that reports the entries that replica `id` regards as committed. */
  watch(id: number, storage: ReplicaStorage): ReplicaStorage {
    const uncommitted = new Map(storage.restored.entries.map((entry) => [entry.index, entry]));
    let { commit } = storage.restored.hardState;
    return {
      ...storage,
      saveSnapshot: (snapshot) => {
        // A snapshot from the leader replaces the whole log.
        if (snapshot.metadata.index > commit) uncommitted.clear();
        return storage.saveSnapshot(snapshot);
      },
      save: (hardState, entries, mustSync) => {
        for (const entry of entries) uncommitted.set(entry.index, entry);
        commit = hardState?.commit ?? commit;
        for (const [index, entry] of uncommitted)
          if (index <= commit && uncommitted.delete(index)) this.#commit(id, entry);
        return storage.save(hardState, entries, mustSync);
      },
    };
  }

  /** Checks a command that a machine is about to apply. */
  apply(id: number, { state }: Journal, command: Command, index: number): void {
    const known = this.applied[state.length];
    const isInPlace =
      known === undefined ? index > (this.applied.at(-1)?.index ?? 0) : known.index === index && known.n === command.n;
    if (!isInPlace || !this.isPrefix(state))
      return this.#context.fail(
        "states",
        `replica ${id} applies entry ${index} to a state that the log did not produce`,
      );
    if (known !== undefined) return;
    if (this.#isRepeated(command, index)) this.#context.fail("outcomes", `command ${command.n} is applied twice`);
    if (command.term !== undefined && command.term !== this.#log[index]?.term)
      this.#context.fail("outcomes", `command ${command.n} of a leader task is in the log of another term`);
    this.applied.push({ ...command, index });
  }

  isPrefix(state: readonly number[]): boolean {
    return state.every((n, position) => this.applied[position]?.n === n);
  }

  isStateAt(index: number, state: readonly number[]): boolean {
    return this.isPrefix(state) && state.length === this.countUpTo(index);
  }

  countUpTo(index: number): number {
    return this.applied.findLastIndex((command) => command.index <= index) + 1;
  }

  countBeforeTerm(term: number): number {
    return this.applied.findLastIndex(({ index }) => (this.#log[index]?.term ?? 0) < term) + 1;
  }

  /** Checks a state that the program may now use, and that must have at least `count` commands. */
  checkServed(what: string, { state, isRestoring, isSuspended }: Journal, count: number): void {
    if (isRestoring) this.#context.fail("reads", `${what} sees a half-restored state`);
    else if (isSuspended) this.#context.fail("reads", `${what} sees a suspended machine`);
    else if (!this.isPrefix(state)) this.#context.fail("states", `${what} sees a state that the log did not produce`);
    else if (state.length < count) this.#context.fail("reads", `${what} sees ${state.length} of ${count} commands`);
  }

  #commit(id: number, entry: Entry): void {
    const { index, term, data = EMPTY_BYTES } = entry;
    const known = this.#log[index];
    // Each first member writes the URLs from its own options.
    const mayDiffer = term === FOUNDING_TERM && this.#context.plan.faults.includes("move");
    if (known !== undefined && (known.term !== term || !(mayDiffer || equalBytes(known.data ?? EMPTY_BYTES, data))))
      this.#context.fail("states", `replica ${id} commits another entry at index ${index}`);
    if (index <= this.committed) return;
    this.#log[index] = entry;
    this.committed = index;
    const any = confChangeOfEntry(entry);
    if (any?.kind !== "v1" || changeProblem(this.members, any.change) !== undefined) return;
    applyChange(this.members, any.change);
    this.#context.print(
      `entry ${index} leaves the voters ${this.voters} and the learners ${[...this.members.learners]}`,
    );
    this.onChange(any.change, id);
  }

  /** Returns true if the command was applied so recently that the cluster must remember its id or its session. */
  #isRepeated({ n, id }: Command, index: number): boolean {
    const { commandIds, sessions } = this.#context.plan.limits;
    const remembered = this.applied.filter((command) => command.id !== undefined).slice(-commandIds);
    if (remembered.some((command) => command.id === id)) return true;
    const earlier = this.applied.findLast((command) => command.n === n);
    if (earlier === undefined) return false;
    const between = this.#log
      .slice(earlier.index, index)
      .filter((entry) => entry.data?.length && !confChangeOfEntry(entry));
    return new Set(between.map(({ data }) => decodeCommand(data!).id.runId)).size <= sessions;
  }
}
