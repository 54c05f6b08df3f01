/** Runs the validation of a request, and turns its error into a code or into the call's status. */
import { failureCode, type MachineErrorCode } from "@quorate/machine";
import type { Call } from "./call.ts";
import { failCall } from "./statuses.ts";

type Failing = Pick<Call<never, unknown>, "fail">;

/** The error code of a check; undefined if it passes. @throws any unexpected error, which must stop the member. */
export function faultOf(check: () => void): MachineErrorCode | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    return codeOf(error);
  }
}

/** Runs a check. Returns false if it failed the call. */
export function passes(call: Failing, check: () => void): boolean {
  const fault = faultOf(check);
  if (fault !== undefined) failCall(call, fault);
  return fault === undefined;
}

/** Ends a call with an expected failure. @throws anything else, as `faultOf`. */
export function failExpected(call: Failing, error: unknown): void {
  failCall(call, codeOf(error));
}

function codeOf(error: unknown): MachineErrorCode {
  const code = failureCode(error);
  if (code === undefined) throw error;
  return code;
}
