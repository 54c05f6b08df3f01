/** Polls the status of all members, as gathered by the member that served the page. It needs root, but no quorum. */
import { type ClusterReport, DashboardService } from "@quorate/proto";
import { useRef } from "preact/hooks";
import { type Loaded, usePoll } from "./hooks.ts";
import { useSession } from "./session.ts";

const INTERVAL_MS = 1_000;
/** Shorter than the client's default, so that the page soon says when its member is gone. */
const TIMEOUT_MS = 5_000;

/**
 * Polls the cluster report. If `historyAfterMs` is set, the members' load histories are requested with the first
 * report, and after any pause in polling that is longer than `historyAfterMs`.
 */
export function useReport({ historyAfterMs }: { readonly historyAfterMs?: number } = {}): Loaded<ClusterReport> {
  const { client } = useSession();
  const lastMs = useRef(0);
  const load = async (signal: AbortSignal): Promise<ClusterReport> => {
    const withHistory = historyAfterMs !== undefined && Date.now() - lastMs.current > historyAfterMs;
    const request = withHistory ? { history: {} } : {};
    const report = await client.call(DashboardService.report, request, { signal, timeoutMs: TIMEOUT_MS });
    lastMs.current = Date.now();
    return report;
  };
  return usePoll(load, INTERVAL_MS, [client]);
}
