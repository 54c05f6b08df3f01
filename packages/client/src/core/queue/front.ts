/** Reads the front of a queue at one revision: the oldest free jobs, and the consumers that wait for them. */
import { type KeyValue, KVService, type TxnRequest, type TxnResponse } from "@quorate/proto";
import { rangeAt, rangeOp, rowsAt, together } from "../requests.ts";
import { IDEMPOTENT } from "../rpc.ts";
import { perform, type Task } from "../task.ts";
import type { JobQueue } from "./job-queue.ts";
import type { Folder } from "./layout.ts";
import { removeCount, removeUnchanged } from "./leftovers.ts";

export type FreeJob = { readonly name: string; readonly createRevision: number; readonly tries: KeyValue | undefined };

export type Front = {
  readonly free: readonly FreeJob[];
  /** The names under `waiters/`, oldest first. */
  readonly waitList: readonly string[];
  /** Each of these tasks removes a key that does not belong in the queue. They must run before a job is claimed. */
  readonly cleanups: readonly Task<void>[];
};

/** etcd counts all keys of a range, whatever the limit. So only one read in this many jobs covers all of them. */
const LOOKAHEAD = 256;

export class FrontReader {
  readonly #queue: JobQueue;
  /** The name before which to look first, while the queue is long. */
  #horizon: string | undefined;
  #lastClaimCount = 0;

  constructor(queue: JobQueue) {
    this.#queue = queue;
  }

  *read(wanted: number): Task<Front> {
    const { rpc, layout } = this.#queue;
    for (;;) {
      const horizon = this.#horizon;
      const response = yield* perform(rpc.call(KVService.txn, this.#request(wanted), IDEMPOTENT));
      const { kvs, more } = rangeAt(response, 0)!;
      const last = more ? layout.nameIn("jobs", kvs.at(-1)!) : undefined;
      const front = this.#frontIn(response, last);
      this.#horizon ??= last;
      if (front.free.length > 0 || front.cleanups.length > 0) return { ...front, free: front.free.slice(0, wanted) };
      if (more) continue;
      this.#horizon = undefined;
      if (horizon === undefined) return front;
    }
  }

  #request(wanted: number): TxnRequest {
    const { layout } = this.#queue;
    const horizon = this.#horizon;
    const limit = this.#lastClaimCount + (horizon === undefined ? LOOKAHEAD : wanted);
    const first = (folder: Folder) => {
      const { key, rangeEnd } = layout.range(folder);
      return { key, rangeEnd: horizon === undefined ? rangeEnd : layout.key(folder, horizon), limit };
    };
    return together(
      [{ ...first("jobs"), keysOnly: true }, first("tries"), layout.range("claims"), layout.range("waiters")].map(
        rangeOp,
      ),
    );
  }

  /** @param last the last job that was read, if there are more. */
  #frontIn(response: TxnResponse, last: string | undefined): Front {
    const queue = this.#queue;
    const byName = (folder: Folder, index: number): Map<string, KeyValue> =>
      new Map(rowsAt(response, index).map((row) => [queue.layout.nameIn(folder, row), row]));
    const [jobs, tries, claims, waiters] = [
      byName("jobs", 0),
      byName("tries", 1),
      byName("claims", 2),
      byName("waiters", 3),
    ];
    this.#lastClaimCount = claims.size;
    const unleased = [...claims.values(), ...waiters.values()].filter(({ lease }) => lease === 0n);
    const orphans = [...tries].filter(([name]) => !jobs.has(name) && (last === undefined || name < last));
    return {
      free: [...jobs]
        .filter(([name]) => !claims.has(name))
        .map(([name, { createRevision }]) => ({ name, createRevision, tries: tries.get(name) })),
      waitList: [...waiters].sort(([, a], [, b]) => a.createRevision - b.createRevision).map(([name]) => name),
      cleanups: [
        ...unleased.map((row) => removeUnchanged(queue, row)),
        ...orphans.map(([, row]) => removeCount(queue, row)),
      ],
    };
  }
}
