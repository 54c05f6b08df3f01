/** Runs the validation of a request, and turns its error into a code or into the call's status. */
import { failureCode, type MachineErrorCode } from "@quorate/machine";
import { isDamage } from "@quorate/member";
import type { EtcdServer } from "../etcd-server.ts";
import type { Call } from "./call.ts";
import { failCall } from "./statuses.ts";

type Failing = Pick<Call<never, unknown>, "fail">;

/** The error code of a check; undefined if it passes. @throws any unexpected error, which must stop the member. */
export function faultOf(check: () => void): MachineErrorCode | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    const code = failureCode(error);
    if (code === undefined) throw error;
    return code;
  }
}

/** Runs a check. Returns false if it failed the call. */
export function passes(call: Failing, check: () => void): boolean {
  const fault = faultOf(check);
  if (fault !== undefined) failCall(call, fault);
  return fault === undefined;
}

/** Ends a call whose read has thrown. After damage its client can ask another member. @throws as `stopOnDamage`. */
export function failRead(server: EtcdServer, call: Failing, error: unknown): void {
  const code = failureCode(error);
  if (code === undefined) stopOnDamage(server, error);
  failCall(call, code ?? "Stopped");
}

/** @throws the error, unless it is damage in the backend, for which the member stops. */
export function stopOnDamage(server: EtcdServer, error: unknown): void {
  if (server.fail === undefined || !isDamage(error)) throw error;
  server.fail(error);
}
