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
  /** The length of each of the two periods of the group `rest`. */
  readonly restSeconds: number;
  /** Its second period begins this long after the first one began. It is at least `restSeconds`. */
  readonly settleSeconds: number;
  readonly scaleKeys: number;
  /** The group `big` stores this volume of values, in units of 10^9 bytes. */
  readonly scaleGb: number;
  /** Each load of the group `deployed` has a warm-up, and is then measured. */
  readonly deployedWarmUpSeconds: number;
  readonly deployedSeconds: number;
  readonly leases: number;
  readonly watchers: number;
  readonly listedKeys: number;
  readonly compactedGb: number;
  readonly enduranceGb: number;
  /** The group `endurance` writes for this long. */
  readonly minutes: number;
};

export const FULL: Scale = {
  rounds: 3,
  warmUpSeconds: 20,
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
  restSeconds: 60,
  settleSeconds: 300,
  scaleKeys: 20_000_000,
  scaleGb: 30,
  deployedWarmUpSeconds: 5,
  deployedSeconds: 25,
  leases: 10_000,
  watchers: 500,
  listedKeys: 20_000,
  compactedGb: 1,
  enduranceGb: 8,
  minutes: 20,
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
  restSeconds: 2,
  settleSeconds: 4,
  scaleKeys: 1_000_000,
  scaleGb: 1,
  deployedWarmUpSeconds: 0.5,
  deployedSeconds: 5,
  leases: 1_000,
  watchers: 50,
  listedKeys: 2_000,
  compactedGb: 0.05,
  enduranceGb: 0.05,
  minutes: 0.25,
};

/** The unmeasured start of each load. For the first load of a cluster it is the end of the warm-up. */
export function leadInSeconds(scale: Scale): number {
  return Math.min(1, scale.warmUpSeconds);
}
