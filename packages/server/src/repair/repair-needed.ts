/** Decides whether an error leads to a repair or to an exit, and separates its finding from its advice. */
import { messageOf, REPLACE_MEMBER, StartError } from "@quorate/base";
import type { RepairRequest } from "@quorate/control";
import { isDamage } from "@quorate/member";
import { type DataDir, StorageError } from "@quorate/storage";

/** The error that stops a running or starting server so that its backend can be repaired. */
export class RepairNeeded extends StartError {
  readonly request: RepairRequest;

  constructor(request: RepairRequest, cause?: unknown) {
    super("BadData", request.reason, cause);
    this.request = request;
  }
}

export function repairRequestOf(error: unknown, dir: DataDir): RepairRequest | undefined {
  if (error instanceof RepairNeeded) return error.request;
  // A damaged WAL cannot be repaired, because it holds the member's votes, which no peer can restore.
  if (error instanceof StorageError && error.detail.path.startsWith(dir.wal)) return undefined;
  return isDamage(error) ? { cause: "damage", reason: messageOf(error) } : undefined;
}

/** Splits the reason for a repair before the clause that advises a replacement, which is also the default remedy. */
export function splitRemedy(reason: string): { readonly finding: string; readonly remedy: string } {
  const end = reason.lastIndexOf("; ", reason.indexOf(REPLACE_MEMBER));
  if (end < 0) return { finding: reason, remedy: REPLACE_MEMBER };
  return { finding: reason.slice(0, end), remedy: reason.slice(end + 2) };
}

/** Leaves out the advice to replace the member, because that applies only if the repair fails. */
export function logFieldsOf({ cause, reason }: RepairRequest): RepairRequest {
  return { cause, reason: splitRemedy(reason).finding };
}
