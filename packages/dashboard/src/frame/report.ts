/** The report on all members, which the member that served the page gathers. It needs root, but no quorum. */
import { type ClusterReport, DashboardService } from "@quorate/proto";
import { type Loaded, usePoll } from "./hooks.ts";
import { useSession } from "./session.ts";

const INTERVAL_MS = 1_000;
/** Shorter than the client's default, so that the page soon says when its member is gone. */
const TIMEOUT_MS = 5_000;

export function useReport(): Loaded<ClusterReport> {
  const { client } = useSession();
  return usePoll((signal) => client.call(DashboardService.report, {}, { signal, timeoutMs: TIMEOUT_MS }), INTERVAL_MS, [
    client,
  ]);
}
