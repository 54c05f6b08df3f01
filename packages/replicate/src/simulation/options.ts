/** The options and the report of `simulate`. They are public API. */
import type { Codec, OwnBytes } from "../codec.ts";
import type { Applied, QuickRestart, StateMachine } from "../replica.ts";

/**
 * Accepts every value. As a constraint, it keeps TypeScript from inferring the arrays in a command as readonly.
 */
export type AnyCommand = [] | AnyCommand[] | { [key: string]: AnyCommand } | NonNullable<unknown> | null | undefined;

export type SimulationOptions<
  Command = Uint8Array,
  Machine extends StateMachine<unknown, Applied<Command>, OwnBytes> = StateMachine<unknown, Applied<Command>, OwnBytes>,
  OldMachine extends StateMachine<unknown, never, OwnBytes> = StateMachine<unknown, never, OwnBytes>,
> = {
  /** A whole number. The same seed gives the same commands and faults. */
  readonly seed: number;
  /** Returns a new machine with an empty state. Several exist at a time, so each needs its own files. */
  readonly machine: () => Machine;
  /** Returns the next command. `random(n)` draws a whole number from 0 to n - 1 from the seed. */
  readonly command: (random: (n: number) => number) => Command;
  readonly codec?: Pick<Codec<Command, unknown>, "encode" | "decode"> | undefined;
  /** The number of commands to propose. Default: 100. */
  readonly commands?: number | undefined;
  /** Called after each command. Throw if an invariant of your state is broken. */
  readonly check?: ((machine: Machine) => void) | undefined;
  /** Called when a machine is no longer used. A promise is awaited. */
  readonly close?: ((machine: Machine) => unknown) | undefined;
  /**
   * Returns the option `quickRestart` for a machine. The replicas then also stop cleanly, so all machines must set
   * their files aside in the same place.
   */
  readonly quickRestart?: ((machine: Machine) => QuickRestart) | undefined;
  /**
   * The previous version of your program. The replicas then begin with its machine, and are upgraded one at a time
   * while one of them lags. The upgrade proposes some commands in addition to `commands`.
   */
  readonly upgradeFrom?:
    | {
        readonly machine: () => OldMachine;
        /** Returns the commands until all replicas are upgraded. Default: the new version's `command`. */
        readonly command?: ((random: (n: number) => number) => Command) | undefined;
        /** The old machines are passed only to this `check`, `close` and `quickRestart`. */
        readonly check?: ((machine: OldMachine) => void) | undefined;
        readonly close?: ((machine: OldMachine) => unknown) | undefined;
        /** With this, the old machines stop cleanly, so a new one of the same `version` resumes their files. */
        readonly quickRestart?: ((machine: OldMachine) => QuickRestart) | undefined;
      }
    | undefined;
};

/** What happened in a simulation that found no mistake. */
export type SimulationReport = {
  /**
   * The number of commands for which `apply` returned; `rejected` counts those for which it threw. Because of faults,
   * some proposed commands are never applied.
   */
  readonly applied: number;
  readonly rejected: number;
  readonly crashes: number;
  readonly partitions: number;
  /** The number of verified snapshots. `restores` counts the snapshots that replicas restored. */
  readonly snapshots: number;
  readonly restores: number;
  /** The number of starts that kept their state through `quickRestart`. */
  readonly resumes: number;
};
