/**
 * Implements etcd's InitialCorruptCheck. Before a member rejoins, it compares a hash of its data with the running
 * members' hashes at the same revision. A mismatch prevents the start. If a peer has no comparable hash, the member
 * only logs a warning.
 *
 * The default is a quick check, which must not delay the start. The quick check skips a large database, and leaves it
 * to the next compaction hash check. The quick check also accepts a majority's hash as correct. A member with that hash
 * starts despite the mismatch. A member with another hash is repaired, if repairs are enabled.
 */
import { idToHex } from "@quorate/base";
import type { ClusterMember } from "@quorate/machine";
import type { HashResult, Store } from "@quorate/mvcc";
import { gather } from "../peers/gather.ts";
import type { Log, LogFields, PeerGet } from "../ports.ts";
import { refer } from "../repair/referral.ts";
import { HASH_TIMEOUT_MS, type PeerHash, requestPeerHash } from "./peer-hash.ts";
import { corruptMembers, type MemberHashes, WHOLE_CLUSTER } from "./verdict.ts";

/** Rows hashed in one turn of the event loop. */
const HASH_SLICE = 5_000;
/** The quick check is skipped for a database above this size, which takes about a tenth of a second to hash. */
const QUICK_BYTES = 8 * 1024 * 1024;
const QUICK_TIMEOUT_MS = 1_000;

export type InitialCheck = {
  readonly extent: "quick" | "full";
  /** True if a member whose data differs from the majority's repairs itself by copying a peer's data. */
  readonly repairs?: boolean;
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly members: readonly ClusterMember[];
  readonly store: Store;
  readonly sizeInUseBytes: number;
  readonly get: PeerGet;
  readonly nextTurn: (run: () => void) => void;
  readonly logger: Log;
};

export type InitialMismatch = {
  readonly revision: number;
  /** These peers have other data than this member at `revision`. */
  readonly peers: readonly bigint[];
  /** If true, the member is repaired instead of being refused at startup. */
  readonly isRepairable: boolean;
};

/**
 * Calls `done` with the mismatch, or with undefined if the member may start. Calls `failed` if its data is unreadable.
 */
export function initialCheck(
  check: InitialCheck,
  done: (mismatch: InitialMismatch | undefined) => void,
  failed: (error: unknown) => void,
): void {
  const { extent, memberId, clusterId, get, logger } = check;
  const peers = check.members.filter(({ id, isReplica }) => id !== memberId && !isReplica);
  if (extent === "quick" && (peers.length === 0 || check.sizeInUseBytes > QUICK_BYTES)) return done(undefined);
  const local = { "local-member-id": idToHex(memberId) };
  const timeoutMs = extent === "quick" ? QUICK_TIMEOUT_MS : HASH_TIMEOUT_MS;
  logger.info("starting initial corruption check", { ...local, timeout: `${timeoutMs / 1_000}s` });
  const compare = (own: HashResult): void => {
    const { revision } = own;
    const hashes = new Map([[memberId, own.hash]]);
    const ask = ({ id, peerUrls }: ClusterMember, differs: (result: boolean) => void): void => {
      const fields = { ...local, ...ownFields(own), "remote-peer-id": idToHex(id), "remote-peer-endpoints": peerUrls };
      const request = { get, clusterId, revision, timeoutMs };
      requestPeerHash(request, { id, peerUrls }, (theirs) => {
        if (theirs.kind === "hashed" && theirs.compactRevision === own.compactRevision) hashes.set(id, theirs.hash);
        differs(isMismatch(own, theirs, logger, fields));
      });
    };
    gather(peers, ask, (differs) => {
      const differing = peers.filter((_, i) => differs[i]).map(({ id }) => id);
      if (differing.length > 0) return judge(check, hashes, { revision, peers: differing, isRepairable: false }, done);
      logger.info("initial corruption checking passed; no corruption", local);
      done(undefined);
    });
  };
  const run = check.store.hashKv(0);
  const slice = (): void => {
    try {
      if (!run.step(HASH_SLICE)) return check.nextTurn(slice);
    } catch (error) {
      return failed(error);
    }
    compare(run.result());
  };
  slice();
}

function judge(
  check: InitialCheck,
  hashes: MemberHashes,
  mismatch: InitialMismatch,
  done: (mismatch: InitialMismatch | undefined) => void,
): void {
  const { extent, memberId, members, logger } = check;
  const blamed = corruptMembers(hashes, members);
  if ((extent === "full" && check.repairs !== true) || blamed.includes(WHOLE_CLUSTER)) return done(mismatch);
  const isBlamed = blamed.includes(memberId);
  if (!isBlamed) logger.warn("this member's data equals a majority's", { corrupt: blamed.map(idToHex) });
  if (check.repairs !== true) return done(isBlamed ? mismatch : undefined);
  const peers = members.filter(({ id }) => id !== memberId && hashes.has(id));
  refer(check, { blamed, peers, revision: mismatch.revision }, (remedy) =>
    done(isBlamed ? { ...mismatch, isRepairable: remedy !== "alarm" } : undefined),
  );
}

function ownFields({ revision, compactRevision, hash }: HashResult): LogFields {
  return {
    "local-member-revision": revision,
    "local-member-compact-revision": compactRevision,
    "local-member-hash": hash,
  };
}

/** Returns true if the peer has a different hash although both members are compacted at the same revision. */
function isMismatch(own: HashResult, theirs: PeerHash, logger: Log, fields: LogFields): boolean {
  switch (theirs.kind) {
    case "unknown":
      logger.warn("failed hash kv request", { ...fields, error: theirs.why });
      return false;
    case "behind":
      logger.warn("cannot fetch hash from slow remote peer", fields);
      return false;
    case "compacted":
      logger.warn("cannot fetch hash from remote peer; local member is behind", fields);
      return false;
    case "hashed": {
      if (theirs.hash === own.hash || !own.isComparable) return false;
      const isSameHistory = theirs.compactRevision === own.compactRevision;
      logger.warn(`found different ${isSameHistory ? "hash" : "compact revision"} values from remote peer`, {
        ...fields,
        "remote-peer-revision": theirs.revision,
        "remote-peer-compact-revision": theirs.compactRevision,
        "remote-peer-hash": theirs.hash,
      });
      return isSameHistory;
    }
  }
}
