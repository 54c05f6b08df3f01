/** Runs the rounds of a scenario, alternating between the baseline and our system. A failure is reported, and the run continues. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "@quorate/base";
import { removeFolder } from "@quorate/testkit";
import type { Scenario } from "./catalogue.ts";
import { memberLogs } from "./cluster.ts";
import type { Side } from "./figures.ts";
import type { System } from "./systems.ts";
import type { Turn } from "./turn.ts";

/** What all turns of a run share. */
export type Bench = Omit<Turn, "side" | "system" | "record"> & {
  readonly failures: string[];
  readonly afterRound: () => void;
};

/** One side of a scenario. */
class Contender {
  readonly #bench: Bench;
  readonly #scenario: Scenario;
  readonly #turn: Turn;
  #prepared: AsyncGenerator<void, void> | undefined;
  #round = 0;

  constructor(bench: Bench, scenario: Scenario, side: Side, system: System) {
    const { figures, log } = bench;
    const record: Turn["record"] = (row, value) => {
      figures.add(side, row, this.#round, value);
      const ratio = figures.ratioIn(row, this.#round);
      log(`  ${row.padEnd(16)}${value.toFixed(2).padStart(12)}${ratio === undefined ? "" : `  ${ratio.toFixed(2)}x`}`);
    };
    this.#bench = bench;
    this.#scenario = scenario;
    this.#turn = { ...bench, side, system, record, folder: join(bench.folder, side) };
  }

  async prepare(): Promise<void> {
    if (this.#scenario.kind !== "prepared") return;
    this.#prepared = this.#scenario.run(this.#turn);
    await this.#attempt("preparing", () => this.#prepared?.next());
  }

  async runRound(round: number): Promise<void> {
    const scenario = this.#scenario;
    this.#round = round;
    if (scenario.kind === "prepared") return await this.#attempt(`round ${round}`, () => this.#prepared?.next());
    await this.#attempt(`round ${round}`, () => scenario.run(this.#turn));
    removeFolder(this.#turn.folder);
  }

  async close(): Promise<void> {
    await this.#prepared?.return();
    removeFolder(this.#turn.folder);
  }

  async #attempt(step: string, work: () => Promise<unknown> | undefined): Promise<void> {
    const { folder, system, log } = this.#turn;
    const title = `${this.#scenario.name}, ${step}: ${system.name}`;
    log(`[${process.uptime().toFixed(0)} s] ${title}`);
    mkdirSync(folder, { recursive: true });
    try {
      await work();
    } catch (error) {
      this.#bench.failures.push(`${title}: ${messageOf(error)}`);
      log(`  failed: ${(error as Error).stack}`);
      for (const { path, tail } of memberLogs(folder)) log(`  the end of ${path}:\n${tail}`);
    }
  }
}

/** The baseline goes first, because the load of `p99` depends on the rate that it reached. */
export async function runRounds(
  bench: Bench,
  scenario: Scenario,
  baseline: System | undefined,
  ours: System,
): Promise<void> {
  const contenders = [new Contender(bench, scenario, "ours", ours)];
  if (baseline !== undefined) contenders.unshift(new Contender(bench, scenario, "baseline", baseline));
  for (const contender of contenders) await contender.prepare();
  const rounds = scenario.kind === "once" ? 1 : bench.scale.rounds;
  for (let round = 1; round <= rounds; round++) {
    for (const contender of contenders) await contender.runRound(round);
    bench.afterRound();
  }
  for (const contender of contenders) await contender.close();
}
