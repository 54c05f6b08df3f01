/** Connects the peer endpoints to a member. The server and the simulator share this, so a new endpoint reaches both. */

import { type EtcdServer, type LeaseKeeper, promoteMember } from "@quorate/api";
import type { HostBackend } from "@quorate/base";
import { type ControlledMember, digestReportOf } from "@quorate/control";
import { leaseHandlersOf, type PeerEndpointSource } from "./peer-handlers.ts";

type Overrides = "hashKv" | "storageVersion" | "downgradeEnabled" | "progressReportOn";

/** The caller adds the endpoints that depend on the advertised version of etcd, or on the transport. */
export function peerServerOf<B extends HostBackend & EtcdServer["backend"], I>(
  member: ControlledMember<B, I>,
  keeper: LeaseKeeper,
): Omit<PeerEndpointSource, Overrides> {
  const { history } = member;
  return {
    clusterId: member.clusterId,
    serverVersion: member.version,
    clusterVersion: () => member.machine.parts.cluster.version,
    members: () => member.machine.parts.cluster.list(),
    memberStatus: () => member.status,
    spaceReport: () => member.noSpace.report,
    digestReport: () => digestReportOf(member),
    shortDisk: () => member.diskGuard.monitor.shortDir,
    serveRepair: (request) => member.repairMonitor.serve(request),
    ...(history && { serveHistory: (request, respond) => history.serve(request, respond) }),
    promote: (id, _token, done) =>
      promoteMember(member, id, (code) => done(code === undefined ? { kind: "promoted" } : { kind: "failed", code })),
    ...leaseHandlersOf(keeper),
  };
}
