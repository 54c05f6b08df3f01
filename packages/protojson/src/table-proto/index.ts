/**
 * Replaces `@quorate/proto` in the bundle of `quorate/client/fetch`. It exports the same names, but the client's
 * services use the small table-driven codec. The bundle therefore includes only the generated functions that the client
 * calls directly.
 */
import type * as generated from "@quorate/proto";
import { tableService } from "./table-codec.ts";

export * from "@quorate/proto";

export const AuthService: typeof generated.AuthService = tableService("Auth");
export const ClusterService: typeof generated.ClusterService = tableService("Cluster");
export const KVService: typeof generated.KVService = tableService("KV", { RangeStream: "responses" });
export const LeaseService: typeof generated.LeaseService = tableService("Lease", { LeaseKeepAlive: "both" });
export const WatchService: typeof generated.WatchService = tableService("Watch", { Watch: "both" });
export const MaintenanceService: typeof generated.MaintenanceService = tableService("Maintenance", {
  Snapshot: "responses",
});
