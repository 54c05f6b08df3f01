/**
 * etcd's InitialCorruptCheck: before a member takes part again, a hash of its data is compared with those that the running members have
 * at the same revision. One that differs is refused; who does not answer, or has nothing to compare with, is only told of. Where nobody asked for the
 * check it must not be noticed: it is made where little is to be read, and the rest is compared after the next compaction.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { idToHex, StartError } from "@quorate/base";
import type { ClusterMember } from "@quorate/machine";
import type { HashResult, Store } from "@quorate/mvcc";
import type { LogFields, StructuredLogger } from "@quorate/telemetry";
import type { KnownPeers } from "../bootstrap/node-lost-disk.ts";
import type { OpenedMember } from "../member/node-open-member.ts";
import { ANSWER_MS, askPeerHash } from "./node-peer-hash.ts";

/** Rows hashed between two looks at the event loop. */
const HASH_SLICE = 5_000;
/** A quick check reads no more than this, in a tenth of a second, and waits no longer than that for others. */
const QUICK_BYTES = 8 * 1024 * 1024;
const QUICK_ANSWER_MS = 1_000;

type Question = KnownPeers & {
  readonly clusterId: string;
  readonly own: HashResult;
  readonly answerMs: number;
  readonly logger: StructuredLogger;
};

/** @throws StartError `BadData` where a peer has other data at this member's revision. */
export async function refuseCorrupt(
  past: KnownPeers,
  { state, clusterId }: Pick<OpenedMember, "state" | "clusterId">,
  { extent, logger }: { readonly extent: "quick" | "full"; readonly logger: StructuredLogger },
): Promise<void> {
  const peers = past.others.filter((other) => other.id !== past.id);
  if (extent === "quick" && (peers.length === 0 || state.backend.stats.sizeInUseBytes > QUICK_BYTES)) return;
  const id = idToHex(past.id);
  const local = { "local-member-id": id };
  const answerMs = extent === "quick" ? QUICK_ANSWER_MS : ANSWER_MS;
  logger.info("starting initial corruption check", { ...local, timeout: `${answerMs / 1_000}s` });
  const own = await hashOf(state.machine.parts.store);
  const question = { ...past, clusterId: idToHex(clusterId), own, answerMs, logger };
  const differs = await Promise.all(peers.map((peer) => hasOtherData(question, peer)));
  if (differs.includes(true)) {
    throw new StartError(
      "BadData",
      `${id} found data inconsistency with peers: at revision ${own.revision} they have other data than this member; ` +
        "where it is the one that is wrong, remove it from the cluster, delete its data directory, and add it again",
    );
  }
  logger.info("initial corruption checking passed; no corruption", local);
}

async function hashOf(store: Store): Promise<HashResult> {
  const run = store.hashKv(0);
  while (!run.step(HASH_SLICE)) await nextTurn();
  return run.result();
}

/** True only where the same history, compacted at the same revision, has another hash. */
async function hasOtherData(question: Question, peer: ClusterMember): Promise<boolean> {
  const { logger, id, own } = question;
  const fields: LogFields = {
    "local-member-id": idToHex(id),
    "local-member-revision": own.revision,
    "local-member-compact-revision": own.compactRevision,
    "local-member-hash": own.hash,
    "remote-peer-id": idToHex(peer.id),
    "remote-peer-endpoints": peer.peerUrls,
  };
  const { client, clusterId, answerMs } = question;
  const answer = await askPeerHash({ client, clusterId, revision: own.revision, answerMs }, peer.peerUrls);
  switch (answer.kind) {
    case "unknown":
      logger.warn("failed hash kv request", { ...fields, error: answer.why });
      return false;
    case "behind":
      logger.warn("cannot fetch hash from slow remote peer", fields);
      return false;
    case "compacted":
      logger.warn("cannot fetch hash from remote peer; local member is behind", fields);
      return false;
    case "hashed": {
      if (answer.hash === own.hash) return false;
      if (!own.isComparable) return false;
      const isSameHistory = answer.compactRevision === own.compactRevision;
      logger.warn(`found different ${isSameHistory ? "hash" : "compact revision"} values from remote peer`, {
        ...fields,
        "remote-peer-revision": answer.revision,
        "remote-peer-compact-revision": answer.compactRevision,
        "remote-peer-hash": answer.hash,
      });
      return isSameHistory;
    }
  }
}
