/** Observers that record the timings of the member, storage and the transport in the metrics. */

import type { ImageExport } from "@quorate/api";
import type { LeaderPolicy } from "@quorate/control";
import { formatGoDuration } from "@quorate/flags";
import type { MemberFigures } from "@quorate/member";
import type { PeerObserver, SnapshotStore } from "@quorate/rafthttp";
import type { BackendObserver, LogObserver } from "@quorate/storage";
import type { Histogram, SlowLog, StructuredLogger } from "@quorate/telemetry";
import type { OperationTimes } from "./labelled.ts";
import { type Metrics, Operation, operationOf } from "./metrics.ts";

const MS = 1_000;

/**
 * Returns the meter that tracks disk latency, or undefined during start-up. A leader uses the meter to decide whether
 * it is too slow and should step down.
 */
type Meter = () => LeaderPolicy["meter"] | undefined;

export function logObserver({ disk }: Metrics, slow: SlowLog, meter: Meter): LogObserver {
  return {
    written: (seconds) => disk.walWriteSeconds.observe(seconds),
    synced: (seconds) => {
      disk.walFsyncSeconds.observe(seconds);
      slow.synced(seconds * MS, performance.now());
      meter()?.synced(seconds * MS);
    },
    snapshotSaved: (seconds) => disk.snapSaveSeconds.observe(seconds),
  };
}

export function backendObserver({ disk }: Metrics, meter: Meter): BackendObserver {
  return {
    committed: (seconds) => {
      disk.backendCommitSeconds.observe(seconds);
      meter()?.committed(seconds * MS);
    },
  };
}

/** Wraps `store` to time the fsync of a received snapshot. */
export function timedStore(metrics: Metrics, store: SnapshotStore): SnapshotStore {
  return {
    openSink: async (index) => {
      const sink = await store.openSink(index);
      return {
        write: (chunk) => sink.write(chunk),
        commit: () => timed(metrics.disk.snapDbFsyncSeconds, () => sink.commit()),
        abort: () => sink.abort(),
      };
    },
    forFormat: (format) => {
      const other = store.forFormat?.(format);
      return other && timedStore(metrics, other);
    },
  };
}

/** Records the duration of `work` if it succeeds. */
export async function timed<T>(histogram: Histogram, work: () => Promise<T>): Promise<T> {
  const startedMs = performance.now();
  const result = await work();
  histogram.observe((performance.now() - startedMs) / MS);
  return result;
}

/** Wraps `image` to time how long it is being read. */
export function timedExport({ disk }: Metrics, image: ImageExport): ImageExport {
  const startedMs = performance.now();
  let isOpen = true;
  const end = (): void => {
    if (isOpen) disk.backendSnapshotSeconds.observe((performance.now() - startedMs) / MS);
    isOpen = false;
  };
  return {
    byteLength: image.byteLength,
    read: (next, failed) =>
      image.read((chunk) => {
        if (chunk === undefined) end();
        next(chunk);
      }, failed),
    close: () => {
      end();
      image.close();
    },
  };
}

export function peerObserver({ network, disk }: Metrics): PeerObserver {
  return {
    roundTrip: (peer, seconds) => network.peer(peer).roundTripSeconds.observe(seconds),
    snapshotStarted: (peer, direction) => {
      const counters = network.peer(peer);
      if (direction === "send") counters.snapshotSendsInflight++;
      else counters.snapshotReceivesInflight++;
    },
    snapshotEnded: (peer, direction, hasSucceeded, seconds) => {
      const counters = network.peer(peer);
      if (direction === "send") {
        counters.snapshotSendsInflight--;
        if (hasSucceeded) counters.snapshotSendSuccesses++;
        else counters.snapshotSendFailures++;
        if (hasSucceeded) counters.snapshotSendSeconds.observe(seconds);
        disk.backendSnapshotSeconds.observe(seconds);
      } else {
        counters.snapshotReceivesInflight--;
        if (hasSucceeded) counters.snapshotReceiveSuccesses++;
        else counters.snapshotReceiveFailures++;
        if (hasSucceeded) counters.snapshotReceiveSeconds.observe(seconds);
        if (hasSucceeded) disk.snapDbSaveSeconds.observe(seconds);
      }
    },
  };
}

export function memberObserver(metrics: Metrics, slow: SlowLog, logger: StructuredLogger): MemberFigures {
  const times = new ApplyTimes(metrics.server.applySeconds);
  let startedMs = 0;
  return {
    applying: () => {
      startedMs = performance.now();
    },
    // etcd does not count compacting an already compacted revision as a failure.
    requestApplied: (kind, failure) => times.count(operationOf(kind), failure === undefined || failure === "Compacted"),
    applied: (entries) => {
      const nowMs = performance.now();
      times.endBatch(entries, (nowMs - startedMs) / MS);
      if (slow.applied(entries, nowMs - startedMs, nowMs)) metrics.server.slowApplyTotal++;
    },
    compacted: (milliseconds) => {
      logger.info("finished scheduled compaction", { took: formatGoDuration(milliseconds) });
      metrics.mvcc.compactionTotalMs.observe(milliseconds);
      metrics.mvcc.lastCompactionSeconds = Math.floor(Date.now() / MS);
    },
  };
}

const SERIES = 2 * Object.keys(Operation).length;

/** Apply durations by operation. Only a whole run of entries is timed, and its entries share that time equally. */
class ApplyTimes {
  readonly #times: OperationTimes;
  /** The batch's entry counts. An operation's failures are at index `2 * operation`, and its successes follow them. */
  readonly #counts = new Uint32Array(SERIES);
  #total = 0;
  #seconds = 0;

  constructor(times: OperationTimes) {
    this.#times = times;
  }

  count(operation: Operation, hasSucceeded: boolean): void {
    this.#counts[2 * operation + Number(hasSucceeded)]!++;
    this.#total++;
  }

  /**
   * Divides a batch's time among its entries.
   * @param entries how many entries were finished. If it is 0, because a long entry is still being applied, the time is
   * added to the next batch.
   */
  endBatch(entries: number, seconds: number): void {
    this.#seconds += seconds;
    if (entries === 0) return;
    const each = this.#seconds / entries;
    this.#seconds = 0;
    for (let series = 0; this.#total > 0; series++) {
      const count = this.#counts[series]!;
      if (count === 0) continue;
      this.#times.observe(series >> 1, series % 2 === 1, each, count);
      this.#counts[series] = 0;
      this.#total -= count;
    }
  }
}
