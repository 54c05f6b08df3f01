/**
 * A client's handle for one queue. It holds the key layout and the clock, names new jobs, and batches plain pushes.
 *
 * A job's name starts with its position, which is the cluster's revision just before the push. So the keys sort in the
 * order of the pushes, without a clock and without a counter for which producers would compete.
 */
import { newRangeRequest, SortOrder, type TxnRequest } from "@quorate/proto";
import type { Batch, BatchedCall, Step } from "../batches.ts";
import { type Rpc, readForWrite } from "../rpc.ts";
import { randomId } from "../session.ts";
import { perform, type Task } from "../task.ts";
import { QueueClock } from "./clock.ts";
import { Layout, numberAtStart, sortable } from "./layout.ts";
import { pushOnce } from "./push-once.ts";

type Push = BatchedCall<Uint8Array, string>;

/** A batch of pushes uses at most half of the default `--max-txn-ops`, and a sixth of the default request size. */
const MAX_PUSH_JOBS = 64;
const MAX_PUSH_BYTES = 256 * 1024;
/**
 * A push must find the last job in the queue. If the previous push is at most this old, the search starts at that
 * push's position. Starting at an older position would be expensive, because the member sorts all jobs in the searched
 * range.
 */
const RECENT_MS = 1_000;

export class JobQueue {
  readonly rpc: Rpc;
  readonly layout: Layout;
  readonly clock: QueueClock;
  /** The result of the latest search for a position, and the revision and the time of that search. */
  #last = { position: 0, revision: 0, atMs: Number.NEGATIVE_INFINITY };
  #maxPushJobs = MAX_PUSH_JOBS;
  /**
   * Set after a push has failed with `PermissionDenied`. Later pushes then compare only keys under `jobs/`, because a
   * role that was set up for release 0.2.0 may have no access to the queue's other keys.
   */
  #readsOnlyJobs = false;

  /**
   * @param name the queue's name including the namespace prefix, as a latin1 string.
   */
  constructor(rpc: Rpc, name: string) {
    this.rpc = rpc.root;
    this.layout = new Layout(name);
    this.clock = new QueueClock(this.rpc, this.layout);
  }

  /** Returns a function that pushes a batch of values. The result of each call is the name of its new job. */
  pushStep(): Step<Uint8Array, string> {
    return (batch) => this.#push(batch);
  }

  /** Returns `count` new job names in ascending order, which sort after the names of all waiting jobs. */
  *newNames(count: number, timeoutMs?: number): Task<string[]> {
    const start = `${sortable(yield* this.#nextPosition(timeoutMs))}-${randomId(this.rpc.host).toString(36)}`;
    const digits = Math.max(2, String(count - 1).length);
    return Array.from({ length: count }, (_, i) => `${start}-${String(i).padStart(digits, "0")}`);
  }

  /**
   * Returns the position for new jobs, which is normally the current revision. Jobs that were copied from another
   * cluster can have higher positions. In that case, the result is one more than the position of the last job.
   */
  *#nextPosition(timeoutMs: number | undefined): Task<number> {
    const { rpc, layout } = this;
    const { rangeEnd } = layout.range("jobs");
    let from = rpc.host.now() - this.#last.atMs < RECENT_MS ? this.#last.position : Number.MAX_SAFE_INTEGER;
    for (;;) {
      const key = layout.key("jobs", sortable(from));
      const read = newRangeRequest({ key, rangeEnd, keysOnly: true, limit: 1, sortOrder: SortOrder.DESCEND });
      const { kvs, header } = yield* perform(readForWrite(rpc, read, timeoutMs));
      const [last, revision] = [kvs[0], header?.revision ?? 0];
      if (last !== undefined || from <= revision) {
        const position = Math.max(revision, last === undefined ? 0 : numberAtStart(layout.nameIn("jobs", last)) + 1);
        this.#last = { position, revision, atMs: rpc.host.now() };
        return position;
      }
      from = revision;
    }
  }

  *#push(batch: Batch<Uint8Array, string>): Task<void> {
    const count = Math.min(this.#maxPushJobs, batch.calls().length);
    if (count === 0) return;
    const names = yield* this.newNames(count, batch.timeoutMs);
    const calls = fitting(batch.calls(), count);
    if (calls.length === 0) return;
    const key = this.layout.key("jobs", names[0]!);
    const push = { txn: this.#pushRequest(calls, names), key, revision: this.#last.revision };
    const { error } = yield* batch.write(calls, (timeoutMs) => pushOnce(this.rpc, push, timeoutMs));
    if (error === undefined) for (const [i, call] of calls.entries()) call.end({ value: names[i]! });
    else if (error.code === "PermissionDenied" && !this.#readsOnlyJobs) this.#readsOnlyJobs = true;
    // The member's limits are lower than the defaults, so retry with half as many jobs.
    else if (calls.length > 1 && ["InvalidArgument", "RequestTooLarge"].includes(error.code))
      this.#maxPushJobs = calls.length >> 1;
    else throw error;
  }

  /** Builds a push. If a browser repeats it to etcd, it does nothing as long as any of the jobs is in the queue. */
  #pushRequest(calls: readonly Push[], names: readonly string[]): TxnRequest {
    const areMissing = this.layout.areMissing(names[0]!, names.at(-1));
    return {
      compare: this.#readsOnlyJobs ? areMissing.slice(0, 1) : areMissing,
      success: calls.flatMap(({ input }, i) => this.layout.putWaiting(names[i]!, input, 0)),
      failure: [],
    };
  }
}

/** Returns as many of the oldest calls as fit into one request. The first call is included whatever its size. */
function fitting(calls: readonly Push[], maxJobs: number): Push[] {
  const chosen: Push[] = [];
  let bytes = 0;
  for (const call of calls) {
    bytes += call.input.length;
    if (chosen.length === maxJobs || (chosen.length > 0 && bytes > MAX_PUSH_BYTES)) break;
    chosen.push(call);
  }
  return chosen;
}
