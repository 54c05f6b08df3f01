/**
 * Keeps a consumer's local copy of a queue (`Front`) up to date, using one watch and paged reads. It also notifies the
 * consumer of the changes that it must react to.
 */
import { EMPTY_BYTES, latin1FromBytes } from "@quorate/base";
import { type Event, EventType, type KeyValue, KVService } from "@quorate/proto";
import { ClientError } from "../errors.ts";
import { rangeAt, rangeOp, rowsAt, together } from "../requests.ts";
import { IDEMPOTENT } from "../rpc.ts";
import { operationOf, pauseAfter, perform, race, type Task } from "../task.ts";
import { nextChange } from "../watch/next-change.ts";
import { Front, JOB_FOLDERS, type Page, type Row, type Update } from "./front.ts";
import type { JobQueue } from "./job-queue.ts";
import { DUE, isOwn, type Layout, numberAtStart } from "./layout.ts";

export type Listener = {
  readonly separatesSuspects: boolean;
  /** Receives a new copy of the queue whenever the watch starts or restarts. Anything may have changed meanwhile. */
  readonly onReset: (front: Front) => void;
  /** Called after the copy has changed. `unclaimed` names the jobs whose claims were deleted. */
  readonly onAdvance: (unclaimed: readonly string[]) => void;
  /**
   * Called with the due time whenever a job is delayed. It is also called when the queue's key `clock` is created, and
   * `due` is then Infinity.
   */
  readonly onTimer: (due: number) => void;
  /** The watch or a read has failed, and both will start again. */
  readonly onError: (error: ClientError) => void;
};

/** Later pages are larger than the first, because etcd counts all remaining keys of the range for each page. */
const FIRST_PAGE_KEYS = 256;
const PAGE_KEYS = 1_024;
const FOLDERS = [...JOB_FOLDERS, "waiters"] as const;
const PREFIXES = FOLDERS.map((folder) => `${folder}/`);

export function* followChanges(queue: JobQueue, listener: Listener): Task<never> {
  const { host } = queue.rpc;
  for (let failures = 0; ;) {
    try {
      yield* followOneFront(queue, listener);
      failures = 0;
    } catch (error) {
      if (!(error instanceof ClientError) || error.code === "Closed") throw error;
      listener.onError(error);
      yield* perform(pauseAfter(host, error, failures++));
    }
  }
}

/** Builds a new copy of the queue and keeps it up to date. Returns when the watch may have missed a change. */
function* followOneFront(queue: JobQueue, listener: Listener): Task<void> {
  const { rpc, layout } = queue;
  const sentMs = rpc.host.now();
  const first = yield* readPage(queue, "");
  const front = new Front(first, sentMs, listener.separatesSuspects);
  /**
   * Set while a page of jobs is being read. `from` is the job name at which the page starts. `missed` collects the
   * watch's updates of that job and later jobs, which must be applied after the page.
   */
  let reading: { readonly from: string; readonly missed: Update[] } | undefined;
  const watch = nextChange(rpc, layout.range(), first.revision, (events) => {
    if (events.length === 0) return false;
    const updates = updatesOf(layout, events, listener.onTimer);
    for (const one of updates)
      if (reading && one.folder !== "waiters" && one.name >= reading.from) reading.missed.push(one);
    front.advance(updates, events.at(-1)!.kv!.modRevision);
    listener.onAdvance(updates.filter(({ folder, row }) => folder === "claims" && !row).map(({ name }) => name));
    return false;
  });
  function* readAhead(): Task<never> {
    listener.onReset(front);
    for (;;) {
      yield* front.until(() => front.needsPage);
      reading = { from: front.bound!, missed: [] };
      const page = yield* readPage(queue, reading.from);
      // The local copy drops its newest jobs when it grows too large. If that happened during the read, discard the
      // page, because adding it would leave a gap.
      if (front.bound === reading.from) front.addPage(page, reading.missed);
      reading = undefined;
      listener.onAdvance([]);
    }
  }
  try {
    yield* perform(race<void>(watch, operationOf(readAhead())));
  } finally {
    front.close();
  }
}

function updatesOf(layout: Layout, events: readonly Event[], onTimer: Listener["onTimer"]): Update[] {
  const updates: Update[] = [];
  for (const { type, kv } of events) {
    const path = latin1FromBytes(kv!.key, layout.prefix.length);
    const folder = FOLDERS[PREFIXES.findIndex((prefix) => path.startsWith(prefix))];
    const isPut = type === EventType.PUT;
    if (folder !== undefined) {
      const name = path.slice(folder.length + 1);
      if (!isOwn(folder, name)) continue;
      updates.push({ folder, name, row: isPut ? rowOf(folder, kv!) : undefined, revision: kv!.modRevision });
    } else if (isPut && path.startsWith("timers/")) onTimer(numberAtStart(path.slice("timers/".length)));
    else if (path === "clock" && kv!.version === 1) onTimer(Number.POSITIVE_INFINITY);
  }
  return updates;
}

/** Reads the keys of a page of jobs, starting at the name `from`. The first page also includes the wait list. */
function* readPage({ rpc, layout }: JobQueue, from: string): Task<Page> {
  const limit = from === "" ? FIRST_PAGE_KEYS : PAGE_KEYS;
  const reads = JOB_FOLDERS.map((folder) =>
    rangeOp({ ...layout.range(folder), key: layout.key(folder, from || "0"), limit, keysOnly: folder === "jobs" }),
  );
  if (from === "") reads.push(rangeOp(layout.range("waiters")));
  const response = yield* perform(rpc.call(KVService.txn, together(reads), IDEMPOTENT));
  const revision = response.header?.revision ?? 0;
  const ends = JOB_FOLDERS.flatMap((folder, i) =>
    rangeAt(response, i)!.more ? `${layout.nameIn(folder, rowsAt(response, i).at(-1)!)}\0` : [],
  );
  const rows = FOLDERS.flatMap((folder, i) => {
    const kvs = layout.own(folder, rowsAt(response, i));
    if (folder === "waiters") kvs.sort((a, b) => a.createRevision - b.createRevision);
    return kvs.map((kv) => ({ folder, name: layout.nameIn(folder, kv), row: rowOf(folder, kv), revision }));
  });
  return { rows, end: ends.sort()[0], revision };
}

/** Copies the value if it is needed. A decoded value would keep the whole buffer of its response in memory. */
function rowOf(folder: Update["folder"], { createRevision, modRevision, version, lease, value }: KeyValue): Row {
  const kept = folder === "tries" || folder === DUE ? new Uint8Array(value) : EMPTY_BYTES;
  return { createRevision, modRevision, version, hasLease: lease !== 0n, value: kept };
}
