/** Keeps a member's record of its repairs in `member/repair.json`. The file exists only after a repair has begun. */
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
import { replaceFile } from "@quorate/files";
import type { DataDir } from "@quorate/storage";
import { readRecordFile } from "./node-record-file.ts";

export class RepairJournal {
  readonly #path: string;
  #record: RepairRecord;
  #lastWrite: Promise<void> = Promise.resolve();

  constructor(dir: DataDir) {
    this.#path = join(dirname(dir.snap), "repair.json");
    const text = readRecordFile(this.#path);
    this.#record = text === undefined ? NO_REPAIRS : parseRepairRecord(text);
  }

  get record(): RepairRecord {
    return this.#record;
  }

  get status(): RepairStatus {
    return repairStatusOf(this.#record, Date.now());
  }

  /** Records and returns a pending repair, so that later starts repair the backend instead of using it. */
  async begin(request: RepairRequest): Promise<PendingRepair> {
    const record = withPending(this.#record, request, Date.now());
    await this.#save(record);
    return record.pending!;
  }

  finish({ cause }: RepairRequest): Promise<void> {
    return this.#save(withFinished(this.#record, cause, Date.now()));
  }

  async cancel(): Promise<void> {
    if (this.#record.pending !== undefined) await this.#save({ ...this.#record, pending: undefined });
  }

  /** Resolves once the writes so far have succeeded or failed. */
  settled(): Promise<void> {
    return this.#lastWrite.catch(() => {});
  }

  #save(record: RepairRecord): Promise<void> {
    this.#record = record;
    this.#lastWrite = this.settled().then(() => replaceFile(this.#path, `${JSON.stringify(record)}\n`, 0o600));
    return this.#lastWrite;
  }
}
