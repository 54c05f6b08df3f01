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
import type { ClientContext } from "./context.ts";

const POLL_MS = 250;
const MAX_WAIT_MS = 2_000;
const MAX_STAGGER_MS = 20;
/** Alarms, and errors that the client does not know. A wait outlasts all others. */
export const ENDS_A_WAIT: readonly string[] = ["NoSpace", "Corrupt", "Internal"];

export function randomTtl(random: Prng): number {
  return 2 + random.below(3);
}

/** Records a call that ends now. */
export function recordCall<T extends RecipeOutcome>(
  { client, world: { history } }: ClientContext,
  called: Moment,
  outcome: T,
): T {
  const call = { ...outcome, client: client.clientId, called, returned: history.now() };
  history.recipeCall(call as RecipeCall);
  return call;
}

/** `predicate` is the rest of a sentence whose subject is the client. */
export function report(ctx: ClientContext, rule: string, predicate: string): void {
  recordCall(ctx, ctx.world.history.now(), { kind: "problem", rule, predicate });
}

/** A client that has logged in while auth was disabled passes as root, so it must start again to get a token. */
export function seekToken({ client }: ClientContext, random: Prng): void {
  if (client.lacksToken && random.chance(0.3)) client.restart();
}

/** Ends a wait after a random time with this chance, and otherwise never. */
export function randomDeadline({ client }: ClientContext, random: Prng, chance: number): Operation<undefined> {
  return delay(client.host, random.chance(chance) ? random.below(MAX_WAIT_MS) : Number.POSITIVE_INFINITY);
}

/** Runs a task that must wait through outages and expired tokens, unless one of `ends` comes first. */
export function* outlast<T>(
  ctx: ClientContext,
  task: Script<T>,
  ...ends: readonly Operation<undefined>[]
): Script<{ readonly value?: T | undefined; readonly hasFailed: boolean }> {
  const result = rethrowBug(yield* attempt(race<T | undefined>(operationOf(task), ...ends)));
  const { error } = result;
  if (error === undefined) return { value: result.value, hasFailed: false };
  if (!ENDS_A_WAIT.includes(error.code)) report(ctx, "wait ended", `stopped waiting: ${error.code}, ${error.message}`);
  return { hasFailed: true };
}

export function* until(ctx: ClientContext, isDone: () => boolean): Script<undefined> {
  while (!isDone()) yield* sleep(ctx, POLL_MS);
}

/** Repeats a read until its response satisfies `isDone`. */
export function* untilRead(
  ctx: ClientContext,
  request: Partial<RangeRequest>,
  isDone: (read: RangeResponse) => boolean,
): Script {
  for (;;) {
    const read = yield* range(ctx, newRangeRequest(request));
    if (read !== undefined && isDone(read)) return;
    yield* sleep(ctx, POLL_MS);
  }
}

/** Makes up to four calls that overlap, so that they end up in one batch or in several. */
export function* burst(ctx: ClientContext, random: Prng, call: () => Script): Script {
  let pending = 0;
  let failure: Error | undefined;
  for (let i = 1 + random.below(4); i > 0; i--) {
    pending++;
    operationOf(call())(({ error }) => {
      failure ??= error;
      pending--;
    });
    if (random.chance(0.5)) yield* sleep(ctx, random.below(MAX_STAGGER_MS));
  }
  yield* sleep(ctx, MAX_STAGGER_MS);
  yield* until(ctx, () => pending === 0);
  if (failure !== undefined) throw failure;
}
