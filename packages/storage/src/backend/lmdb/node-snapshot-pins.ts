/**
 * Tracks the read transactions of open snapshots. An open transaction keeps LMDB from reusing free pages, which makes
 * the file grow. So the number of snapshots is limited, and the backend can expire them.
 */
import { type BackendSnapshot, RingQueue } from "@quorate/base";
import { StorageError } from "../../errors.ts";
import type { Transaction } from "./node-lmdb.ts";
import type { LmdbReader } from "./node-lmdb-reader.ts";

/** The limit of open snapshots. Each transfer to a follower and each download by an operator needs one. */
const MAX_SNAPSHOTS = 8;

type Pin = {
  readonly reader: LmdbReader;
  readonly transaction: Transaction;
  state: "open" | "expired" | "closed";
};

export class SnapshotPins {
  readonly #file: string;
  readonly #pins = new RingQueue<Pin>(MAX_SNAPSHOTS);
  /** The callers of `whenUnused`: at most one for each replaced file that a snapshot keeps open. */
  readonly #waiting: (() => void)[] = [];

  constructor(file: string) {
    this.#file = file;
  }

  /**
   * Pins the newest commit.
   * @param checkBackend runs before each read.
   * @throws StorageError `SnapshotExpired` at the limit
   */
  open(reader: LmdbReader, checkBackend: () => void): Omit<BackendSnapshot, "applied"> {
    for (const pin of this.#pins.drain()) if (pin.state === "open") this.#pins.push(pin);
    if (this.#pins.length === MAX_SNAPSHOTS) throw this.#expired(`${MAX_SNAPSHOTS} snapshots are open already`);
    const pin: Pin = { reader, transaction: reader.pin(), state: "open" };
    this.#pins.push(pin);
    const rows = reader.at(pin.transaction);
    const checked = (): typeof rows => {
      checkBackend();
      if (pin.state !== "open") throw this.#expired(`the snapshot is ${pin.state}`);
      return rows;
    };
    return {
      get: (bucket, key) => checked().get(bucket, key),
      range: (bucket, from, to, visit) => checked().range(bucket, from, to, visit),
      close: () => this.#unpin(pin, "closed"),
    };
  }

  expireOldest(): void {
    const oldest = this.#pins.shift();
    if (oldest !== undefined) this.#unpin(oldest, "expired");
  }

  closeAll(): void {
    for (const pin of this.#pins.drain()) this.#unpin(pin, "closed");
  }

  /** Settles when no snapshot uses this reader. */
  async whenUnused(reader: LmdbReader): Promise<void> {
    while (reader.pins > 0) await new Promise<void>((resolve) => void this.#waiting.push(resolve));
  }

  #unpin(pin: Pin, state: "expired" | "closed"): void {
    if (pin.state !== "open") return;
    pin.state = state;
    pin.reader.unpin(pin.transaction);
    for (const wake of this.#waiting.splice(0)) wake();
  }

  #expired(problem: string): StorageError {
    return new StorageError("SnapshotExpired", `${this.#file}: ${problem}`, { path: this.#file });
  }
}
