/** The flags that several commands of `quorate deploy` share. */
import { usageError } from "../ctl/failure.ts";
import { type Flag, option, whole } from "../ctl/values.ts";

export const dir: Flag<string | undefined> = option("DIR", "the cluster's folder; default ~/quorate-cluster", notEmpty);

export const days: Flag<number | undefined> = option(
  "N",
  "new certificates are valid for at least this long; default 365, or the last value for that certificate",
  (given, name) => {
    if (whole(given, name) === 0) throw usageError(`${name} must be at least 1`);
    return Number(given);
  },
);

/**
 * Rejects an empty value, which usually comes from an unset shell variable. An empty path would select the working
 * directory, and an empty prefix would select all keys.
 */
export function notEmpty(given: string, name: string): string {
  if (given === "") throw usageError(`${name} is empty`);
  return given;
}
