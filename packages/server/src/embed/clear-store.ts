/** Empties the store. Leases and keys are deleted through raft, so that all members and watchers see it. */

import type { EtcdServer } from "@quorate/api";
import { CodedError } from "@quorate/base";
import { NOBODY } from "@quorate/host";
import type { FailureCode } from "@quorate/member";
import { type InternalRaftRequestBody, newDeleteRangeRequest, newLeaseRevokeRequest } from "@quorate/proto";

/** As both key and range end, this selects all keys. */
const ALL = new Uint8Array(1);

type Store = Pick<EtcdServer, "machine" | "propose">;

export async function clearStore(store: Store): Promise<void> {
  const leases = store.machine.parts.lessor.list();
  const revocations = leases.map((ID) => change(store, { kind: "leaseRevoke", value: newLeaseRevokeRequest({ ID }) }));
  const range = newDeleteRangeRequest({ key: ALL, rangeEnd: ALL });
  await Promise.all([...revocations, change(store, { kind: "deleteRange", value: range })]);
}

function change(store: Store, body: InternalRaftRequestBody): Promise<void> {
  return new Promise((resolve, reject) => {
    store.propose(NOBODY, body, (settled) => {
      // The lease may have expired in the meantime.
      if (settled.kind !== "failed" || settled.code === "LeaseNotFound") resolve();
      else
        reject(new CodedError<{ readonly code: FailureCode }>(`the store cannot be cleared: ${settled.code}`, settled));
    });
  });
}
