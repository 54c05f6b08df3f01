/** Callers who offer more commands than the cluster can apply. They give up, and they retry. */
import type { Commands } from "./commands.ts";
import type { Fleet, Serving } from "./fleet.ts";
import type { Command } from "./journal.ts";
import { type Demand, PLAIN_BYTES, SCALE } from "./scarcity.ts";

type Draft = Omit<Command, "n">;

export class Load {
  /** The calls whose callers have got a result. */
  successes = 0;
  hasFailed = false;
  /** The calls that callers are waiting for. */
  pending = 0;
  readonly #fleet: Fleet;
  readonly #commands: Commands;
  readonly #demand: Demand;
  /** Picks the replica that gets all calls, unless they go to every replica. */
  readonly #favourite: number;
  #failed: Draft | undefined;
  #isStopped = false;

  constructor(fleet: Fleet, commands: Commands, demand: Demand) {
    this.#fleet = fleet;
    this.#commands = commands;
    this.#demand = demand;
    this.#favourite = fleet.context.prng.below(60);
  }

  /** The time that the slowest resource needs for a mean command. It is 0 if only links are scarce and none is used. */
  get costMs(): number {
    return Math.max(this.linkMs, this.applyMs);
  }

  get linkMs(): number {
    const { links, commandBytes } = this.#fleet.context.plan.scarcity;
    return links && this.#fleet.members.length > 1 ? (commandBytes * SCALE) / links.bytesPerMs : 0;
  }

  get applyMs(): number {
    return this.#fleet.context.plan.scarcity.cpu?.applyMs ?? 0;
  }

  get patienceMs(): number {
    return this.#demand.abortMs ?? this.#fleet.context.plan.options.timeoutMs;
  }

  start(): void {
    const { factor, isClosed } = this.#demand;
    const gapMs = (this.costMs || 200) / factor;
    if (!isClosed) return void this.#arrive(gapMs);
    for (let callers = this.patienceMs / gapMs; callers > 0; callers--) void this.#repeat();
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Draws a command whose size and cost are within a half of the mean. */
  draw(): Draft {
    const { prng, plan } = this.#fleet.context;
    const { commandBytes, cpu } = plan.scarcity;
    const vary = (mean: number): number => Math.round((mean * (50 + prng.below(101))) / 100);
    return {
      id: prng.chance(0.5) ? `${this.#commands.all.length}` : undefined,
      ms: vary(cpu?.applyMs ?? 0),
      pad: " ".repeat(vary(commandBytes - PLAIN_BYTES)),
    };
  }

  pickReplica(): Serving | undefined {
    const { members, context } = this.#fleet;
    return this.#demand.atAllReplicas ? context.prng.pick(members) : members[this.#favourite % members.length];
  }

  async #arrive(gapMs: number): Promise<void> {
    const { clock, prng } = this.#fleet.context;
    while (!this.#isStopped) {
      void this.#call();
      await clock.sleep((gapMs * prng.below(201)) / 100);
    }
  }

  async #repeat(): Promise<void> {
    const { clock, prng } = this.#fleet.context;
    while (!this.#isStopped) {
      const dueMs = clock.nowMs + this.patienceMs;
      if (!(await this.#call())) await clock.sleep(1 + prng.below(this.patienceMs / 4));
      // Nothing else would limit the number of commands. An only voter does not wait for the links to its non-voters.
      else if (this.costMs === 0) await clock.sleep(this.patienceMs);
      else if (this.applyMs === 0 && this.#fleet.ledger.voters.length === 1)
        await clock.sleep(Math.max(0, dueMs - clock.nowMs));
    }
  }

  #call(): Promise<boolean> {
    const run = this.pickReplica();
    if (run === undefined) return Promise.resolve(false);
    return new Promise((resolve) => run.loop.post(() => resolve(this.#propose(run))));
  }

  async #propose(run: Serving): Promise<boolean> {
    const { abortMs } = this.#demand;
    const draft = this.#failed ?? this.draw();
    this.#failed = undefined;
    // The rate under overload is promised only to callers whose deadline the replica knows.
    const timeoutMs = this.#fleet.context.isCalm ? abortMs : undefined;
    const controller = abortMs === timeoutMs ? undefined : new AbortController();
    const cancel = controller && run.loop.after(this.patienceMs, () => controller.abort("the caller gives up"));
    this.pending++;
    const hasResult = await this.#commands.propose(run, draft, { signal: controller?.signal, timeoutMs });
    this.pending--;
    cancel?.();
    this.hasFailed ||= !hasResult;
    if (hasResult) this.successes++;
    else if (draft.id !== undefined) this.#failed = draft;
    return hasResult;
  }
}
