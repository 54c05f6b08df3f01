/** Runs the user's machine on three simulated replicas, and chooses the faults from one seed. */
import { hasCode, Prng } from "@quorate/base";
import {
  bad,
  checkCodec,
  checkCommand,
  checkFunctions,
  checkMachine,
  checkNames,
  checkNumber,
  checkQuickRestart,
  checkType,
} from "../check-options.ts";
import type { OwnBytes } from "../codec.ts";
import { ReplicaError } from "../errors.ts";
import type { Applied, QuickRestart, Replica, StateMachine } from "../replica.ts";
import { collect } from "../snapshots/state-stream.ts";
import { type Generation, Observations } from "./observations.ts";
import { ObservedMachine, type Subject } from "./observed-machine.ts";
import type { AnyCommand, SimulationOptions, SimulationReport } from "./options.ts";
import { World } from "./world.ts";

const IDS = [1, 2, 3];
const MEMBERS = Object.fromEntries(IDS.map((id) => [id, `http://replica-${id}:1`]));
const DEFAULT_COMMANDS = 100;
/** The timeout of calls, which is longer than any simulated fault. */
const TIMEOUT_MS = 300_000;
/** The commands at each step of an upgrade. Two steps are more than a leader keeps for a lagging replica. */
const UPGRADE_COMMANDS = 12;
const FAULTS = ["partition", "crash", "partition", "crashAll", "restore"] as const;
const OPTIONS = [
  "seed",
  "machine",
  "command",
  "codec",
  "commands",
  "check",
  "close",
  "quickRestart",
  "upgradeFrom",
] as const;

/**
 * Tests a state machine under crashes, partitions and restores, with simulated time, disks and network. States are
 * compared by their `digest` or, without one, by the bytes of their snapshots.
 * @throws ReplicaError `BadMachine`, with the seed, if results or states differ between replicas, if a snapshot does
 * not restore or resume to the same state, if a later command changes a result, or if `check` throws.
 */
export function simulate<
  Command = Uint8Array,
  Machine extends StateMachine<unknown, Applied<Command>, OwnBytes> = StateMachine<unknown, Applied<Command>, OwnBytes>,
  OldMachine extends StateMachine<unknown, never, OwnBytes> = StateMachine<unknown, never, OwnBytes>,
  // This stays `never` if the parameter of `command` has no annotation, which selects the next signature.
  Annotated = never,
>(
  options: SimulationOptions<Command, Machine, OldMachine> & { readonly command: Annotated },
): Promise<SimulationReport>;
/** Tests a state machine. If the parameter of `command` has no annotation, the commands keep their literal types. */
export function simulate<
  const Command extends AnyCommand = Uint8Array,
  Machine extends StateMachine<unknown, Applied<Command>, OwnBytes> = StateMachine<unknown, Applied<Command>, OwnBytes>,
  OldMachine extends StateMachine<unknown, never, OwnBytes> = StateMachine<unknown, never, OwnBytes>,
>(options: SimulationOptions<Command, Machine, OldMachine>): Promise<SimulationReport>;
export async function simulate<
  Command,
  Machine extends StateMachine<unknown, Applied<Command>, OwnBytes>,
  OldMachine extends StateMachine<unknown, never, OwnBytes>,
>(options: SimulationOptions<Command, Machine, OldMachine>): Promise<SimulationReport> {
  checkNames("simulate", options, OPTIONS);
  if (!Number.isSafeInteger(options.seed)) throw bad(`seed is a whole number, not ${String(options.seed)}`);
  checkNumber("commands", options.commands);
  const { upgradeFrom, command, codec } = options;
  const program = programOf<Command, Machine>("the argument of simulate", options);
  if (upgradeFrom === undefined) return new Simulation<Command>({ ...options, program }).run();
  checkNames("simulate's upgradeFrom", upgradeFrom, ["machine", "command", "check", "close", "quickRestart"]);
  const old = programOf<Command, OldMachine>("upgradeFrom", {
    ...upgradeFrom,
    command: upgradeFrom.command ?? command,
    codec,
  });
  return new Simulation<Command>({ ...options, program, old }).run();
}

/** One version of the user's program. */
type Program<Command> = Pick<SimulationOptions<Command>, "command"> & {
  readonly create: () => Subject<Applied<Command>>;
};

type ProgramOptions<Command, Machine> = Pick<SimulationOptions<Command>, "command" | "codec"> & {
  readonly machine: () => Machine;
  readonly check?: ((machine: Machine) => void) | undefined;
  readonly close?: ((machine: Machine) => unknown) | undefined;
  readonly quickRestart?: ((machine: Machine) => QuickRestart) | undefined;
};

