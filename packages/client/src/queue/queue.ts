/** The public API of a job queue that several processes share. */
import { type Bytes, bytesOf, checkFunction, checkOptions, checkTimeout, keyOf } from "../bytes.ts";
import { guardFailed } from "../core/errors.ts";
import { Consumers } from "../core/queue/consumers.ts";
import { cancelJob, countJobs, getJob, type JobCounts, resolveFailed } from "../core/queue/inspect.ts";
import { JobQueue } from "../core/queue/job-queue.ts";
import { INDEXES, JobPages, type JobState } from "../core/queue/listing.ts";
import { operationOf } from "../core/task.ts";
import type { JsonCodec } from "../json-codec.ts";
import { type LockOptions, ttlOf, withinTimeout } from "../lock.ts";
import { choose, comparesOf, type GuardOption } from "../op.ts";
import { CALL_OPTIONS, type CallOptions, promiseOf, type Scope, timeoutOf } from "../scope.ts";
import { Job, JobInfo, type JsonJob } from "./job.ts";
import { encodeJob, JOB_OPTIONS, type JobOptions, pushRequest, pushResult, storedId } from "./job-op.ts";
import { Worker, type WorkOptions } from "./worker.ts";

export type PushOptions = JobOptions & GuardOption & CallOptions;

/**
 * A `take` with a shorter timeout than this counts as polling. A polling call normally does not join the queue's wait
 * list, so polling an empty queue causes no writes.
 */
const BRIEF_MS = 2_000;

const consumersByClient = new WeakMap<Scope["shared"], Consumers>();

function consumersOf(scope: Scope): Consumers {
  const consumers =
    consumersByClient.get(scope.shared) ?? new Consumers((close) => scope.add(() => promiseOf(operationOf(close()))));
  consumersByClient.set(scope.shared, consumers);
  return consumers;
}

/** A queue with a schema, as `db.json(schema).queue(name)` returns it. */
export type JsonQueue<Input, Output = Input> = Queue<Input, JsonJob<Output>>;

/** Jobs are taken in the order in which they were pushed, each at least once. */
export class Queue<Value = Bytes, Taken extends Job = Job> {
  /** @internal */
  readonly codec: JsonCodec<Value, unknown> | undefined;
  readonly #scope: Scope;
  readonly #queue: JobQueue;

  /** @internal */
  constructor(scope: Scope, name: Bytes, codec: JsonCodec<Value, unknown> | undefined) {
    this.codec = codec;
    this.#scope = scope;
    this.#queue = new JobQueue(scope.rpc, scope.nameOf(keyOf(name, "name")));
  }

  /** @internal */
  get core(): JobQueue {
    return this.#queue;
  }

  /** Adds a job to the queue. Resolves to the job's ID once the job is stored. */
  async push(value: Value, options: PushOptions = {}): Promise<string> {
    checkOptions(options, JOB_OPTIONS, ["guard"], CALL_OPTIONS);
    const { text, checked } = encodeJob(this, value);
    if (this.codec === undefined) return this.#push(text, options);
    return this.codec.inTurn(this.#scope.rpc, checked, { ...options }, (left) => this.#push(text, left));
  }

  #push(text: Bytes, options: PushOptions): Promise<string> {
    const isPlain = options.id === undefined && options.delayMs === undefined && options.guard === undefined;
    return isPlain ? this.#pushInBatch(text, options) : this.#pushAlone(text, options);
  }

