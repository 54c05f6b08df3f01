/** Records how long a member takes to apply entries and to compact. */

import { formatGoDuration } from "@quorate/flags";
import type { MemberFigures } from "@quorate/member";
import { type Metrics, operationOf, type SlowLines, type StructuredLogger } from "@quorate/telemetry";
import { ApplyTimes } from "./apply-times.ts";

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
