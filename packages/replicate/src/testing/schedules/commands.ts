/** Proposes and retries commands, and checks that no caller is told anything false about one. */
import { hasCode, messageOf } from "@quorate/base";
import { Rejection, ReplicaError } from "../../errors.ts";
import type { CallOptions } from "../../replica.ts";
import type { Fleet, Serving } from "./fleet.ts";
import type { Command } from "./journal.ts";
import { type Copy, countRetained, withCopy } from "./node-meters.ts";

/** V8 itself can keep a few dead objects, for example in the registers of a suspended function. */
const MAX_RETAINED = 4;

export class Commands {
  /** All commands of the schedule, by number. */
  readonly all: Command[];
  readonly #fleet: Fleet;
  /** The errors that said that a call has changed nothing, by the number of its command. */
  readonly #denials = new Map<number, string>();
  /** The copies of the commands whose callers gave up before raft had them. */
  readonly #abandoned: { readonly run: Serving; readonly copy: Copy; readonly atMs: number }[] = [];
  readonly #pendingBytes = new Map<Serving, number>();

  constructor(fleet: Fleet, earlier: readonly Command[]) {
    this.#fleet = fleet;
    this.all = [...earlier];
  }

  draw(): Omit<Command, "n"> {
    const { prng } = this.#fleet.context;
    return {
      id: prng.chance(0.6) ? `${this.all.length}` : undefined,
      version: prng.chance(0.08) ? 2 : undefined,
      isRejected: prng.chance(0.2) || undefined,
    };
  }

  drawRetry(): Omit<Command, "n"> {
    const { prng } = this.#fleet.context;
    const recent = this.all.filter(({ id }) => id !== undefined).slice(-prng.pick([2, 20]));
    return recent.length === 0 ? this.draw() : { ...prng.pick(recent), term: undefined };
  }

  /** Resolves with true if the caller got the command's result. A command with a term goes through the leader task. */
  async propose(run: Serving, draft: Omit<Command, "n">, options: CallOptions = {}): Promise<boolean> {
    const command = { ...draft, n: this.all.length };
    const { id, version, term } = command;
    const { voters } = this.#fleet.ledger;
    this.all.push(command);
    const proposer = term === undefined ? run.replica : run.task!;
    const calledMs = run.loop.now();
    const [result, copy] = withCopy(() => proposer.propose(command, { ...options, id, version }));
    if (copy !== undefined) this.#countPending(run, copy, result);
    try {
      const position = await result;
      this.#checkResult(command, typeof position === "number" ? position : position.at, false);
      if (version !== undefined) this.#checkVersions(command, voters);
      return true;
    } catch (error) {
      this.#checkError(command, error);
      this.#checkPatience(command, messageOf(error), run.loop.now() - calledMs, options);
      return false;
    }
  }

  async checkAbandoned(): Promise<void> {
    const { context } = this.#fleet;
    const copies = this.#abandoned
      .splice(0)
      .filter(({ run, atMs }) => run.loop.isAlive && atMs < context.clock.nowMs - 500)
      .map(({ copy }) => copy);
    if (copies.length <= MAX_RETAINED) return;
    context.note("abandoned commands", copies.length);
    if ((await context.clock.outside(countRetained(copies))) > MAX_RETAINED)
      context.fail("memory", "commands that were never proposed stay in memory after their callers have given up");
  }

  checkDenials(): void {
    const { context, ledger } = this.#fleet;
    for (const { n } of ledger.applied)
      if (this.#denials.has(n))
        context.fail("outcomes", `command ${n} is applied, although its caller got: ${this.#denials.get(n)}`);
  }

  #countPending(run: Serving, copy: Copy, result: Promise<unknown>): void {
    const { context } = this.#fleet;
    const add = (bytes: number): unknown => this.#pendingBytes.set(run, (this.#pendingBytes.get(run) ?? 0) + bytes);
    add(copy.bytes);
    // The promises of the calls that have just ended settle first.
    run.loop.nextTurn(() => {
      if (this.#pendingBytes.get(run)! > context.plan.limits.pendingBytes + 2 * copy.bytes)
        context.fail("memory", `replica ${run.id} holds ${this.#pendingBytes.get(run)} bytes of pending commands`);
    });
    const failed = (error: unknown): void => {
      add(-copy.bytes);
      if (messageOf(error).includes("was not proposed")) this.#abandoned.push({ run, copy, atMs: run.loop.now() });
    };
    result.then(() => add(-copy.bytes), failed);
  }

  #checkResult(command: Command, position: number, isRejected: boolean): void {
    const { context, ledger } = this.#fleet;
    const applied = ledger.applied[position];
    if (applied === undefined || !isSame(applied, command) || isRejected !== (command.isRejected ?? false))
      context.fail("outcomes", `command ${command.n} gets the outcome of another`);
    context.note(applied?.n === command.n ? "result" : "remembered result", command.n);
    ledger.acknowledged = Math.max(ledger.acknowledged, position + 1);
  }

  #checkError(command: Command, error: unknown): void {
    const { context, ledger } = this.#fleet;
    if (error instanceof Rejection) {
      const isKept = !error.message.includes("not kept");
      const position = isKept ? Number(error.message) : ledger.applied.findIndex((applied) => isSame(applied, command));
      return this.#checkResult(command, position, true);
    }
    if (!(error instanceof ReplicaError)) return context.fail("outcomes", `a command fails with: ${messageOf(error)}`);
    context.note(error.code, command.n);
    const isApplied = ledger.applied.some((applied) => isSame(applied, command));
    if (!isApplied && error.message.includes("was applied or rejected"))
      context.fail("outcomes", `command ${command.n} was dropped, but its caller gets: ${error.message}`);
    if (hasCode(error, "AlreadyApplied")) {
      if (!isApplied || command.isRejected)
        context.fail(
          "outcomes",
          `command ${command.n} was ${isApplied ? "rejected" : "not applied"}, but its caller gets: ${error.message}`,
        );
    } else if (!hasCode(error, "OutcomeUnknown")) this.#denials.set(command.n, error.message);
  }

  /** A command gets its whole timeout, or half of it under overload, whatever other callers do. */
  #checkPatience({ n }: Command, message: string, waitedMs: number, options: CallOptions): void {
    const { context } = this.#fleet;
    const timeoutMs = options.timeoutMs ?? context.plan.options.timeoutMs;
    const share = message.includes("is overloaded") ? 0.5 : Number(message.includes("no result in time"));
    // The clock of a schedule has fractions, whose sums are not exact.
    if (waitedMs + 1 < share * timeoutMs)
      context.fail("load", `command ${n} fails after ${waitedMs} of its ${timeoutMs} ms with: ${message}`);
  }

  /** The first command of a new version needs that version on all who were voters from its call until now. */
  #checkVersions({ n }: Command, votersAtCall: readonly number[]): void {
    const { context, ledger, sites } = this.#fleet;
    if (ledger.applied.find(({ version }) => version !== undefined)?.n !== n) return;
    context.note("new version");
    for (const id of ledger.voters)
      if (votersAtCall.includes(id) && sites.get(id)?.version === 1)
        context.fail("progress", `command ${n} needs a version that voter ${id} lacks`);
  }
}

function isSame(a: Command, b: Command): boolean {
  return a.n === b.n || (a.id !== undefined && a.id === b.id);
}
