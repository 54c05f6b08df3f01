/** Asynchronous work that ends with a callback. `task.ts` combines such operations. */
import type { Cancel } from "@quorate/base";
import type { ClientError } from "./errors.ts";

export type Result<T> = { readonly value: T; readonly error?: undefined } | { readonly error: ClientError };

/**
 * A function that starts asynchronous work, and returns a function that cancels it. `done` is called once, possibly
 * synchronously, and never after the cancellation.
 */
export type Operation<T> = (done: (result: Result<T>) => void) => Cancel;
