/** Runs the rounds of a scenario, in which the systems take turns. A failure is reported, and the run continues. */
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "@quorate/base";
import { removeFolder } from "@quorate/testkit";
import type { Scenario } from "./catalogue.ts";
import { memberLogs } from "./cluster.ts";
import { type Entrant, isMeasuredOn } from "./sides.ts";
import { stolenTimeWarning } from "./stolen-time.ts";
import type { Turn } from "./turn.ts";

/** What all turns of a run share. */
export type Bench = Omit<Turn, "side" | "system" | "wants" | "record"> & {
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

  constructor(bench: Bench, scenario: Scenario, { side, system, rows }: Entrant) {
    const { figures, log } = bench;
    const record: Turn["record"] = (row, value) => {
      if (!isMeasuredOn(side, row)) return;
      figures.add(side, row, this.#round, value);
      const ratio = figures.ratioIn(row, this.#round);
      log(`  ${row.padEnd(16)}${value.toFixed(2).padStart(12)}${ratio === undefined ? "" : `  ${ratio.toFixed(2)}x`}`);
    };
    const wants: Turn["wants"] = (...anyOf) => anyOf.some((row) => rows.includes(row));
    this.#bench = bench;
    this.#scenario = scenario;
    this.#turn = { ...bench, side, system, wants, record, folder: join(bench.folder, side) };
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
      const before = readFileSync("/proc/stat", "utf8");
      await work();
      const warning = stolenTimeWarning(before, readFileSync("/proc/stat", "utf8"));
      if (warning !== undefined) log(`  ${warning}`);
    } catch (error) {
      this.#bench.failures.push(`${title}: ${messageOf(error)}`);
      log(`  failed: ${(error as Error).stack}`);
      for (const { path, tail } of memberLogs(folder)) log(`  the end of ${path}:\n${tail}`);
    }
  }
}

/** Only the entrants that have a row of the scenario take part. */
export async function runRounds(bench: Bench, scenario: Scenario, entrants: readonly Entrant[]): Promise<void> {
  const contenders = entrants
    .filter(({ rows }) => rows.some((row) => scenario.rows.includes(row)))
    .map((entrant) => new Contender(bench, scenario, entrant));
  if (contenders.length === 0) return;
  for (const contender of contenders) await contender.prepare();
  const rounds = scenario.kind === "once" ? 1 : bench.scale.rounds;
  for (let round = 1; round <= rounds; round++) {
    for (const contender of contenders) await contender.runRound(round);
    bench.afterRound();
  }
  for (const contender of contenders) await contender.close();
}
