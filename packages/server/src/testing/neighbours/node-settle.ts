/** Waits for a load in steps, which are calls of an honest client, so that a slow machine gets more time. */
import { EVENTS } from "./behaviour.ts";
import { accountOf, type Lab, publish } from "./node-lab.ts";
import type { Load } from "./node-load.ts";
import { named } from "./node-neighbour.ts";

type Step = () => Promise<void>;

/** So many steps without a change show that the server has done what it is going to do. */
const QUIET_STEPS = 10;
/** A load that is still busy after so many steps is taken as it is. */
const MAX_STEPS = 300;

/** Steps until the server has read the load's requests, or has stopped reading them. */
export async function deliver(load: Load, step: Step): Promise<void> {
  if (load.isDelivered) return;
  await untilQuiet(step, () => (load.isDelivered ? undefined : load.traffic));
}

/** Writes the events of the busy watches, while the slow readers read. */
export async function publishEvents(lab: Lab, load: Load, step: Step): Promise<void> {
  for (let i = 0; i < EVENTS.count; i++) {
    await named("the put of an event", publish(lab));
    load.step();
    if (i % 4 === 0) await step();
  }
}

/** Steps until neither the traffic nor the account changes. Returns false if they still do after `MAX_STEPS`. */
export function settle(lab: Lab, load: Load, step: Step): Promise<boolean> {
  // The honest client's own calls move the account a little.
  const state = async (): Promise<string> => `${load.traffic} ${(await named("the report", accountOf(lab))) >> 18}`;
  return untilQuiet(step, state);
}

/** Also stops when `state` returns undefined. */
async function untilQuiet(step: Step, state: () => unknown): Promise<boolean> {
  let [last, quietSteps]: [unknown, number] = [undefined, 0];
  for (let steps = 0; steps < MAX_STEPS && quietSteps < QUIET_STEPS; steps++) {
    await step();
    const next = await state();
    if (next === undefined) return true;
    [last, quietSteps] = [next, next === last ? quietSteps + 1 : 0];
  }
  return quietSteps === QUIET_STEPS;
}
