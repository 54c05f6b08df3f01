/**
 * What the profiles of the client's recipes share. They check liveness without a time limit, which no fault could then
 * break: a client waits for what must happen, and meanwhile does nothing that would help. If it never happens, the run
 * does not end.
 */
import type { Prng } from "@quorate/base";
import { attempt, delay, type Operation, operationOf, race } from "@quorate/client";
import { newRangeRequest, type RangeRequest, type RangeResponse } from "@quorate/proto";
import type { Moment } from "../../history/history.ts";
import type { RecipeCall, RecipeOutcome } from "../../history/recipe-call.ts";
import { range, rethrowBug, type Script, sleep } from "../script.ts";
import type { Me } from "./me.ts";

const POLL_MS = 250;
const MAX_PATIENCE_MS = 2_000;
const MAX_STAGGER_MS = 20;
/** Alarms, and errors that the client does not know. A wait outlasts all others. */
const ENDS_A_WAIT: readonly string[] = ["NoSpace", "Corrupt", "Internal"];

export function randomTtl(random: Prng): number {
  return 2 + random.below(3);
}

/** Records a call that ends now. */
export function note<T extends RecipeOutcome>({ client, world: { history } }: Me, called: Moment, outcome: T): T {
  const call = { ...outcome, client: client.home, called, returned: history.now() };
  history.recipeCall(call as RecipeCall);
  return call;
}

/** `predicate` is the rest of a sentence whose subject is the client. */
export function report(me: Me, rule: string, predicate: string): void {
  note(me, me.world.history.now(), { kind: "problem", rule, predicate });
}

/** A client that has logged in while auth was disabled passes as root, so it must start again to get a token. */
export function seekToken({ client }: Me, random: Prng): void {
  if (client.lacksToken && random.chance(0.3)) client.restart();
}

/** Ends a wait with this chance. */
export function impatience({ client }: Me, random: Prng, chance: number): Operation<undefined> {
  return delay(client.host, random.chance(chance) ? random.below(MAX_PATIENCE_MS) : Number.POSITIVE_INFINITY);
}

/** Runs a task that must wait through outages and expired tokens, unless one of `ends` comes first. */
export function* outlast<T>(
  me: Me,
  task: Script<T>,
  ...ends: readonly Operation<undefined>[]
): Script<{ readonly value?: T | undefined; readonly hasFailed: boolean }> {
  const result = rethrowBug(yield* attempt(race<T | undefined>(operationOf(task), ...ends)));
  const { error } = result;
  if (error === undefined) return { value: result.value, hasFailed: false };
  if (!ENDS_A_WAIT.includes(error.code)) report(me, "wait ended", `stopped waiting: ${error.code}, ${error.message}`);
  return { hasFailed: true };
}

export function* until(me: Me, isDone: () => boolean): Script<undefined> {
  while (!isDone()) yield* sleep(me, POLL_MS);
}

/** Reads until the response is as it should be. */
export function* untilRead(me: Me, request: Partial<RangeRequest>, isDone: (read: RangeResponse) => boolean): Script {
  for (;;) {
    const read = yield* range(me, newRangeRequest(request));
    if (read !== undefined && isDone(read)) return;
    yield* sleep(me, POLL_MS);
  }
}

/** Makes up to four calls that overlap, so that they end up in one batch or in several. */
export function* burst(me: Me, random: Prng, call: () => Script): Script {
  let pending = 0;
  let failure: Error | undefined;
  for (let i = 1 + random.below(4); i > 0; i--) {
    pending++;
    operationOf(call())(({ error }) => {
      failure ??= error;
      pending--;
    });
    if (random.chance(0.5)) yield* sleep(me, random.below(MAX_STAGGER_MS));
  }
  yield* sleep(me, MAX_STAGGER_MS);
  yield* until(me, () => pending === 0);
  if (failure !== undefined) throw failure;
}
