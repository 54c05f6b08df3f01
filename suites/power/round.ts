/** One round of a scenario, which has one power cut. It owns the round's disks, processes and logs. */
import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Prng } from "@quorate/base";
import { removeFolder, type Spawned, spawnLogged, waitUntil } from "@quorate/testkit";
import { Disk } from "./disk.ts";
import { scratchFolder } from "./namespace.ts";
import { freeze, killFrozen } from "./processes.ts";
import { WITHIN_MS } from "./programs.ts";
import { Trap } from "./trap.ts";

/** Sets something up, calls `arm`, begins a procedure, cuts the power, and throws if a guarantee is broken. */
export type Scenario = (round: Round) => Promise<void>;

/** It must not wait for long, because the process that it asks may be stopped. */
export type Condition = () => boolean | Promise<boolean>;

export class Round {
  readonly prng: Prng;
  readonly trap: Trap;
  /** The folder for logs and other files that no cut touches. */
  readonly folder: string = mkdtempSync(join(scratchFolder(), "round-"));
  readonly #stopAt: number | undefined;
  readonly #disks: Disk[] = [];
  readonly #closers: (() => Promise<unknown>)[] = [];

  /** @param stopAt the number of the call before which the power fails. Without it, the procedure finishes first. */
  constructor(prng: Prng, trapLibrary: string, stopAt: number | undefined) {
    this.prng = prng;
    this.trap = new Trap(trapLibrary, join(this.folder, "trap"));
    this.#stopAt = stopAt;
  }

  async newDisk(): Promise<Disk> {
    const disk = await Disk.create();
    this.#disks.push(disk);
    return disk;
  }

  /** Runs a Node program under the trap. */
  spawn(name: string, args: readonly string[]): Spawned {
    const spawned = spawnLogged([...this.trap.wrapper, process.execPath, ...args], join(this.folder, `${name}.log`));
    this.onClose(async () => killFrozen(await freeze(pidsOf([spawned]))));
    return spawned;
  }

  /** From now on, the power may fail before any sync, rename or unlink of a path with this prefix. */
  arm(prefix: string): void {
    this.trap.arm(prefix, this.#stopAt);
  }

  /** Cuts the power as soon as the trap has stopped a process, or else once the procedure is done. */
  async cut(disks: readonly Disk[], processes: readonly Spawned[], isDone: Condition): Promise<void> {
    await this.until("the procedure is done", () => this.trap.stoppedBefore !== undefined || isDone(), processes);
    await Disk.cutPower(disks, pidsOf(processes));
    await Promise.all(processes.map(({ exited }) => exited));
    this.trap.disarm();
  }

  /** Fails at once if one of `processes` does. */
  async until(what: string, condition: Condition, processes: readonly Spawned[] = []): Promise<void> {
    await waitUntil(what, WITHIN_MS, async () => {
      const failure = processes.map(({ child }) => child.exitCode ?? child.signalCode).find(Boolean);
      assert.ok(!failure, `a process exited with ${failure} before this happened: ${what}`);
      return (await condition()) || undefined;
    });
  }

  /** The end of each log. */
  logs(): string {
    const names = readdirSync(this.folder).filter((name) => name.endsWith(".log"));
    const tail = (name: string): string[] => readFileSync(join(this.folder, name), "utf8").split("\n").slice(-20);
    return names.flatMap((name) => [`--- ${name}`, ...tail(name)]).join("\n");
  }

  onClose(close: () => Promise<unknown>): void {
    this.#closers.push(close);
  }

  async close(): Promise<void> {
    await Promise.all(this.#closers.map((close) => close()));
    for (const disk of this.#disks) await disk.remove();
    removeFolder(this.folder);
  }
}

function pidsOf(processes: readonly Spawned[]): number[] {
  return processes.flatMap(({ child }) => child.pid ?? []);
}
