/** Lists the paths of the JSON gateway that the client and the dashboard need. Only these are bundled for browsers. */
import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  type Method,
  WatchService,
} from "@quorate/proto";

export type JsonMethod = Pick<Method<never, never>, "path" | "isClientStreaming" | "isServerStreaming">;

export const CLIENT_PATHS: ReadonlyMap<string, JsonMethod> = new Map<string, JsonMethod>([
  ["/v3/kv/range", KVService.range],
  ["/v3/kv/put", KVService.put],
  ["/v3/kv/deleterange", KVService.deleteRange],
  ["/v3/kv/txn", KVService.txn],
  ["/v3/kv/compaction", KVService.compact],
  ["/v3/watch", WatchService.watch],
  ["/v3/lease/grant", LeaseService.leaseGrant],
  ["/v3/lease/revoke", LeaseService.leaseRevoke],
  ["/v3/lease/keepalive", LeaseService.leaseKeepAlive],
  ["/v3/lease/timetolive", LeaseService.leaseTimeToLive],
  ["/v3/lease/leases", LeaseService.leaseLeases],
  ["/v3/cluster/member/add", ClusterService.memberAdd],
  ["/v3/cluster/member/remove", ClusterService.memberRemove],
  ["/v3/cluster/member/update", ClusterService.memberUpdate],
  ["/v3/cluster/member/list", ClusterService.memberList],
  ["/v3/cluster/member/promote", ClusterService.memberPromote],
  ["/v3/maintenance/alarm", MaintenanceService.alarm],
  ["/v3/maintenance/status", MaintenanceService.status],
  ["/v3/maintenance/defragment", MaintenanceService.defragment],
  ["/v3/maintenance/hash", MaintenanceService.hash],
  ["/v3/maintenance/hashkv", MaintenanceService.hashKV],
  ["/v3/maintenance/snapshot", MaintenanceService.snapshot],
  ["/v3/maintenance/transfer-leadership", MaintenanceService.moveLeader],
  ["/v3/maintenance/downgrade", MaintenanceService.downgrade],
  ["/v3/auth/enable", AuthService.authEnable],
  ["/v3/auth/disable", AuthService.authDisable],
  ["/v3/auth/status", AuthService.authStatus],
  ["/v3/auth/authenticate", AuthService.authenticate],
  ["/v3/auth/user/add", AuthService.userAdd],
  ["/v3/auth/user/get", AuthService.userGet],
  ["/v3/auth/user/list", AuthService.userList],
  ["/v3/auth/user/delete", AuthService.userDelete],
  ["/v3/auth/user/changepw", AuthService.userChangePassword],
  ["/v3/auth/user/grant", AuthService.userGrantRole],
  ["/v3/auth/user/revoke", AuthService.userRevokeRole],
  ["/v3/auth/role/add", AuthService.roleAdd],
  ["/v3/auth/role/get", AuthService.roleGet],
  ["/v3/auth/role/list", AuthService.roleList],
  ["/v3/auth/role/delete", AuthService.roleDelete],
  ["/v3/auth/role/grant", AuthService.roleGrantPermission],
  ["/v3/auth/role/revoke", AuthService.roleRevokePermission],
  // The following paths exist only in Quorate, not in etcd.
  ["/v3/dashboard/report", byPath("/quoratepb.Dashboard/Report")],
  ["/v3/dashboard/report-by-password", byPath("/quoratepb.Dashboard/ReportByPassword")],
  ["/v3/dashboard/trace-write", byPath("/quoratepb.Dashboard/TraceWrite")],
  ["/v3/dashboard/move-leader", byPath("/quoratepb.Dashboard/MoveLeader")],
  ["/v3/dashboard/defragment", byPath("/quoratepb.Dashboard/Defragment")],
  ["/v3/load/report", byPath("/quoratepb.Load/Report")],
  ["/v3/warnings/report", byPath("/quoratepb.Warnings/Report")],
]);

/** Describes a unary method without importing its service, which would add unused codecs to the client's bundle. */
function byPath(path: string): JsonMethod {
  return { path, isClientStreaming: false, isServerStreaming: false };
}
