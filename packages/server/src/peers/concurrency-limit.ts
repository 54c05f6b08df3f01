/** Limits how many tasks with the same key run at once. The others wait in order. */

type Lane = { running: number; readonly waiting: Set<() => void> };

export class ConcurrencyLimit {
  readonly #maxRunning: number;
  readonly #maxWaiting: number;
  readonly #lanes = new Map<string, Lane>();

  constructor(maxRunning: number, maxWaiting: number) {
    this.#maxRunning = maxRunning;
    this.#maxWaiting = maxWaiting;
  }

  /**
   * Runs `task` when a slot for `key` is free. If too many tasks are waiting, or no slot is free within `waitMs`, the
   * task does not run and the result is undefined.
   */
  async run<T>(key: string, waitMs: number, task: () => Promise<T>): Promise<T | undefined> {
    const lane = this.#lanes.getOrInsertComputed(key, () => ({ running: 0, waiting: new Set() }));
    if (lane.running < this.#maxRunning) lane.running++;
    else if (lane.waiting.size >= this.#maxWaiting || !(await turnIn(lane, waitMs))) return undefined;
    try {
      return await task();
    } finally {
      const [next] = lane.waiting;
      if (next !== undefined) next();
      else if (--lane.running === 0) this.#lanes.delete(key);
    }
  }
}

function turnIn({ waiting }: Lane, waitMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const settle = (hasTurn = true): void => {
      clearTimeout(timer);
      waiting.delete(settle);
      resolve(hasTurn);
    };
    const timer = setTimeout(settle, waitMs, false);
    waiting.add(settle);
  });
}
