/**
 * Confirms that a member was removed before it gives up its data. The peer protocol reports a removal only by an HTTP
 * status. A faulty proxy could send that status too, even to all members at once.
 */
import { ClusterService } from "@quorate/proto";
import type { JoinRuntime } from "./ports.ts";

export type RemovedMember = { readonly clusterId: bigint; readonly memberId: bigint };

/** Calls back with undefined if a linearizable read confirms the removal, and otherwise with the reason for doubt. */
export function confirmRemoval(own: RemovedMember, call: JoinRuntime["call"], done: (doubt?: string) => void): void {
  call(ClusterService.memberList, { linearizable: true }, (result) => {
    if (result.error !== undefined) return done(result.error.message);
    const { header, members } = result.value;
    if (header?.clusterId !== own.clusterId) return done("the endpoints of --join serve another cluster");
    done(members.some(({ ID }) => ID === own.memberId) ? "the cluster still lists it" : undefined);
  });
}
