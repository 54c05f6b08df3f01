/** Tells the errors after which a member is repaired from those after which it exits. */
import { messageOf, StartError } from "@quorate/base";
import type { RepairRequest } from "@quorate/control";
import { isDamage } from "@quorate/member";
import { type DataDir, StorageError } from "@quorate/storage";

/** Ends a server, or its start. */
export class RepairNeeded extends StartError {
  readonly request: RepairRequest;

  constructor(request: RepairRequest, cause?: unknown) {
    super("BadData", request.reason, cause);
    this.request = request;
  }
}

export function repairRequestOf(error: unknown, dir: DataDir): RepairRequest | undefined {
  if (error instanceof RepairNeeded) return error.request;
  // No peer can give a member its votes back.
  if (error instanceof StorageError && error.detail.path.startsWith(dir.wal)) return undefined;
  return isDamage(error) ? { cause: "damage", reason: messageOf(error) } : undefined;
}
