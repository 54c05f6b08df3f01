/**
 * A client's handle for one queue. It holds the key layout and the clock, names new jobs, and batches plain pushes.
 *
 * A job's name starts with its position, which is the cluster's revision just before the push. So the keys sort in the
 * order of the pushes, without a clock and without a counter for which producers would compete.
 *
 * Reading the revision costs a call. But an older revision serves as well if all jobs in the queue sort before it. So a
 * plain push guesses that the revision of the previous push will do, and its transaction checks that.
 */
import { newRangeRequest, SortOrder, type TxnRequest, type TxnResponse } from "@quorate/proto";
import type { Batch, BatchedCall, Step } from "../batches.ts";
import type { ClientError } from "../errors.ts";
import { rangeAt, rangeOp } from "../requests.ts";
import { type Rpc, readForWrite } from "../rpc.ts";
import { randomId } from "../session.ts";
import { perform, type Task } from "../task.ts";
import { QueueClock } from "./clock.ts";
import { AFTER_DIGITS, Layout, numberAtStart, sortable } from "./layout.ts";
import { pushOnce } from "./push-once.ts";

type Push = BatchedCall<Uint8Array, string>;
/** A position for new jobs, and a revision from before their push. */
type Place = { readonly position: number; readonly revision: number };

/** A batch of pushes uses at most half of the default `--max-txn-ops`, and a sixth of the default request size. */
const MAX_PUSH_JOBS = 64;
const MAX_PUSH_BYTES = 256 * 1024;
/**
 * A push must find the last job in the queue. If the previous push is at most this old, the search starts at that
 * push's position. Starting at an older position would be expensive, because the member sorts all jobs in the searched
 * range. A push guesses only within this time too, because etcd reads all jobs that make a guess wrong.
 */
const RECENT_MS = 1_000;
/**
 * A wrong guess costs a write. So after one, pushes read first until this many reads in a row have found no job of
 * another producer.
 */
const QUIET_READS = 32;

export class JobQueue {
  readonly rpc: Rpc;
  readonly layout: Layout;
  readonly clock: QueueClock;
  /** The latest position that was read or guessed correctly, and the time of that. */
  #last = { position: 0, atMs: Number.NEGATIVE_INFINITY };
  /**
   * The guess for the next push, with the client's count of suspected restores. Only a stored push sets it, and the
   * next push of any kind clears it.
   */
  #guess: (Place & { readonly doubts: number }) | undefined;
  /** How many more reads must find no job of another producer before a push guesses again. */
  #quietReadsLeft = 0;
  #maxPushJobs = MAX_PUSH_JOBS;
  /**
   * Set after a push has failed with `PermissionDenied`. Later pushes then compare only keys under `jobs/`, because a
   * producer's role may give no access to the queue's other keys.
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
    return this.#namesAt(yield* this.#readPlace(timeoutMs), count);
  }

  #namesAt({ position }: Place, count: number): string[] {
    const start = `${sortable(position)}-${randomId(this.rpc.host).toString(36)}`;
    const digits = Math.max(2, String(count - 1).length);
    return Array.from({ length: count }, (_, i) => `${start}-${String(i).padStart(digits, "0")}`);
  }

  /**
   * Returns the position for new jobs, which is normally the current revision. Jobs that were copied from another
   * cluster can have higher positions. In that case, the result is one more than the position of the last job.
   */
  *#readPlace(timeoutMs: number | undefined): Task<Place> {
    const { rpc, layout } = this;
    this.#guess = undefined;
    const { rangeEnd } = layout.range("jobs");
    let from = rpc.host.now() - this.#last.atMs < RECENT_MS ? this.#last.position : Number.MAX_SAFE_INTEGER;
    for (;;) {
      const key = layout.key("jobs", sortable(from));
      const read = newRangeRequest({ key, rangeEnd, keysOnly: true, limit: 1, sortOrder: SortOrder.DESCEND });
      const { kvs, header } = yield* perform(readForWrite(rpc, read, timeoutMs));
      const [last, revision] = [kvs[0], header?.revision ?? 0];
      if (last !== undefined || from <= revision) {
        const lastPosition = last === undefined ? -1 : numberAtStart(layout.nameIn("jobs", last));
        if (this.#quietReadsLeft > 0)
          this.#quietReadsLeft = lastPosition > this.#last.position ? QUIET_READS : this.#quietReadsLeft - 1;
        const position = Math.max(revision, lastPosition + 1);
        this.#last = { position, atMs: rpc.host.now() };
        return { position, revision };
      }
      from = revision;
    }
  }

