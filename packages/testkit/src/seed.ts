/**
 * The seed of a test, from SEED or random. A failure prints it, with the command to rerun the test. Tests must use no
 * other source of randomness.
 */
import { Prng } from "@quorate/base";

export type Seed = { readonly seed: number; readonly prng: Prng };

/** The seed of this run: SEED where it is set to a whole number, else a new one. */
export function drawSeed(): number {
  const given = Number(process.env["SEED"] ?? Number.NaN);
  return Number.isSafeInteger(given) ? given : process.hrtime()[1];
}

/**
 * Runs `body` with a generator of this run's seed. A failure carries the seed and how to run it again.
 * @param file part of the test file's path, for the command.
 */
export function withSeed(file: string, body: (seed: Seed) => void): void {
  const seed = drawSeed();
  try {
    body({ seed, prng: new Prng(seed) });
  } catch (error) {
    throw new Error(rerun(file, seed), { cause: error });
  }
}

/** `withSeed` for a body that awaits. */
export function withSeedAsync(file: string, body: (seed: Seed) => Promise<void>): Promise<void> {
  const seed = drawSeed();
  return body({ seed, prng: new Prng(seed) }).catch((cause: unknown) => {
    throw new Error(rerun(file, seed), { cause });
  });
}

/** The failure message: the seed and the command to rerun. */
export function rerun(file: string, seed: number): string {
  return `seed=${seed}; run again: npm test -- ${file} --seed=${seed}`;
}