function programOf<Command, Machine extends object>(
  what: string,
  options: ProgramOptions<Command, Machine>,
): Program<Command> {
  checkFunctions(what, options, ["machine", "command"]);
  for (const name of ["check", "close", "quickRestart"] as const) checkType(name, options[name], "function");
  const used = new WeakSet<Machine>();
  const create = (): Subject<Applied<Command>> => {
    // The type of an old machine may lack the new commands, which it is never given.
    const machine = options.machine() as Machine & Subject<Applied<Command>>["machine"];
    checkMachine(machine);
    checkCodec<unknown, Command>(options);
    if (used.has(machine)) throw bad("machine must return a new state machine at each call");
    used.add(machine);
    const quickRestart = options.quickRestart?.(machine);
    if (options.quickRestart !== undefined) checkQuickRestart(quickRestart!, machine.version);
    return { machine, quickRestart, check: () => options.check?.(machine), close: () => options.close?.(machine) };
  };
  return { create, command: options.command };
}

type Plan<Command> = Pick<SimulationOptions<Command>, "seed" | "codec" | "commands"> & {
  readonly quickRestart?: unknown;
  readonly program: Program<Command>;
  readonly old?: Program<Command>;
};

class Simulation<Command> {
  readonly #plan: Plan<Command>;
  readonly #prng: Prng;
  readonly #commandPrng: Prng;
  readonly #world: World;
  readonly #observations = new Observations();
  readonly #machines = new Map<number, ObservedMachine<Applied<Command>>>();
  readonly #replicas = new Map<number, Replica<unknown>>();
  /** The program of each replica that is not upgraded yet. */
  readonly #oldPrograms = new Map<number, Program<Command>>();
  readonly #proposed: Uint8Array[] = [];
  /** The number of commands that are still to be proposed. */
  #remaining: number;
  #cluster = 1;
  #crashes = 0;
  #partitions = 0;

  constructor(plan: Plan<Command>) {
    this.#plan = plan;
    this.#prng = new Prng(plan.seed);
    this.#commandPrng = this.#prng.fork("commands");
    this.#world = new World(this.#prng.fork("world"));
    this.#remaining = plan.commands ?? DEFAULT_COMMANDS;
    if (plan.old !== undefined) for (const id of IDS) this.#oldPrograms.set(id, plan.old);
  }

