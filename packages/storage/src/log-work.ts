/**
 * Orders the work of the storage thread. The thread alternates between two activities. First it handles all pending
 * requests, with one sync for consecutive appends. Then it writes one piece of an unfinished snapshot file.
 *
 * This class only returns the work as steps, and the caller runs them one by one. The caller is either the real thread
 * or the simulator, which may simulate a power cut between two steps.
 */
import { freeBytes } from "@quorate/base";
import { decodeSnapshot } from "@quorate/proto";
import type { MemberStorage } from "./member-storage.ts";
import type { ReadReply, StorageRequest } from "./storage-protocol.ts";
import type { WalBatch } from "./wal/batch.ts";

/** One disk operation: `write`, then `sync`, then `done` to report it. */
export type DiskStep = {
  readonly kind: "append" | "other";
  readonly write: () => void;
  readonly sync: (() => void) | undefined;
  readonly done: () => void;
};

export type LogWorkReply =
  | ReadReply
  /** Every request up to `id` is done, except snapshots that are still being written. */
  | { readonly kind: "done"; readonly id: number }
  | { readonly kind: "snapshotSaved"; readonly id: number; readonly seconds: number };

type SnapshotSave = { readonly id: number; readonly step: () => boolean; readonly sinceMs: number };

const nothing = (): void => {};
const MS = 1_000;

export class LogWork {
  readonly #storage: MemberStorage;
  readonly #now: () => number;
  readonly #reply: (reply: LogWorkReply) => void;
  #steps: DiskStep[] = [];
  /** These snapshots are being written, one after the other. */
  readonly #snapshots: SnapshotSave[] = [];
  #isPieceDue = false;
  #isClosed = false;

  /** @param now milliseconds, for the times in replies. */
  constructor(storage: MemberStorage, now: () => number, reply: (reply: LogWorkReply) => void) {
    this.#storage = storage;
    this.#now = now;
    this.#reply = reply;
  }

  /** The log is closed: nothing more is done. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * The next step; undefined if there is nothing to do.
   * @param take returns all pending requests.
   */
  next(take: () => readonly StorageRequest[]): DiskStep | undefined {
    if (this.#steps.length > 0) return this.#steps.shift();
    if (this.#isClosed) return undefined;
    if (!this.#isPieceDue || this.#snapshots.length === 0) {
      const requests = take();
      if (requests.length > 0) {
        this.#isPieceDue = true;
        this.#plan(requests);
        return this.#steps.shift();
      }
    }
    this.#isPieceDue = false;
    if (this.#snapshots.length === 0) return undefined;
    return { kind: "other", write: nothing, sync: () => void this.#writePiece(), done: nothing };
  }

  /** Turns requests into steps, merging consecutive appends. Requests after a close are ignored. */
  #plan(requests: readonly StorageRequest[]): void {
    let appends: WalBatch[] = [];
    let last = 0;
    const planAppends = (): void => {
      if (appends.length > 0) this.#steps.push(this.#appendStep(appends));
      appends = [];
    };
    for (const request of requests) {
      last = request.id;
      if (request.kind === "append") appends.push(request.batch);
      else {
        planAppends();
        this.#steps.push(this.#otherStep(request));
        if (request.kind === "close") break;
      }
    }
    planAppends();
    this.#steps.push({
      kind: "other",
      write: nothing,
      sync: undefined,
      done: () => this.#reply({ kind: "done", id: last }),
    });
  }

  #appendStep(batches: readonly WalBatch[]): DiskStep {
    const storage = this.#storage;
    const write = (): void => {
      for (const batch of batches) {
        storage.append({ ...batch, mustSync: false });
        freeBytes(batch.bytes);
      }
    };
    const mustSync = batches.some((batch) => batch.mustSync);
    return { kind: "append", write, sync: mustSync ? () => storage.sync() : undefined, done: nothing };
  }

  #otherStep(request: Exclude<StorageRequest, { readonly kind: "append" }>): DiskStep {
    const step = { kind: "other", write: nothing, done: nothing } as const;
    switch (request.kind) {
      case "saveSnapshot":
        return { ...step, sync: undefined, write: () => this.#beginSnapshot(request) };
      case "read": {
        const { id, lo, hi } = request;
        return { ...step, sync: () => this.#reply({ kind: "read", id, batch: this.#storage.read(lo, hi) }) };
      }
      case "release":
        return { ...step, sync: () => this.#storage.release(request.index, request.keepsSpares) };
      case "close":
        return {
          ...step,
          write: () => {
            while (this.#writePiece());
          },
          sync: () => {
            this.#storage.close();
            this.#isClosed = true;
          },
        };
    }
  }

  #beginSnapshot({ id, snapshot, data }: Extract<StorageRequest, { readonly kind: "saveSnapshot" }>): void {
    const step = this.#storage.beginSnapshot({ ...decodeSnapshot(snapshot), data });
    this.#snapshots.push({ id, step, sinceMs: this.#now() });
  }

  /** Writes the next piece of the oldest unfinished snapshot. Returns false if no snapshot is being written. */
  #writePiece(): boolean {
    const first = this.#snapshots[0];
    if (first === undefined) return false;
    if (first.step()) return true;
    this.#snapshots.shift();
    this.#reply({ kind: "snapshotSaved", id: first.id, seconds: (this.#now() - first.sinceMs) / MS });
    return true;
  }
}
