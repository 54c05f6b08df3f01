/** Records how long a member takes to apply entries and to compact. */

import { formatGoDuration } from "@quorate/flags";
import type { MemberFigures } from "@quorate/member";
import {
  type Metrics,
  Operation,
  type OperationTimes,
  operationOf,
  type SlowLines,
  type StructuredLogger,
} from "@quorate/telemetry";

const MS = 1_000;

export function memberFigures(metrics: Metrics, slow: SlowLines, logger: StructuredLogger): MemberFigures {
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
      times.endRun(entries, (nowMs - startedMs) / MS);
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
  /** Entries of this run, at 2 * operation, + 1 for those that succeeded. */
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

  /** @param entries how many the run finished. 0 means a slice of a long entry, whose time accumulates. */
  endRun(entries: number, seconds: number): void {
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
