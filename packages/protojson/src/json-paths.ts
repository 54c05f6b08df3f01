/** Maps all POST paths of etcd's JSON gateway to methods. A method's current path is listed before its old aliases. */
import { ElectionService, LeaseService, LockService } from "@quorate/proto";
import { CLIENT_PATHS, type JsonMethod } from "./client-paths.ts";

export const JSON_PATHS: ReadonlyMap<string, JsonMethod> = new Map<string, JsonMethod>([
  ...CLIENT_PATHS,
  ["/v3/kv/lease/revoke", LeaseService.leaseRevoke],
  ["/v3/kv/lease/timetolive", LeaseService.leaseTimeToLive],
  ["/v3/kv/lease/leases", LeaseService.leaseLeases],
  ["/v3/lock/lock", LockService.lock],
  ["/v3/lock/unlock", LockService.unlock],
  ["/v3/election/campaign", ElectionService.campaign],
  ["/v3/election/proclaim", ElectionService.proclaim],
  ["/v3/election/leader", ElectionService.leader],
  ["/v3/election/observe", ElectionService.observe],
  ["/v3/election/resign", ElectionService.resign],
]);