  async run(): Promise<SimulationReport> {
    const observations = this.#observations;
    try {
      await this.#heal();
      if (this.#plan.old !== undefined) await this.#upgrade(this.#prng.pick(IDS));
      // The faults take turns, so that even a short run has each kind.
      for (let n = this.#prng.below(FAULTS.length); this.#remaining > 0 && observations.mistake === undefined; n++) {
        await this.#propose(1 + this.#prng.below(8));
        await this.#inject(FAULTS[n % FAULTS.length]!, this.#prng.pick(IDS));
        await this.#heal();
        if (this.#plan.quickRestart !== undefined) await this.#restartCleanly(this.#prng.pick(IDS));
      }
    } catch (error) {
      // A bug in the machine can stop a replica and make its calls fail. In that case, the bug is reported below.
      if (observations.mistake === undefined) throw error;
    } finally {
      await this.#kill(IDS);
    }
    const { mistake, commands, snapshots, restores, resumes } = observations;
    if (mistake) throw new ReplicaError("BadMachine", `seed ${this.#plan.seed}: ${mistake.message}`, mistake.cause);
    const rejected = [...commands.values()].filter(({ isRejected }) => isRejected).length;
    const faults = { crashes: this.#crashes, partitions: this.#partitions };
    return { applied: commands.size - rejected, rejected, ...faults, snapshots, restores, resumes };
  }

  async #inject(fault: (typeof FAULTS)[number], id: number): Promise<void> {
    switch (fault) {
      case "partition":
        this.#partitions++;
        this.#world.network.cut(id);
        return this.#continueWithout(id);
      case "crash":
        this.#crashes++;
        await this.#kill([id]);
        return this.#continueWithout(id);
      case "crashAll":
        this.#crashes += IDS.length;
        return this.#kill(IDS);
      case "restore":
        return this.#restoreFrom(id);
    }
  }

  async #restartCleanly(id: number): Promise<void> {
    await this.#propose(this.#prng.below(4));
    await this.#until(this.#replicas.get(id)!.stop());
    await this.#kill([id]);
    await this.#propose(this.#prng.below(4));
    await this.#heal();
  }

  /**
   * Upgrades the replicas one at a time, so that each version restores a snapshot of the other. The last replica is cut
   * off meanwhile, and catches up before its own upgrade.
   */
  async #upgrade(lagging: number): Promise<void> {
    const others = IDS.filter((id) => id !== lagging);
    await this.#proposeAndSnapshot(IDS);
    this.#partitions++;
    this.#world.network.cut(lagging);
    for (const id of others) {
      await this.#restartUpgraded(id);
      await this.#proposeAndSnapshot(others);
    }
    this.#world.network.heal(lagging);
    const refusal = (error: Error): boolean => {
      // A machine that declares its new format ends the old replica, which is correct.
      if (hasCode(error.cause, "Outdated")) return false;
      throw error;
    };
    const hasCaughtUp = await this.#until(
      this.#replicas
        .get(lagging)!
        .read()
        .then(() => true, refusal),
    );
    if (hasCaughtUp) await this.#proposeAndSnapshot(IDS);
    await this.#restartUpgraded(lagging);
    await this.#read(IDS);
  }

  async #proposeAndSnapshot(ids: readonly number[]): Promise<void> {
    await this.#read(ids);
    this.#remaining += UPGRADE_COMMANDS;
    await this.#until((await this.#propose(UPGRADE_COMMANDS, ids)).settled);
    await this.#read(ids);
    // The machine reports the failure of a snapshot itself.
    await this.#until(Promise.allSettled(ids.map((id) => this.#replicas.get(id)!.snapshot())));
  }

  async #restartUpgraded(id: number): Promise<void> {
    if (this.#machines.get(id)?.quickRestart !== undefined) await this.#until(this.#replicas.get(id)!.stop());
    await this.#kill([id]);
    this.#oldPrograms.delete(id);
    await this.#start(id);
  }

  /** Proposes commands while one replica is absent, often so many that it needs a snapshot to catch up. */
  async #continueWithout(absent: number): Promise<void> {
    await this.#read(IDS.filter((id) => id !== absent));
    await this.#propose(this.#prng.below(30));
  }

  async #restoreFrom(source: number): Promise<void> {
    const backup = await this.#until(collect(this.#replicas.get(source)!.backup()));
    await this.#kill(IDS);
    this.#cluster++;
    for (const id of IDS) {
      const { index } = await this.#world.restore({ ...this.#placeOf(id), backup });
      this.#observations.forgetAfter(index);
    }
  }

  /** Proposes commands without waiting for their results. `settled` resolves once all these calls have ended. */
  async #propose(
    count: number,
    ids: readonly number[] = [...this.#replicas.keys()],
  ): Promise<{ readonly settled: Promise<unknown> }> {
    const { codec, program } = this.#plan;
    const [{ command: draw } = program] = this.#oldPrograms.values();
    const calls: Promise<unknown>[] = [];
    for (let n = 0; n < count && this.#remaining > 0; n++) {
      this.#remaining--;
      const command = draw((bound) => this.#commandPrng.below(bound));
      // The errors of `propose` are ignored, so an invalid command must be noticed here.
      const bytes = codec === undefined ? command : codec.encode(command);
      checkCommand(bytes);
      this.#decode(bytes);
      this.#proposed.push(new Uint8Array(bytes));
      const replica = this.#replicas.get(this.#prng.pick(ids))!;
      calls.push(replica.propose(bytes).catch(() => undefined));
      await this.#world.pass(this.#prng.below(100));
    }
    return { settled: Promise.all(calls) };
  }

  #decode(bytes: Uint8Array): Applied<Command> {
    const { codec } = this.#plan;
    const copy = new Uint8Array(bytes);
    return (codec === undefined ? copy : codec.decode(copy)) as Applied<Command>;
  }

  async #heal(): Promise<void> {
    for (const id of IDS) {
      this.#world.network.heal(id);
      if (!this.#replicas.has(id)) await this.#start(id);
    }
    await this.#read(IDS);
  }

  async #read(ids: readonly number[]): Promise<void> {
    await this.#until(Promise.all(ids.map((id) => this.#replicas.get(id)!.read())));
  }

  /**
   * Runs the simulation until `call` settles. A rejection is recorded as a replica's failure. Waiting for `ended` would
   * be too late, because a failing replica rejects its calls first.
   */
  #until<T>(call: Promise<T>): Promise<T> {
    return this.#world.until(call).catch((error: unknown) => {
      this.#observations.fail("a replica failed", error);
      throw error;
    });
  }

  async #start(id: number): Promise<void> {
    const world = this.#world;
    const old = this.#oldPrograms.get(id);
    const generation: Generation = old === undefined ? "new" : "old";
    const machine = new ObservedMachine({
      generation,
      create: (old ?? this.#plan.program).create,
      decode: (bytes) => this.#decode(bytes),
      someCommands: () => this.#proposed.slice(0, 3).map(() => this.#decode(this.#prng.pick(this.#proposed))),
      observations: this.#observations,
      exclusively: (work) => world.exclusively(work),
      pause: () => world.sleep(id, this.#prng.below(300)),
    });
    this.#machines.set(id, machine);
    const settings = { snapshotEvery: 4 + this.#prng.below(12), timeoutMs: TIMEOUT_MS };
    const { quickRestart } = machine;
    const starting = world.start<unknown>({ ...this.#placeOf(id), ...settings, machine, quickRestart });
    this.#replicas.set(id, await this.#until(starting));
  }

  async #kill(ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      const machine = this.#machines.get(id);
      this.#machines.delete(id);
      this.#replicas.delete(id);
      await this.#world.kill(id);
      await machine?.close();
    }
  }

  #placeOf(id: number): { readonly id: number; readonly members: typeof MEMBERS; readonly cluster: string } {
    return { id, members: MEMBERS, cluster: `simulation-${this.#cluster}` };
  }
}