  async #pushAlone(text: Bytes, { id, delayMs, guard, signal, timeoutMs }: PushOptions): Promise<string> {
    const compare = comparesOf(guard === undefined ? [] : [guard].flat());
    const success = [pushRequest(this, text, { id, delayMs })];
    const { succeeded, responses } = await this.#scope.txn({ compare, success, failure: [] }, { signal, timeoutMs });
    if (!succeeded) throw guardFailed();
    return pushResult(responses[0]!).id;
  }

  /**
   * Starts a worker that calls `handler` for each job until the worker is closed. It survives outages. A job is done
   * when the handler returns. If the handler throws, the job is retried after a delay, or is marked as failed if that
   * was its last attempt.
   */
  work(handler: (job: Taken) => unknown, options: WorkOptions = {}): Worker {
    checkFunction(handler, "the handler");
    const { codec } = this;
    const handle =
      codec === undefined
        ? (handler as (job: Job) => unknown)
        : async (job: Job): Promise<unknown> => handler(withData<Taken>(job, { value: await codec.parse(job) }));
    return new Worker(this.#scope, { queue: this.#queue, consumers: consumersOf(this.#scope) }, handle, options);
  }

  /** Waits for a job and takes it. If this process dies, the job returns to the queue after `ttl` seconds. */
  async take(options: LockOptions = {}): Promise<Taken> {
    const scope = this.#scope;
    const take = consumersOf(scope).take(this.#queue, ttlOf(options), (options.timeoutMs ?? BRIEF_MS) < BRIEF_MS);
    const job = new Job(scope, await withinTimeout(scope, take, options, "no job was taken"));
    if (this.codec === undefined) return job as Taken;
    // The caller gets an invalid job too, because only the caller can mark it as failed.
    const data = await this.codec.parse(job).then(
      (value): PropertyDescriptor => ({ value }),
      (error: unknown): PropertyDescriptor => ({ get: () => rethrow(error) }),
    );
    return withData(job, data);
  }

  /** Resolves to the number of jobs in each state. */
  async counts(options: CallOptions = {}): Promise<JobCounts> {
    return this.#scope.finish(countJobs(this.#queue, timeoutOf(options)), options);
  }

  /** Resolves to a job with its state, or to undefined if it is done, was removed, or never existed. */
  async get(id: string, options: CallOptions = {}): Promise<JobInfo | undefined> {
    const task = getJob(this.#queue, storedId(id), timeoutOf(options));
    const job = await this.#scope.finish(task, options);
    return job && new JobInfo(this.#scope, job);
  }

  /**
   * Yields the jobs in one state, all at one revision. Delayed jobs are sorted by due time, and others in push order.
   */
  async *list(state: JobState, options: CallOptions = {}): AsyncGenerator<JobInfo, void> {
    choose(INDEXES, state, "state");
    const pages = new JobPages(this.#queue, state, timeoutOf(options));
    while (!pages.isDone)
      for (const job of await promiseOf(operationOf(pages.next()), options.signal)) yield new JobInfo(this.#scope, job);
  }

  /** Returns a failed job to the queue, and resets its attempts. Resolves to false if no failed job has this ID. */
  retry(id: string, options: CallOptions = {}): Promise<boolean> {
    return this.#resolveFailed(id, "retry", options);
  }

  /** Deletes a failed job. Resolves to false if no failed job has this ID. */
  remove(id: string, options: CallOptions = {}): Promise<boolean> {
    return this.#resolveFailed(id, "remove", options);
  }

  /** Deletes a waiting or delayed job. Resolves to false if the job is in another state or does not exist. */
  async cancel(id: string, options: CallOptions = {}): Promise<boolean> {
    const task = cancelJob(this.#queue, storedId(id), timeoutOf(options));
    return this.#scope.finish(task, options, true);
  }

  #pushInBatch(value: Bytes, { timeoutMs, signal }: CallOptions): Promise<string> {
    const [{ shared, rpc }, queue] = [this.#scope, this.#queue];
    const input = bytesOf(value, "value");
    const call = { input, timeoutMs: checkTimeout(timeoutMs) ?? rpc.timeoutMs, enter: shared.tracing?.context };
    const push = shared.pushes.submit(queue.layout.prefix, call, () => queue.pushStep());
    return promiseOf(push, signal, true);
  }

  async #resolveFailed(id: string, action: "retry" | "remove", options: CallOptions): Promise<boolean> {
    const task = resolveFailed(this.#queue, storedId(id), action, timeoutOf(options));
    return this.#scope.finish(task, options, true);
  }
}

function withData<Taken extends Job>(job: Job, data: PropertyDescriptor): Taken {
  return Object.defineProperty(job, "data", data) as Taken;
}

function rethrow(error: unknown): never {
  throw error;
}
