/** Records the client history. It also issues the moments, which are totally ordered. */
import { assert } from "@quorate/base";
import type { HistoryRecorder } from "../client/client-world.ts";
import type { History, Listing, LockHold, Moment, Operation, UserCall, WatchRecord } from "../history/history.ts";
import type { RecipeCall } from "../history/recipe-call.ts";
import type { ServiceCall } from "../history/service-call.ts";
import type { Timeline } from "../world/event-queue.ts";

/** Per kind of record. A run that exceeds it is not terminating. */
const MAX_RECORDS = 1_000_000;

export class Recorder implements HistoryRecorder, History {
  readonly operations: Operation[] = [];
  readonly watches: WatchRecord[] = [];
  readonly holds: LockHold[] = [];
  readonly serviceCalls: ServiceCall[] = [];
  readonly userCalls: UserCall[] = [];
  readonly listings: Listing[] = [];
  readonly recipeCalls: RecipeCall[] = [];
  readonly #timeline: Timeline;
  #order = 0;

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
  }

  now(): Moment {
    return { ms: this.#timeline.nowMs, order: ++this.#order };
  }

  operation(operation: Operation): number {
    return keep(this.operations, operation);
  }

  watch(record: WatchRecord): number {
    return keep(this.watches, record);
  }

  hold(hold: LockHold): number {
    return keep(this.holds, hold);
  }

  serviceCall(call: ServiceCall): void {
    keep(this.serviceCalls, call);
  }

  userCall(call: UserCall): void {
    keep(this.userCalls, call);
  }

  listing(listing: Listing): void {
    keep(this.listings, listing);
  }

  recipeCall(call: RecipeCall): void {
    keep(this.recipeCalls, call);
  }
}

function keep<T>(records: T[], record: T): number {
  assert(records.length < MAX_RECORDS, "a run stays below MAX_RECORDS");
  records.push(record);
  return records.length - 1;
}
