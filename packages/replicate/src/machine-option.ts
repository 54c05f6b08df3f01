/** Turns the options `machine` and `quickRestart`, which may be functions, into the objects that a replica uses. */
import { checkMachine, checkMachineOptions, checkQuickRestart, isMaker } from "./check-options.ts";
import type { OwnBytes } from "./codec.ts";
import type { Applied, QuickRestart, ReplicaOptions, StateMachine } from "./replica.ts";

type OwnMachine<Result, Command> = StateMachine<Result, Applied<Command>, OwnBytes>;

export type OptionsWithMachine<Result, Command> = Omit<ReplicaOptions<Result, Command>, "machine" | "quickRestart"> & {
  readonly machine: OwnMachine<Result, Command>;
  readonly quickRestart: QuickRestart | undefined;
};

/** A machine may empty its files when it is made, so call this only while the storage is locked. */
export async function machineOf<Result, Command>(
  options: Pick<ReplicaOptions<Result, Command>, "machine" | "codec">,
): Promise<OwnMachine<Result, Command>> {
  const machine = isMaker(options.machine, "snapshot") ? await options.machine() : options.machine;
  checkMachine(machine);
  return machine;
}

export async function withMachine<Result, Command, Machine>(
  options: ReplicaOptions<Result, Command, Machine>,
): Promise<OptionsWithMachine<Result, Command>> {
  const machine = await machineOf<Result, Command>(options);
  const given = options.quickRestart;
  const quickRestart = isMaker(given, "resume") ? given(machine as Machine) : given;
  checkMachineOptions(options, machine);
  if (isMaker(given, "resume")) checkQuickRestart(quickRestart!, machine.version);
  // A spread would lose the options that the program's object inherits.
  return Object.create(options, { machine: { value: machine }, quickRestart: { value: quickRestart } });
}
