/**
 * Checks a healthy cluster whose resources are scarce. No fault occurs, so nothing may cause an election or be sent
 * twice, and the callers must get most of what the slowest resource allows.
 */
import { type Message, MessageType } from "@quorate/proto";
import { decodeCommand } from "../../commands/command-codec.ts";
import type { Commands } from "./commands.ts";
import type { Fleet, Serving } from "./fleet.ts";
import type { Command } from "./journal.ts";
import { Load } from "./load.ts";
import { type Demand, LARGEST_BYTES } from "./scarcity.ts";

const MIN_SUCCESS = 0.7;
const MAX_REPEATED = 0.1;
/** The replicas learn from the first calls that fail. Guarantee 6 gives them two timeouts for that. */
const LEARNING_MS = 14_000;
/** A short measurement can meet a replica that is still learning. So a low one is extended, and judged as a whole. */
const MEASURED_MS = 10_000;
const EXTENDED_MS = 30_000;
const HELD_MS = 9_000;
const SLOW_COMMAND_MS = 3_000;
/** What a command may take beyond its wait for the scarce resource. */
const SLACK_MS = 1_000;

export class Overload {
  readonly #fleet: Fleet;
  readonly #commands: Commands;
  readonly #load: Load;
  /** Each command that has crossed a link, with that link. */
  readonly #crossings = new Set<string>();
  #sentBytes = 0;
  #repeatedBytes = 0;

  constructor(fleet: Fleet, commands: Commands, demand: Demand) {
    this.#fleet = fleet;
    this.#commands = commands;
    this.#load = new Load(fleet, commands, demand);
  }

