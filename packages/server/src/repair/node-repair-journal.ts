/** Keeps a member's record of its repairs in `member/repair.json`. The file exists only after a repair has begun. */
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  NO_REPAIRS,
  type PendingRepair,
  parseRepairRecord,
  type RepairRecord,
  type RepairRequest,
  type RepairStatus,
  repairStatusOf,
  withFinished,
  withPending,
} from "@quorate/control";
import { createNodeDisk, type DataDir } from "@quorate/storage";

export class RepairJournal {
  readonly #path: string;
  #record: RepairRecord;

  constructor(dir: DataDir) {
    this.#path = join(dirname(dir.snap), "repair.json");
    try {
      this.#record = parseRepairRecord(readFileSync(this.#path, "utf8"));
    } catch {
      this.#record = NO_REPAIRS;
    }
  }

  get record(): RepairRecord {
    return this.#record;
  }

  get status(): RepairStatus {
    return repairStatusOf(this.#record, Date.now());
  }

  /** From now on a start repairs the backend instead of using it. Returns the repair that is pending. */
  begin(request: RepairRequest): PendingRepair {
    this.#save(withPending(this.#record, request, Date.now()));
    return this.#record.pending!;
  }

  finish({ cause }: RepairRequest): void {
    this.#save(withFinished(this.#record, cause, Date.now()));
  }

  cancel(): void {
    if (this.#record.pending !== undefined) this.#save({ ...this.#record, pending: undefined });
  }

  #save(record: RepairRecord): void {
    this.#record = record;
    writeFileSync(`${this.#path}.tmp`, `${JSON.stringify(record)}\n`, { mode: 0o600, flush: true });
    renameSync(`${this.#path}.tmp`, this.#path);
    createNodeDisk().syncDir(dirname(this.#path));
  }
}
