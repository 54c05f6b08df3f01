/** Profile "uniform": independent random requests of all kinds, on a few keys. */
import { randomCall } from "../requests/random-call.ts";
import type { ClientContext, Turn } from "./context.ts";
import { perform } from "./context.ts";

export function uniformTurn(ctx: ClientContext): Turn {
  return function* (random) {
    yield* perform(ctx, randomCall(random, ctx.inputs));
  };
}
