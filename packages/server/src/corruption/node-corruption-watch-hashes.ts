/** Asks the other members for the hash that this one has, one after the other: an etcd serves nobody while it reads all its data. */
import { assert, idToHex } from "@quorate/base";
import type { HashResult } from "@quorate/mvcc";
import type { MemberServer } from "../member/node-member-server.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";
import type { MemberHashes } from "./corruption-verdict.ts";
import { askPeerHash } from "./node-peer-hash.ts";

export type Compared = {
  /** Of those members that have one to compare, this one among them. */
  readonly hashes: MemberHashes;
  /** All members have. */
  readonly isWhole: boolean;
  /** How long the slowest of the others took. */
  readonly slowestMs: number;
};

export type CompareOptions = {
  readonly client: PeerClient;
  /** How long each of them may take. */
  readonly answerMs: number;
};

/** @param own must be comparable */
export async function compareHashes(
  server: MemberServer,
  own: Pick<HashResult, "revision" | "hash" | "compactRevision">,
  { client, answerMs }: CompareOptions,
): Promise<Compared> {
  assert(own.revision > 0, "0 stands for the newest revision, which each member has its own of");
  const question = { client, clusterId: idToHex(server.clusterId), revision: own.revision, answerMs };
  const members = server.machine.parts.cluster.list();
  const hashes = new Map([[server.memberId, own.hash]]);
  let slowestMs = 0;
  for (const { id, peerUrls } of members) {
    if (id === server.memberId || server.activeSince(id) === undefined) continue;
    const askedMs = server.now();
    const answer = await askPeerHash(question, peerUrls);
    slowestMs = Math.max(slowestMs, server.now() - askedMs);
    // Another compaction leaves other rows: there is nothing to compare until the member has caught up with it.
    if (answer.kind === "hashed" && answer.compactRevision === own.compactRevision) hashes.set(id, answer.hash);
  }
  return { hashes, isWhole: hashes.size === members.length, slowestMs };
}
