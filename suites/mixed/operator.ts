/** A client besides the load. Its requests are part of the history, and are checked with all the others. */
import type { Prng } from "@quorate/base";
import { ask, type Call, EtcdClient, run, type Success, Values } from "@quorate/sim";
import type { RealWorld } from "./real-world.ts";

/** Above the numbers of the load's clients. */
const HOME = 990;
const TIMEOUT_MS = 5_000;

export class Operator {
  readonly values: Values = new Values(HOME);
  readonly #world: RealWorld;
  readonly #client: EtcdClient;

  constructor(world: RealWorld, random: Prng) {
    const counts = { called: 0, answered: 0, unknown: 0 };
    this.#world = world;
    this.#client = new EtcdClient(world, { clientId: HOME, timeoutMs: TIMEOUT_MS, random, counts });
  }

  /** Resolves to undefined if the call fails. */
  ask(call: Call): Promise<Success | undefined> {
    return new Promise((resolve) => run(ask({ client: this.#client }, call), this.#world, resolve));
  }
}
