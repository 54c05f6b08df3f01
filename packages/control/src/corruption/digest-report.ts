/**
 * The peer endpoint at which a member reports digests: checksums of its data at its last compactions. etcd lacks this
 * endpoint.
 */
import type { EtcdServer } from "@quorate/api";
import { decodeUtf8, idToHex } from "@quorate/base";
import type { CompactionDigest } from "@quorate/mvcc";
import { type PeerAddress, requestPeer } from "../peers/peer-request.ts";
import { fieldsOf, wholeOf } from "../repair/json-fields.ts";
import type { CheckerDeps } from "./comparison.ts";

export const DIGESTS_PATH = "/quorate/digests";

export type DigestReport = {
  /** The cluster's ID in hexadecimal. */
  readonly clusterId: string;
  /** The member's current revision. */
  readonly revision: number;
  readonly compactions: readonly CompactionDigest[];
};

export function digestReportOf({ clusterId, machine }: Pick<EtcdServer, "clusterId" | "machine">): DigestReport {
  const { currentRev, compactionDigests } = machine.parts.store;
  return { clusterId: idToHex(clusterId), revision: currentRev, compactions: compactionDigests };
}

/** Requests a peer's digests. The result is "silent" if the peer does not respond or belongs to another cluster. */
export function requestDigests(
  deps: CheckerDeps,
  peer: PeerAddress,
  done: (reply: DigestReport | "unsupported" | "silent") => void,
): void {
  requestPeer(deps.get, peer, { path: DIGESTS_PATH }, (response) => {
    if (response?.status === 404) return done("unsupported");
    const { clusterId, revision, compactions } = fieldsOf(response?.status === 200 && decodeUtf8(response.body));
    if (clusterId !== idToHex(deps.server.clusterId) || !Array.isArray(compactions)) return done("silent");
    done({ clusterId, revision: wholeOf(revision), compactions: compactions.map(parseDigest) });
  });
}

function parseDigest(value: unknown): CompactionDigest {
  const { compactRevision, digest } = fieldsOf(value);
  return { compactRevision: wholeOf(compactRevision), digest: wholeOf(digest) };
}
