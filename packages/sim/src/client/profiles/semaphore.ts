/**
 * Profile "semaphore": the faults of the profile "lock", with two or three holders. A holder may stay until every free
 * place is taken, so a waiter that only the next release would wake keeps the run from ending.
 */
import { EMPTY_BYTES } from "@quorate/base";
import { acquireLock, type Hold, tryLock } from "@quorate/client";
import { encodeUtf8 } from "@quorate/proto";
import { sleep, tolerate } from "../script.ts";
import { type CreateTurn, FINISHED, sideRequest } from "./context.ts";
import { evictOne, leave, record } from "./lock.ts";
import { outlast, randomDeadline, randomTtl, seekToken, until } from "./recipe.ts";

export const SEMAPHORE = "semaphore";
const MAX_HOLD_MS = 800;

export function semaphoreTurns(): CreateTurn {
  const holders = new Set<Hold>();
  let waiters = 0;
  return (ctx, { clients, keys }) =>
    function* (random) {
      const { client } = ctx;
      seekToken(ctx, random);
      if (random.chance(0.25)) return yield* sideRequest(ctx, random);
      if (random.chance(0.06)) return yield* evictOne(ctx, random, SEMAPHORE);
      const limit = clients > 4 ? 2 + (keys % 2) : 2;
      const request = { name: encodeUtf8(SEMAPHORE), value: EMPTY_BYTES, ttl: randomTtl(random), limit };
      client.calls += 3;
      waiters++;
      const hold = random.chance(0.1)
        ? yield* tolerate(tryLock(client.core, request))
        : (yield* outlast(ctx, acquireLock(client.core, request), randomDeadline(ctx, random, 0.2))).value;
      waiters--;
      if (hold === undefined) return;
      const { session } = hold;
      record(ctx, SEMAPHORE, hold, limit);
      holders.add(hold);
      session.ended(() => holders.delete(hold));
      if (!ctx.isStopping()) yield* sleep(ctx, random.below(MAX_HOLD_MS));
      if (random.chance(0.5)) yield* until(ctx, () => waiters === 0 || holders.size >= limit || !session.isAlive);
      if (random.chance(0.97)) return yield* leave(ctx, random, hold);
      session.stop(FINISHED);
      client.restart();
    };
}
