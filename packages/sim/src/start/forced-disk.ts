/** Carries out the writes of --force-new-cluster on a copy of a member's disk, as a server does. */
import { unreachable } from "@quorate/base";
import { type ForcedMember, type ForcedWrite, forceNewCluster } from "@quorate/control";
import { encodeBatch, type MemberStorage } from "@quorate/storage";
import { openState } from "../member/open-state.ts";
import { SimBackend } from "../member/sim-backend.ts";
import type { DiskCopy, SimMember } from "../member/sim-member.ts";
import { openLog } from "../run/rebuild.ts";

type Options = Pick<ForcedMember, "peerUrls" | "keepsRevisions" | "wallMs">;

export function copyOf({ disk, backend, history }: DiskCopy): DiskCopy {
  return { disk: disk.copy(), backend: SimBackend.copyOf(backend), history };
}

/** Returns what is on the disk if the process ends after at most `maxWrites`. It changes the WAL of `copy`. */
export function forcedDisk(member: SimMember, copy: DiskCopy, options: Options, maxWrites?: number): DiskCopy {
  const storage = openLog(member, copy);
  const backend = SimBackend.copyOf(copy.backend);
  const log = { ...storage.restored, snapshot: storage.restored.snapshot?.metadata };
  const state = { backend, machine: openState(backend, member.options.settings) };
  let writes = 0;
  for (const one of forceNewCluster({ ...options, id: member.id, log, state, wasForced: false })) {
    if (writes++ === maxWrites) break;
    write(one, storage, backend);
  }
  storage.close();
  return { ...copy, backend: SimBackend.copyOf(backend) };
}

function write(one: ForcedWrite, storage: MemberStorage, backend: SimBackend): void {
  switch (one.kind) {
    case "append":
      return storage.append(encodeBatch(one.hardState, one.entries, true));
    case "commitBackend":
      return backend.commit(one.applied);
    case "snapshot":
      return storage.saveSnapshot(one.snapshot);
    default:
      unreachable(one);
  }
}
