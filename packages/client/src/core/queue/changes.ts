/** Fills a `Front` from one watch and from pages, and reports the changes that concern the rest of a consumer. */
import { EMPTY_BYTES, latin1FromBytes } from "@quorate/base";
import { type Event, EventType, type KeyValue, KVService } from "@quorate/proto";
import { ClientError } from "../errors.ts";
import { nextChange } from "../next-change.ts";
import { rangeAt, rangeOp, rowsAt, together } from "../requests.ts";
import { IDEMPOTENT, persist } from "../rpc.ts";
import { operationOf, pauseAfter, perform, race, type Task } from "../task.ts";
import { Front, JOB_FOLDERS, type Page, type Row, type Update } from "./front.ts";
import type { JobQueue } from "./job-queue.ts";
import { DUE, numberAtStart } from "./layout.ts";

export type Change =
  /** Anything may have changed: the watch has just begun, or was interrupted. This front replaces the last one. */
  | { readonly kind: "reset"; readonly front: Front }
  | { readonly kind: "advanced" }
  | { readonly kind: "unclaimed"; readonly name: string }
  /** A job was delayed until `due`. The creation of the clock is reported with an infinite time. */
  | { readonly kind: "timer"; readonly due: number }
  /** The watch or a read was refused, and will be tried again. */
  | { readonly kind: "error"; readonly error: ClientError };

/** etcd counts all further keys for each page, so a consumer that stays reads larger ones. */
const FIRST_PAGE_KEYS = 256;
const PAGE_KEYS = 1_024;
const FOLDERS = [...JOB_FOLDERS, "waiters"] as const;
const PREFIXES = FOLDERS.map((folder) => `${folder}/`);

export function* followChanges(queue: JobQueue, onChange: (change: Change) => void): Task<never> {
  const { host } = queue.rpc;
  for (let failures = 0; ; ) {
    try {
      const askedMs = host.now();
      const first = yield* persist(host, () => readPage(queue, ""));
      yield* new Follower(queue, new Front(first, askedMs), onChange).run(first.revision);
      failures = 0;
    } catch (error) {
      if (!(error instanceof ClientError) || error.code === "Closed") throw error;
      onChange({ kind: "error", error });
      yield* perform(pauseAfter(host, error, failures++));
    }
  }
}

class Follower {
  readonly #queue: JobQueue;
  readonly #front: Front;
  readonly #onChange: (change: Change) => void;
  /** The page that is being read, and the changes of its names that the watch has reported meanwhile. */
  #reading: { readonly from: string; readonly missed: Update[] } | undefined;

  constructor(queue: JobQueue, front: Front, onChange: (change: Change) => void) {
    this.#queue = queue;
    this.#front = front;
    this.#onChange = onChange;
  }

  /** Returns when the watch may have missed something. */
  *run(revision: number): Task<void> {
    const { rpc, layout } = this.#queue;
    const watch = nextChange(rpc, layout.range(), revision, (events) => {
      if (events.length > 0) this.#take(events);
      return false;
    });
    try {
      yield* perform(race<void>(watch, operationOf(this.#readAhead())));
    } finally {
      this.#front.close();
    }
  }

  *#readAhead(): Task<never> {
    const front = this.#front;
    this.#onChange({ kind: "reset", front });
    for (;;) {
      yield* front.until(() => front.needsPage);
      yield* persist(this.#queue.rpc.host, () => this.#readNext(front.bound!));
      this.#onChange({ kind: "advanced" });
    }
  }

  *#readNext(from: string): Task<void> {
    const missed: Update[] = [];
    this.#reading = { from, missed };
    const page = yield* readPage(this.#queue, from);
    this.#reading = undefined;
    // Many jobs may have returned meanwhile, and lowered the bound.
    if (this.#front.bound === from) this.#front.addPage(page, missed);
  }

  #take(events: readonly Event[]): void {
    const updates: Update[] = [];
    const changes: Change[] = [];
    for (const { type, kv } of events) {
      const path = latin1FromBytes(kv!.key, this.#queue.layout.prefix.length);
      const folder = FOLDERS[PREFIXES.findIndex((prefix) => path.startsWith(prefix))];
      const isPut = type === EventType.PUT;
      if (folder !== undefined) {
        const name = path.slice(folder.length + 1);
        const update = { folder, name, row: isPut ? rowOf(folder, kv!) : undefined, revision: kv!.modRevision };
        updates.push(update);
        if (this.#reading && folder !== "waiters" && name >= this.#reading.from) this.#reading.missed.push(update);
        if (folder === "claims" && !isPut) changes.push({ kind: "unclaimed", name });
      } else if (isPut && path.startsWith("timers/"))
        changes.push({ kind: "timer", due: numberAtStart(path.slice("timers/".length)) });
      else if (path === "clock" && kv!.version === 1) changes.push({ kind: "timer", due: Number.POSITIVE_INFINITY });
    }
    this.#front.advance(updates, events.at(-1)!.kv!.modRevision);
    for (const change of changes) this.#onChange(change);
    this.#onChange({ kind: "advanced" });
  }
}

/** The first page also has the wait list. */
function* readPage({ rpc, layout }: JobQueue, from: string): Task<Page> {
  const limit = from === "" ? FIRST_PAGE_KEYS : PAGE_KEYS;
  const reads = JOB_FOLDERS.map((folder) =>
    rangeOp({ ...layout.range(folder), key: layout.key(folder, from), limit, keysOnly: folder === "jobs" }),
  );
  if (from === "") reads.push(rangeOp(layout.range("waiters")));
  const response = yield* perform(rpc.call(KVService.txn, together(reads), IDEMPOTENT));
  const revision = response.header?.revision ?? 0;
  const ends = JOB_FOLDERS.flatMap((folder, i) =>
    rangeAt(response, i)!.more ? `${layout.nameIn(folder, rowsAt(response, i).at(-1)!)}\0` : [],
  );
  const rows = FOLDERS.flatMap((folder, i) => {
    const kvs = [...rowsAt(response, i)];
    if (folder === "waiters") kvs.sort((a, b) => a.createRevision - b.createRevision);
    return kvs.map((kv) => ({ folder, name: layout.nameIn(folder, kv), row: rowOf(folder, kv), revision }));
  });
  return { rows, end: ends.sort()[0], revision };
}

/** A decoded value is a view of its response, which it would keep in memory. */
function rowOf(folder: Update["folder"], { createRevision, modRevision, version, lease, value }: KeyValue): Row {
  const kept = folder === "tries" || folder === DUE ? new Uint8Array(value) : EMPTY_BYTES;
  return { createRevision, modRevision, version, hasLease: lease !== 0n, value: kept };
}
