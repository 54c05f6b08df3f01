/** Runs the validation of a request, and turns its error into a code or into the call's status. */
import { failureCode, type MachineErrorCode } from "@quorate/machine";
import { isDamage } from "@quorate/member";
import type { EtcdServer } from "../etcd-server.ts";
import type { Call } from "./call.ts";
import { failCall } from "./statuses.ts";

type Failing = Pick<Call<never, unknown>, "fail">;

/**
 * Runs a check and returns its error code, or undefined if it passes.
 * @throws any unexpected error, which must stop the member.
 */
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

/** Returns true if the check passes. Otherwise fails the call with the check's error, and returns false. */
export function passes(call: Failing, check: () => void): boolean {
  const fault = faultOf(check);
  if (fault !== undefined) failCall(call, fault);
  return fault === undefined;
}

/**
 * Fails a call whose read has thrown. If the backend is damaged, the member stops and the client gets `Stopped`, so
 * that it can try another member.
 * @throws any other unexpected error.
 */
export function failRead(server: EtcdServer, call: Failing, error: unknown): void {
  const code = failureCode(error);
  if (code === undefined) stopOnDamage(server, error);
  failCall(call, code ?? "Stopped");
}

/**
 * Stops the member if the error means that the backend is damaged.
 * @throws the error otherwise.
 */
export function stopOnDamage(server: EtcdServer, error: unknown): void {
  if (server.fail === undefined || !isDamage(error)) throw error;
  server.fail(error);
}