  *#push(batch: Batch<Uint8Array, string>): Task<void> {
    const count = Math.min(this.#maxPushJobs, batch.calls().length);
    if (count === 0) return;
    const { doubts } = this.rpc.history;
    const guess = this.#takeGuess();
    const place = guess ?? (yield* this.#readPlace(batch.timeoutMs));
    const names = this.#namesAt(place, count);
    const calls = fitting(batch.calls(), count);
    if (calls.length === 0) return;
    const key = this.layout.key("jobs", names[0]!);
    const push = { txn: this.#pushRequest(calls, names, guess), key, revision: place.revision };
    const result = yield* batch.write(calls, (timeoutMs) => pushOnce(this.rpc, push, timeoutMs));
    // Calls that are not ended here stay for the next batch, which reads its position.
    if (result.error !== undefined) this.#adaptTo(result.error, calls.length);
    else if (isWrongGuess(result.value)) this.#quietReadsLeft = QUIET_READS;
    else {
      const { position } = place;
      const revision = result.value?.header?.revision;
      this.#last = { position, atMs: this.rpc.host.now() };
      if (revision !== undefined) this.#guess = { position: Math.max(position + 1, revision), revision, doubts };
      for (const [i, call] of calls.entries()) call.end({ value: names[i]! });
    }
  }

  #takeGuess(): Place | undefined {
    const { host, history } = this.rpc;
    const guess = this.#guess;
    this.#guess = undefined;
    if (this.#readsOnlyJobs || this.#quietReadsLeft > 0 || host.now() - this.#last.atMs >= RECENT_MS) return undefined;
    return guess?.doubts === history.doubts ? guess : undefined;
  }

  /** Changes the next request so that it may avoid this error. Throws the error if no change can help. */
  #adaptTo(error: ClientError, jobs: number): void {
    if (error.code === "PermissionDenied" && !this.#readsOnlyJobs) this.#readsOnlyJobs = true;
    // The member's limits are lower than the defaults, so retry with half as many jobs.
    else if (jobs > 1 && ["InvalidArgument", "RequestTooLarge"].includes(error.code)) this.#maxPushJobs = jobs >> 1;
    else throw error;
  }

  /** Builds a push. If a browser repeats it to etcd, it does nothing as long as any of the jobs is in the queue. */
  #pushRequest(calls: readonly Push[], names: readonly string[], guess: Place | undefined): TxnRequest {
    const { layout } = this;
    const areMissing = layout.areMissing(names[0]!, names.at(-1));
    const success = calls.flatMap(({ input }, i) => layout.putWaiting(names[i]!, input, 0));
    if (guess === undefined)
      return { compare: this.#readsOnlyJobs ? areMissing.slice(0, 1) : areMissing, success, failure: [] };
    // A repeated request fails on its own jobs. Counting them tells that case from a wrong guess.
    const failure = areMissing.map(({ key, rangeEnd }) => rangeOp({ key, rangeEnd, countOnly: true }));
    return { compare: layout.areMissing(sortable(guess.position), AFTER_DIGITS), success, failure };
  }
}

/** Only a push with a guess has a failure branch, which counts the push's own jobs. */
function isWrongGuess(response: TxnResponse | undefined): boolean {
  if (response === undefined || response.succeeded || response.responses.length === 0) return false;
  return response.responses.every((_, i) => rangeAt(response, i)!.count === 0);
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