  async run(): Promise<void> {
    const fleet = this.#fleet;
    const { context } = fleet;
    context.conditions = "calm";
    if (fleet.ledger.voters.length >= 3 && context.prng.chance(0.3))
      fleet.sites.get(context.prng.pick(fleet.ledger.voters))?.retire();
    // The calls from the time of the faults end meanwhile.
    await context.clock.sleep(context.plan.options.timeoutMs + SLACK_MS);
    context.conditions = "scarce";
    fleet.onSent = (from, message) => this.#countCrossing(from, message);
    await this.#withoutElection("single commands", () => this.#proposeOneByOne());
    if (this.#load.costMs === 0) return;
    await this.#withoutElection("a burst", () => this.#proposeBurst());
    if (context.prng.chance(0.5)) await this.#transferDuringBurst();
    await this.#withoutElection("an overload", () => this.#overload());
    if (this.#repeatedBytes > MAX_REPEATED * this.#sentBytes)
      context.fail("load", `${this.#repeatedBytes} of ${this.#sentBytes} bytes of commands cross a link again`);
    await this.#drainOrStopLeader();
  }

  async #withoutElection(what: string, work: () => Promise<void>): Promise<void> {
    const { context } = this.#fleet;
    const term = (): number => Math.max(...this.#fleet.members.map(({ replica }) => replica.status()?.term ?? 0));
    await this.#untilCurrent();
    const before = term();
    context.note(what);
    await work();
    if (term() !== before) context.fail("leaders", `the term changes from ${before} to ${term()} during ${what}`);
  }

  /** Most commands are cheap. A few are as large as the links allow, or slow on all replicas alike. */
  async #proposeOneByOne(): Promise<void> {
    const { context, members } = this.#fleet;
    const { links, cpu } = context.plan.scarcity;
    const run = context.prng.pick(members);
    for (let count = 0; count < 60; count++) {
      const isRare = context.prng.chance(0.04);
      const isSlow = isRare && cpu !== undefined && (links === undefined || context.prng.chance(0.5));
      const draft = isSlow ? { ms: SLOW_COMMAND_MS, isEven: true as const } : {};
      if (!(await this.#propose(run, isRare && !isSlow ? { pad: " ".repeat(LARGEST_BYTES) } : draft)))
        this.#failUnlessElection(`a single command fails at replica ${run.id}`);
      if (isRare) await this.#untilCurrent();
    }
  }

  async #proposeBurst(): Promise<void> {
    const { plan, prng } = this.#fleet.context;
    // A follower's command needs two round trips. The first commands need them alone, to open the window.
    const availableMs = plan.options.timeoutMs - 2 * 4 * plan.scarcity.demand!.delayMs;
    // A message with many commands must cross its link before any of them can be applied.
    const count = Math.floor((availableMs * prng.pick([0.3, 0.6, 0.8])) / (this.#load.linkMs + this.#load.applyMs));
    const calls = Array.from({ length: count }, () =>
      this.#propose(this.#load.pickReplica()!, { ...this.#load.draw(), id: undefined }),
    );
    const failures = (await Promise.all(calls)).filter((hasResult) => !hasResult).length;
    if (failures > 0) this.#failUnlessElection(`${failures} of a burst of ${count} commands fail, which all had time`);
  }

  /** The replica that was asked for keeps the leadership, however long its backlog is. */
  async #transferDuringBurst(): Promise<void> {
    const fleet = this.#fleet;
    const { context, members } = fleet;
    const { onSent } = fleet;
    await this.#untilCurrent();
    const [caller, { id }] = [context.prng.pick(members), context.prng.pick(members)];
    const count = context.plan.options.timeoutMs / 2 / this.#load.costMs;
    const calls = Array.from({ length: count }, () => this.#propose(caller, this.#load.draw()));
    const transfer = new Promise((resolve) => caller.loop.post(() => resolve(caller.replica.transferLeadership(id))));
    // After a change of the leader, commands may cross a link again.
    fleet.onSent = () => {};
    // The target may be a non-voter, or too far behind.
    if ((await transfer.catch(() => "failed")) !== "failed") {
      context.note("transfer under load", id);
      fleet.onSent = (from, { type }) => {
        if (from === id && type === MessageType.MsgTimeoutNow)
          context.fail("leaders", `replica ${id} gives up the leadership that it was asked to take`);
      };
    }
    await Promise.all([...calls, context.clock.sleep(HELD_MS)]);
    fleet.onSent = onSent;
  }

  async #overload(): Promise<void> {
    const { context } = this.#fleet;
    const load = this.#load;
    let sinceMs = context.clock.nowMs;
    const share = (): number => (load.successes * load.costMs) / (context.clock.nowMs - sinceMs);
    load.start();
    if (await context.clock.within(LEARNING_MS, () => load.hasFailed)) {
      await context.clock.sleep(LEARNING_MS);
      [sinceMs, load.successes] = [context.clock.nowMs, 0];
      await context.clock.sleep(MEASURED_MS);
    }
    if (share() < MIN_SUCCESS) await context.clock.sleep(EXTENDED_MS);
    context.print(`share ${share().toFixed(2)}`);
    if (share() < MIN_SUCCESS)
      this.#failUnlessElection(`calls succeed at ${Math.round(100 * share())} % of what the slowest resource allows`);
  }

  async #drainOrStopLeader(): Promise<void> {
    const { context, members, leading, ledger, sites } = this.#fleet;
    if (leading && members.length > ledger.voters.length / 2 + 1 && context.prng.chance(0.5)) {
      context.note("stop under load");
      this.#fleet.onSent = (from, message) => void this.#judgeHandover(from, message);
      sites.get(leading.id)?.stop();
      await context.clock.sleep(2 * this.#load.patienceMs);
      return this.#load.stop();
    }
    this.#load.stop();
    await Promise.all(members.map((run) => this.#checkDrain(run)));
  }

  /** The backlog is the commands in flight, those that still wait, and the committed ones that this replica lacks. */
  async #checkDrain(run: Serving): Promise<void> {
    const { context, ledger } = this.#fleet;
    const { patienceMs, costMs, pending } = this.#load;
    const lag = ledger.committed - (run.replica.status()?.applied ?? 0);
    const endMs = context.clock.nowMs + patienceMs + 1.2 * (lag + pending) * costMs + SLACK_MS;
    while (!(await this.#propose(run, {})) && context.clock.nowMs <= endMs) await context.clock.sleep(50);
    if (context.clock.nowMs > endMs)
      context.fail("load", `after the load, a command at replica ${run.id} waits for more than the backlog`);
  }

  /** A leader that hands over by itself goes on applying, which shows when it would have served. */
  async #judgeHandover(from: number, { type, to, term }: Message): Promise<void> {
    const { context, sites, ledger } = this.#fleet;
    const run = sites.get(from)?.run;
    if (type !== MessageType.MsgTimeoutNow || run === undefined || run.isStopping) return;
    context.note("own handover", `${from} to ${to}`);
    await context.clock.within(60_000, () => run.journal.state.length >= ledger.countBeforeTerm(term));
    if (!(await context.clock.within(SLACK_MS, () => this.#fleet.leading !== undefined)))
      context.fail("leaders", `replica ${from} hands over to replica ${to}, which serves later`);
  }

  #countCrossing(from: number, { type, to, entries }: Message): void {
    for (const { data } of entries) {
      if (!data?.length) continue;
      const { runId, sequence } = decodeCommand(data).id;
      const crossing = `${from} ${to} ${type} ${runId} ${sequence}`;
      this.#sentBytes += data.length;
      if (this.#crossings.has(crossing)) this.#repeatedBytes += data.length;
      this.#crossings.add(crossing);
    }
  }

  /** An election makes calls fail too, and is then the better explanation. */
  #failUnlessElection(sentence: string): void {
    const { context } = this.#fleet;
    context.clock.at(context.clock.nowMs, () => context.fail("load", sentence));
  }

  #propose(run: Serving, draft: Omit<Command, "n">): Promise<boolean> {
    return new Promise((resolve) => run.loop.post(() => resolve(this.#commands.propose(run, draft))));
  }

  async #untilCurrent(): Promise<void> {
    const fleet = this.#fleet;
    const { context, ledger } = fleet;
    const isCurrent = ({ replica, loop }: Serving): boolean =>
      replica.status()?.applied === ledger.committed && loop.now() <= context.clock.nowMs;
    if (!(await context.clock.within(30_000, () => fleet.leading !== undefined && fleet.members.every(isCurrent))))
      context.fail("progress", `a replica does not catch up\n${fleet.describe()}`);
  }
}
