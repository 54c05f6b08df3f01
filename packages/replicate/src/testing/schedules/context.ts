/** What all parts of one schedule share: time, chance, the plan, and the first broken rule. */
import { Prng } from "@quorate/base";
import { Clock } from "./clock.ts";
import { drawHintedPlan, drawPlan, type Plan, type PlanHint } from "./plan.ts";

/** The promises of the README, which lists them in its section "Guarantees". */
export type Rule = "reads" | "outcomes" | "states" | "members" | "progress" | "load" | "leaders" | "memory" | "disk";

export type Finding = { readonly seed: number; readonly rule: Rule; readonly sentence: string };

export type Watcher = {
  /** Called for events of interest, so that a test can check that the schedules reach them. */
  readonly count?: (event: string) => void;
  /** Receives the actions, and the replicas' logs. */
  readonly print?: ((line: string) => void) | undefined;
};

export class Context {
  readonly clock: Clock = new Clock();
  readonly prng: Prng;
  readonly plan: Plan;
  readonly watcher: Watcher;
  finding: Finding | undefined;
  /** With "calm", nothing is slow, lost or broken. With "scarce", only the resources of the plan are limited. */
  conditions: "faulty" | "scarce" | "calm" = "faulty";
  readonly #seed: number;

  constructor(seed: number, watcher: Watcher, hint?: PlanHint) {
    this.#seed = seed;
    this.prng = new Prng(seed);
    this.plan = hint ? drawHintedPlan(this.prng.fork("plan"), hint) : drawPlan(this.prng.fork("plan"));
    this.watcher = watcher;
  }

  /** True while no fault occurs. */
  get isCalm(): boolean {
    return this.conditions !== "faulty";
  }

  fail(rule: Rule, sentence: string): void {
    this.print(`broken: ${sentence}`);
    this.finding ??= { seed: this.#seed, rule, sentence };
  }

  note(event: string, detail: string | number = ""): void {
    this.watcher.count?.(event);
    this.print(`${event} ${detail}`);
  }

  print(line: string): void {
    this.watcher.print?.(`${this.clock.nowMs} ${line}`);
  }

  /** Draws a duration of up to `maxMs`. Half of them are much shorter, so that events overtake each other. */
  delay(maxMs: number): number {
    if (this.isCalm) return Math.min(maxMs, 1);
    return this.prng.below(1 + (this.prng.chance(0.5) ? maxMs : maxMs / 10));
  }

  goesWrong(rate: number): boolean {
    return !this.isCalm && this.prng.chance(rate);
  }
}
