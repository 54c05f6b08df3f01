/** One client of a workload: turns of its profile, one after the other, at times of their own. What a turn draws depends on its number alone. */
import type { Prng } from "@quorate/base";
import { drawExponential } from "../world/network-path.ts";
import type { Me, Turn } from "./profiles/me.ts";
import { run } from "./script.ts";

export type ProfileClientOptions = {
  readonly random: Prng;
  /** Between two operations, on average. */
  readonly meanGapMs: number;
  readonly maxOperations: number;
};

export class ProfileClient {
  readonly #me: Me;
  readonly #turn: Turn;
  readonly #options: ProfileClientOptions;
  #turns = 0;
  #isInTurn = false;

  constructor(me: Me, turn: Turn, options: ProfileClientOptions) {
    this.#me = me;
    this.#turn = turn;
    this.#options = options;
  }

  /** True while it waits for nothing. */
  get isIdle(): boolean {
    return !this.#isInTurn;
  }

  start(): void {
    this.#plan({ operations: 1, tookMs: 0 });
  }

  /** The next turn. After one that took many operations the pause is longer; the time that it took counts as pause. */
  #plan(last: { readonly operations: number; readonly tookMs: number }): void {
    const { random, meanGapMs } = this.#options;
    const turn = this.#turns++;
    const gapMs = drawExponential(random.fork(`gap ${turn}`), meanGapMs) * Math.max(1, last.operations);
    this.#me.world.after(Math.max(0, gapMs - last.tookMs), () => this.#begin(random.fork(`op ${turn}`)));
  }

  #begin(random: Prng): void {
    const { client, world, isStopping } = this.#me;
    if (isStopping() || client.calls >= this.#options.maxOperations) return;
    const before = { calls: client.calls, ms: world.nowMs };
    this.#isInTurn = true;
    run(this.#turn(random), world, () => {
      this.#isInTurn = false;
      this.#plan({ operations: client.calls - before.calls, tookMs: world.nowMs - before.ms });
    });
  }
}
