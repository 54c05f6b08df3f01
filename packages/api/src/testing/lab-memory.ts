/** A budget for clients whose time passes only when a test says so. */
import { ClientMemory } from "../client-memory/client-memory.ts";
import { type ClientCosts, MEMBER_COSTS } from "../client-memory/costs.ts";

export type LabMemory = {
  readonly memory: ClientMemory;
  /** The messages and fields that were logged. */
  readonly lines: (readonly [string, object])[];
  /** Advances the time, and looks for stalled calls once. */
  pass(ms: number): void;
};

/** With `budgetBytes`, the process has that budget, and a reserve of three quarters of it. */
export function labMemory(budgetBytes?: number, costs: ClientCosts = MEMBER_COSTS): LabMemory {
  const lines: LabMemory["lines"] = [];
  const log = (message: string, fields: object): void => void lines.push([message, fields]);
  const sweeps = new Set<() => void>();
  let nowMs = 0;
  const every = (_ms: number, sweep: () => void) => {
    sweeps.add(sweep);
    return () => void sweeps.delete(sweep);
  };
  const memory = new ClientMemory(costs, { logger: { info: log, warn: log }, now: () => nowMs, timers: { every } });
  // Both the estimate and the measurement leave clients 8% of the limit.
  const limitBytes = (budgetBytes ?? 0) / 0.08;
  const process = { limitBytes, usedBytes: 0.57 * limitBytes, dataBytes: limitBytes };
  if (budgetBytes !== undefined) memory.update({ heap: { limitBytes: 1e10, usedBytes: 0, dataBytes: 0 }, process });
  const pass = (ms: number): void => {
    nowMs += ms;
    for (const sweep of [...sweeps]) sweep();
  };
  return { memory, lines, pass };
}
