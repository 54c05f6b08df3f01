/** Holding a lock, a leadership or a lease until the user ends the command. */
import { messageOf } from "@quorate/base";
import { EXIT, Failure } from "../failure.ts";

/** Resolves when the user interrupts the command. Rejects if the lock, leadership or lease is lost first. */
export function holdUntilInterrupted(what: string, loss: AbortSignal, interruption: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const check = (): void => {
      if (interruption.aborted) resolve();
      else if (loss.aborted) reject(lost(what, loss));
    };
    for (const signal of [loss, interruption]) signal.addEventListener("abort", check);
    check();
  });
}

export function lost(what: string, loss: AbortSignal): Failure {
  return new Failure(`the ${what} was lost: ${messageOf(loss.reason)}`, EXIT.lost);
}
