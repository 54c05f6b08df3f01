/** Helpers for random draws. All numbers are rounded, so that a plan is readable and survives a JSON round trip. */
import { assert, type Prng } from "@quorate/base";
import { drawExponential } from "../world/network-path.ts";

/** An integer from `least` to `most`, inclusive. */
export function between(prng: Prng, least: number, most: number): number {
  assert(most >= least, "the range is not empty");
  return least + prng.below(most - least + 1);
}

/** A log-uniform number with `digits` decimals: each order of magnitude is equally likely. */
export function logBetween(prng: Prng, least: number, most: number, digits = 0): number {
  assert(least > 0, "the lower bound is positive");
  const drawn = least * (most / least) ** (prng.uint32() / 2 ** 32);
  return Math.min(most, Math.max(least, round(drawn, digits)));
}

/** An exponentially distributed interval with this mean, rounded, and at least 1. */
export function gap(prng: Prng, mean: number): number {
  return Math.max(1, Math.round(drawExponential(prng, mean)));
}

/** Picks an item with a probability proportional to its weight. */
export function weighted<T>(prng: Prng, items: readonly (readonly [T, number])[]): T {
  let left = prng.below(items.reduce((sum, [, weight]) => sum + weight, 0));
  for (const [item, weight] of items) {
    if (left < weight) return item;
    left -= weight;
  }
  return items[0]![0];
}

/** The items in a random order. */
export function shuffled<T>(prng: Prng, items: readonly T[]): T[] {
  const order = [...items];
  for (let i = order.length - 1; i > 0; i--) {
    const j = prng.below(i + 1);
    [order[i], order[j]] = [order[j]!, order[i]!];
  }
  return order;
}

export function round(value: number, digits: number): number {
  const scale = 10 ** digits;
  return Math.round(value * scale) / scale;
}
