/** Admits serializable reads, which no quorum confirms. */
import { failCall } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";

/** Fails the call and returns true if the member's keys are outdated. Clients repeat such a read at another member. */
export function refusesLocalRead({ history }: EtcdServer, call: Parameters<typeof failCall>[0]): boolean {
  if (history?.isSuperseded !== true) return false;
  failCall(call, "NoLeader");
  return true;
}
