/** A client besides the load. Its requests are part of the history, and are checked with all the others. */
import type { Prng } from "@quorate/base";
import { type Call, EtcdClient, Values } from "@quorate/sim";
import type { RealWorld } from "./real-world.ts";

/** Above the numbers of the load's clients. */
const HOME = 990;
const TIMEOUT_MS = 5_000;

type Done = Parameters<Parameters<EtcdClient["ask"]>[1]>[0];

export class Operator {
  readonly values: Values = new Values(HOME);
  readonly #client: EtcdClient;

  constructor(world: RealWorld, random: Prng) {
    const counts = { called: 0, answered: 0, unknown: 0 };
    const options = { home: HOME, timeoutMs: TIMEOUT_MS, roams: true, random, values: this.values, counts };
    this.#client = new EtcdClient(world, options);
  }

  ask(call: Call): Promise<Done> {
    return new Promise((resolve) => this.#client.ask(call, resolve));
  }
}
