/**
 * A connection can hurt only itself. Each round draws what some connections do, and checks the rules of the memory
 * budget beside an honest neighbour. No case is scripted here: to cover a new input, add a value to a dimension.
 *
 * Runs alone: a proxy that gets no processor takes its member for dead.
 *
 * `--long` runs more rounds, and ROUND=N only that one. QUORATE_MAIN names another build's `dist/quorate.js`.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { rounds, skipWithoutLinux, withSeedAsync } from "@quorate/testkit";
import { drawBehaviour } from "../testing/neighbours/behaviour.ts";
import { startLab } from "../testing/neighbours/node-lab.ts";
import { Round } from "../testing/neighbours/node-round.ts";

/** In the first, the process's limit binds before the heap. In the second, an idle member uses little of either. */
const LIMITS = [
  { processMiB: 192, heapMiB: 64 },
  { processMiB: 384, heapMiB: 96 },
];
const ROUNDS = process.env["ROUND"] ? [Number(process.env["ROUND"])] : [...Array(rounds(4, 60)).keys()];

async function runRound(t, prng) {
  const limits = prng.pick(LIMITS);
  const behaviours = Array.from({ length: 1 + prng.below(3) }, () => drawBehaviour(prng));
  const { violations, notes } = await new Round(await startLab(t, limits, behaviours), behaviours).run();
  const drawn = [limits, ...behaviours].map((part) => JSON.stringify(part));
  for (const line of [...drawn, ...notes]) t.diagnostic(line);
  assert.ok(violations.length === 0, [...violations, "with:", ...drawn].join("\n"));
}

describe("server/process: connections beside an honest neighbour", { skip: skipWithoutLinux("127.0.0.2") }, () => {
  for (const round of ROUNDS)
    it(`hurt only themselves, in round ${round}`, { timeout: 300_000 }, (t) =>
      withSeedAsync("process-neighbours", ({ prng }) => runRound(t, prng.fork(`round ${round}`))),
    );
});
