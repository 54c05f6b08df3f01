/** Writes some of everything that a backend stores, and reads a member's state for comparison. */

import {
  AuthService,
  ClusterService,
  encodeUtf8,
  KVService,
  LeaseService,
  MaintenanceService,
  newAuthUserAddRequest,
  newAuthUserListRequest,
  newCompactionRequest,
  newDeleteRangeRequest,
  newHashKVRequest,
  newLeaseGrantRequest,
  newLeaseLeasesRequest,
  newMemberListRequest,
} from "@quorate/proto";
import type { LabClient } from "./lab-client.ts";
import { getPrefix, put } from "./requests.ts";

const KEYS = 15;

/** @param round a new number: the previous round's keys are overwritten or deleted, and older history is compacted. */
export async function writeSome(client: LabClient, round: number): Promise<void> {
  const { ID: lease } = await client.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL: 6_000 }));
  let revision = 0;
  for (let i = 0; i < KEYS; i++) {
    const { header } = await client.ok(
      KVService.put,
      put(`/k/${i + round * 5}`, `${round}`.repeat(i * 100), { lease }),
    );
    revision = header?.revision ?? 0;
  }
  await client.ok(KVService.deleteRange, newDeleteRangeRequest({ key: encodeUtf8(`/k/${round * 5}`) }));
  await client.ok(KVService.compact, newCompactionRequest({ revision: revision - 3, physical: true }));
  await client.ok(AuthService.userAdd, newAuthUserAddRequest({ name: `user${round}`, password: "p" }));
}

/** Equal for two members with the same data. */
export async function stateOf(client: LabClient): Promise<Readonly<Record<string, unknown>>> {
  const { kvs, header } = await client.ok(KVService.range, getPrefix("/"));
  const { hash } = await client.ok(MaintenanceService.hashKV, newHashKVRequest());
  const { leases } = await client.ok(LeaseService.leaseLeases, newLeaseLeasesRequest());
  const { users } = await client.ok(AuthService.userList, newAuthUserListRequest());
  const { members } = await client.ok(ClusterService.memberList, newMemberListRequest());
  return {
    kvs,
    revision: header?.revision,
    hash,
    leases: leases.map(({ ID }) => ID).sort(),
    users: [...users].sort(),
    members: members.map(({ ID, name, peerURLs }) => ({ ID, name, peerURLs })),
  };
}
