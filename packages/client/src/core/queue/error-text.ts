/** Turns what a handler has thrown into the text that is stored with its job. */
import { ClientError } from "../errors.ts";

const MAX_ERROR_LENGTH = 2_000;
const MAX_CAUSES = 8;

/** Never throws, even though a handler can throw a value that cannot be converted to a string. */
export function errorTextOf(cause: unknown): string {
  try {
    return withCauses(cause).map(lineOf).join("\ncaused by ").slice(0, MAX_ERROR_LENGTH);
  } catch {
    return "the handler threw a value that cannot be printed";
  }
}

/** Lists an error and its nested causes. A `fetch` error or an `AggregateError` says little without its causes. */
function withCauses(thrown: unknown): unknown[] {
  const all = new Set([thrown]);
  for (const error of all) {
    if (!(error instanceof Error) || error instanceof ClientError) continue;
    for (const cause of [error.cause, ...(error instanceof AggregateError ? error.errors : [])])
      if (cause !== undefined && all.size <= MAX_CAUSES) all.add(cause);
  }
  return [...all];
}

function lineOf(error: unknown): string {
  const text = String(error);
  try {
    return text === "[object Object]" ? JSON.stringify(error) : text;
  } catch {
    return text;
  }
}
