/**
 * Runs asynchronous procedures that have several steps. Promises are unsuitable, because the simulator must control the
 * order of all events. Nested callbacks would hide the order of the steps. So a procedure is written as a task: a
 * generator that yields operations. Each operation calls back when it has finished, and the task resumes synchronously
 * inside that callback. A task reads like an async function:
 *
 *     const reply = yield* wait<Reply>((done) => send(request, done));
 *
 * Cancelling a task runs its `finally` blocks, which must not yield. Each step allocates, so a member uses no tasks on
 * the path of a request.
 */
import type { Cancel } from "./ports.ts";

type Result<T, E> = { readonly value: T; readonly error?: undefined } | { readonly error: E };

/** Starts work. It calls `done` once, possibly synchronously. */
type Operation<T, E> = (done: (result: Result<T, E>) => void) => Cancel;

/** A procedure that returns a `T`. Its operations can fail with an `E`; by default they report failures as values. */
export type Task<T, E = never> = Generator<Operation<unknown, E>, T, Result<unknown, E>>;

/**
 * Calls `start` with a callback, and suspends the task until that callback is called. Returns the callback's argument.
 * The callback does nothing if the task has been cancelled.
 */
export function* wait<T = void>(start: (done: (value: T) => void) => void): Task<T> {
  const result = yield (done) => {
    start((value) => done({ value }));
    return ignore;
  };
  return (result as { readonly value: T }).value;
}

/**
 * Starts a task, and calls `done` with its return value. An exception in the task is a bug, which must stop the
 * process. So the exception propagates to the code that started or resumed the task, and the task never continues.
 */
export function runTask<T>(task: Task<T>, done: (value: T) => void): Cancel {
  const run = new TaskRun<T, never>(task, (result) => done((result as { readonly value: T }).value), rethrow);
  run.resume({ value: undefined });
  return () => run.cancel();
}

/**
 * Runs a `Task` generator, starting at the first `resume`. If the task throws, `toError` either converts the exception
 * into the task's error result or rethrows it.
 */
export class TaskRun<T, E> {
  readonly #task: Task<T, E>;
  readonly #done: (result: Result<T, E>) => void;
  readonly #toError: (cause: unknown) => E;
  /** Cancels the operation that the task is waiting for. */
  #cancelCurrent: Cancel = ignore;
  /**
   * The next result to pass to the task. `#advance` passes results in a loop instead of recursively, so a series of
   * synchronous operations cannot overflow the stack.
   */
  #input: Result<unknown, E> | undefined;
  /** True while the generator is executing. JavaScript cannot resume or close a generator during that time. */
  #isRunning = false;
  /** The task has delivered its result or was cancelled. It takes no further step. */
  #isOver = false;

  constructor(task: Task<T, E>, done: (result: Result<T, E>) => void, toError: (cause: unknown) => E) {
    this.#task = task;
    this.#done = done;
    this.#toError = toError;
  }

  readonly resume = (input: Result<unknown, E>): void => {
    this.#input = input;
    if (this.#isRunning || this.#isOver) return;
    this.#isRunning = true;
    const result = this.#advance();
    this.#isRunning = false;
    if (this.#isOver) this.#unwind();
    else if (result !== undefined) {
      this.#isOver = true;
      this.#done(result);
    }
  };

  cancel(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    if (!this.#isRunning) this.#unwind();
  }

  #advance(): Result<T, E> | undefined {
    try {
      for (let input = this.#input; input !== undefined && !this.#isOver; input = this.#input) {
        this.#input = undefined;
        this.#cancelCurrent = ignore;
        const step = this.#task.next(input);
        if (step.done === true) return { value: step.value };
        if (!this.#isOver) this.#cancelCurrent = step.value(this.resume);
      }
      return undefined;
    } catch (cause) {
      this.#unwind();
      return { error: this.#toError(cause) };
    }
  }

  #unwind(): void {
    this.#cancelCurrent();
    this.#cancelCurrent = ignore;
    this.#task.return(undefined as T);
  }
}

function ignore(): void {}

function rethrow(cause: unknown): never {
  throw cause;
}
