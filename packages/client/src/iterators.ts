/**
 * Makes async generators stop at once on `return()`. An ordinary generator first waits for its next item, which may
 * never come.
 */
import { hasCode } from "@quorate/base";
import { checkSignal, onAbort } from "./scope.ts";

/**
 * @param interrupt must make a pending `next()` finish. It is called even if the generator has never started.
 */
export function interruptible<T>(generator: AsyncGenerator<T, void>, interrupt: () => void): AsyncGenerator<T, void> {
  const [finish, fail] = [generator.return.bind(generator), generator.throw.bind(generator)];
  generator.return = (value) => {
    interrupt();
    return finish(value);
  };
  generator.throw = (error) => {
    interrupt();
    return fail(error);
  };
  return generator;
}

/** Runs a generator with an abort signal, which fires when `given` fires or when the consumer calls `return()`. */
export function abortable<T>(
  given: AbortSignal | undefined,
  generate: (signal: AbortSignal) => AsyncGenerator<T, void>,
): AsyncGenerator<T, void> {
  const controller = new AbortController();
  let isInterrupted = false;
  async function* run(): AsyncGenerator<T, void> {
    const abort = (): void => controller.abort(given?.reason);
    if (checkSignal(given)?.aborted === true) abort();
    const forget = onAbort(given, abort);
    try {
      yield* generate(controller.signal);
    } catch (error) {
      if (!(isInterrupted && hasCode(error, "Aborted"))) throw error;
    } finally {
      forget?.();
    }
  }
  return interruptible(run(), () => {
    isInterrupted = true;
    controller.abort();
  });
}
