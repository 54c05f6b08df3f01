/**
 * One client of a workload. It runs the turns of its profile one at a time, with random pauses. A turn's random draws
 * depend only on its number.
 */
import type { Prng } from "@quorate/base";
import { drawExponential } from "../world/network-path.ts";
import type { ClientContext, Turn } from "./profiles/context.ts";
import { run } from "./script.ts";

export type ProfileClientOptions = {
  readonly random: Prng;
  /** The mean time between two operations. */
  readonly meanGapMs: number;
  readonly maxOperations: number;
};

export class ProfileClient {
  readonly #ctx: ClientContext;
  readonly #turn: Turn;
  readonly #options: ProfileClientOptions;
  #turns = 0;
  #isInTurn = false;

  constructor(ctx: ClientContext, turn: Turn, options: ProfileClientOptions) {
    this.#ctx = ctx;
    this.#turn = turn;
    this.#options = options;
  }

  get isIdle(): boolean {
    return !this.#isInTurn;
  }

  start(): void {
    this.#schedule({ operations: 1, tookMs: 0 });
  }

  /** Schedules the next turn. The pause grows with the last turn's operations, and its duration is subtracted. */
  #schedule(last: { readonly operations: number; readonly tookMs: number }): void {
    const { random, meanGapMs } = this.#options;
    const turn = this.#turns++;
    const gapMs = drawExponential(random.fork(`gap ${turn}`), meanGapMs) * Math.max(1, last.operations);
    this.#ctx.world.after(Math.max(0, gapMs - last.tookMs), () => this.#begin(random.fork(`op ${turn}`)));
  }

  #begin(random: Prng): void {
    const { client, world, isStopping } = this.#ctx;
    if (isStopping() || client.calls >= this.#options.maxOperations) return;
    const before = { calls: client.calls, ms: world.nowMs };
    this.#isInTurn = true;
    run(this.#turn(random), world, () => {
      this.#isInTurn = false;
      this.#schedule({ operations: client.calls - before.calls, tookMs: world.nowMs - before.ms });
    });
  }
}
