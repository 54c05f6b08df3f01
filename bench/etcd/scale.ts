/** The sizes and durations of a run. */

export type Scale = {
  readonly rounds: number;
  /** How long members are under load before the first measurement. */
  readonly warmUpSeconds: number;
  readonly seconds: number;
  readonly watchedEvents: number;
  readonly memoryPuts: number;
  readonly memoryKeys: number;
  readonly startKeys: number;
  readonly largeKeys: number;
  readonly steadyObjects: number;
  readonly compactSeconds: number;
  /** The three phases of the everyday load. */
  readonly everydayWarmUpSeconds: number;
  readonly loadSeconds: number;
  readonly quietSeconds: number;
  readonly scaleKeys: number;
  /** The group `big` stores this volume of values, in units of 10^9 bytes. */
  readonly scaleGb: number;
};

export const FULL: Scale = {
  rounds: 3,
  warmUpSeconds: 8,
  seconds: 4,
  watchedEvents: 1_000,
  memoryPuts: 1_000_000,
  memoryKeys: 100_000,
  startKeys: 1_000_000,
  largeKeys: 2_000_000,
  steadyObjects: 100_000,
  compactSeconds: 60,
  everydayWarmUpSeconds: 30,
  loadSeconds: 60,
  quietSeconds: 40,
  scaleKeys: 20_000_000,
  scaleGb: 30,
};

export const QUICK: Scale = {
  rounds: 2,
  warmUpSeconds: 0.5,
  seconds: 2,
  watchedEvents: 300,
  memoryPuts: 200_000,
  memoryKeys: 100_000,
  startKeys: 200_000,
  largeKeys: 200_000,
  steadyObjects: 5_000,
  compactSeconds: 5,
  everydayWarmUpSeconds: 1,
  loadSeconds: 4,
  quietSeconds: 3,
  scaleKeys: 1_000_000,
  scaleGb: 1,
};

/** The unmeasured start of each load. For the first load of a cluster it is the end of the warm-up. */
export function leadInSeconds(scale: Scale): number {
  return Math.min(1, scale.warmUpSeconds);
}
