/** Lists the JSON gateway's paths that etcd lacks. The dashboard needs them, but the client's bundle omits them. */
import type { Method } from "@quorate/proto";

export type JsonMethod = Pick<Method<never, never>, "path" | "isClientStreaming" | "isServerStreaming">;

export const OWN_PATHS: readonly (readonly [string, JsonMethod])[] = [
  ["/v3/dashboard/report", byPath("/quoratepb.Dashboard/Report")],
  ["/v3/dashboard/report-by-password", byPath("/quoratepb.Dashboard/ReportByPassword")],
  ["/v3/dashboard/trace-write", byPath("/quoratepb.Dashboard/TraceWrite")],
  ["/v3/dashboard/move-leader", byPath("/quoratepb.Dashboard/MoveLeader")],
  ["/v3/dashboard/defragment", byPath("/quoratepb.Dashboard/Defragment")],
  ["/v3/load/report", byPath("/quoratepb.Load/Report")],
  ["/v3/warnings/report", byPath("/quoratepb.Warnings/Report")],
];

/** Describes a unary method without importing its service, which would add unused codecs to the client's bundle. */
function byPath(path: string): JsonMethod {
  return { path, isClientStreaming: false, isServerStreaming: false };
}
