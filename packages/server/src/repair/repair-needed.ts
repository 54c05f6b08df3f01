/** Decides whether an error leads to a repair of the member or to its exit. */
import { messageOf, StartError } from "@quorate/base";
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
