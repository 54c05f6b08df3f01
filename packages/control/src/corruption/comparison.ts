/** The steps that the checks of a running member share: collecting the peers' hashes, and raising the CORRUPT alarm. */
import { type EtcdServer, type HashKvResult, hashKv } from "@quorate/api";
import { assert, idToHex } from "@quorate/base";
import { type ClusterMember, withoutOtherReplicas } from "@quorate/machine";
import type { HashResult } from "@quorate/mvcc";
import { AlarmAction, AlarmType, newAlarmRequest } from "@quorate/proto";
import { gather } from "../peers/gather.ts";
import type { PeerAddress } from "../peers/peer-request.ts";
import type { Log, LogFields, PeerGet } from "../ports.ts";
import {
  LONGEST_HASH_MS,
  matchingHash,
  type PeerHash,
  requestMatchingHash,
  requestPeerHash,
  revisionToAsk,
} from "./peer-hash.ts";
import { type MemberHashes, WHOLE_CLUSTER } from "./verdict.ts";

export type CheckerDeps = { readonly server: EtcdServer; readonly get: PeerGet; readonly logger: Log };

export type Comparison = {
  readonly revision: number;
  /** The hash of each member that could hash the same rows as this member, including this member's own hash. */
  readonly hashes: MemberHashes;
  readonly hasAllVoters: boolean;
  /** Every voter and every connected learner has a hash. */
  readonly isComplete: boolean;
  /** The longest time that a peer took to return its hash. */
  readonly slowestMs: number;
};

export type Mismatch = Pick<Comparison, "revision" | "hashes"> & {
  /** Returns whether a member of a mixed cluster runs "etcd" or "quorate". */
  readonly kindOf?: (id: bigint) => string | undefined;
};

/** How often, and with what pause, a hash request is sent to a peer that has not reached the revision yet. */
const BEHIND = { attempts: 5, pauseMs: 200 } as const;

const REPLACE =
  "stop the corrupt member, move its data directory aside, run `quorate member remove` for it and " +
  "`quorate alarm disarm`, and start it with --join ENDPOINTS --replace; keep the old directory until the cluster is healthy";
const CHOOSE =
  "no majority of members has the same data: restore a backup, as in docs/guides/recover.md; " +
  "keep all old data directories, which may be the only copies of the latest writes";

/**
 * Collects the peers' hashes of the rows that `own` covers. It asks one peer at a time, because etcd serves no requests
 * while it hashes. The caller must have checked `isComparable` of its own hash.
 */
export function compareHashes(
  { server, get }: CheckerDeps,
  own: Omit<HashResult, "isComparable">,
  timeoutMs: number,
  done: (comparison: Comparison) => void,
): void {
  const { revision } = own;
  assert(revision > 0, "0 means the latest revision, which differs between members");
  const members = comparedMembers(server);
  const hashes = new Map([[server.memberId, own.hash]]);
  const next = ([peer, ...rest]: readonly ClusterMember[], slowestMs: number): void => {
    if (peer === undefined) return done({ revision, hashes, ...coverageOf(server, hashes), slowestMs });
    if (peer.id === server.memberId || server.activeSince(peer.id) === undefined) return next(rest, slowestMs);
    const startedMs = server.now();
    requestMatchingHash({ get, clusterId: server.clusterId, timeoutMs }, own, peer, (hash) => {
      if (hash !== undefined) hashes.set(peer.id, hash);
      next(rest, Math.max(slowestMs, server.now() - startedMs));
    });
  };
  next(members, 0);
}

/**
 * Asks all members to hash their data at the same time. Hashing can be slow, so if the members took turns, a compaction
 * could happen in between and make the hashes incomparable. Calls back with undefined if this member has no comparable
 * hash.
 * @param wanted A revision, or 0 for the current one.
 */
export function hashTogether(
  deps: CheckerDeps,
  wanted: number,
  done: (comparison: Comparison | undefined) => void,
  failed: (error: unknown) => void,
): void {
  const { server } = deps;
  const { currentRev, compactRev } = server.machine.parts.store;
  const asked = wanted || revisionToAsk({ revision: currentRev, compactRevision: compactRev });
  const peers = connectedPeers(server);
  const startedMs = server.now();
  const found: { own?: HashKvResult; theirs?: readonly PeerHash[] } = {};
  const finish = (part: typeof found): void => {
    const { own, theirs } = Object.assign(found, part);
    if (own === undefined || theirs === undefined) return;
    if (own.kind === "failed" || !own.isComparable) return done(undefined);
    const hashes = new Map([[server.memberId, own.hash]]);
    for (const [i, peer] of theirs.entries()) {
      const hash = matchingHash({ ...own, revision: own.hashRevision }, asked, peer);
      if (hash !== undefined) hashes.set(peers[i]!.id, hash);
    }
    done({ revision: own.hashRevision, hashes, ...coverageOf(server, hashes), slowestMs: server.now() - startedMs });
  };
  hashKv(server, asked, (own) => finish({ own }), failed);
  gather<ClusterMember, PeerHash>(
    peers,
    (peer, hashed) => awaitPeerHash(deps, asked, peer, hashed),
    (theirs) => finish({ theirs }),
  );
}

function awaitPeerHash(
  { server, get }: CheckerDeps,
  revision: number,
  peer: PeerAddress,
  done: (hash: PeerHash) => void,
): void {
  const ask = (attempt: number): void =>
    requestPeerHash({ get, clusterId: server.clusterId, revision, timeoutMs: LONGEST_HASH_MS }, peer, (hash) => {
      if (hash.kind !== "behind" || attempt === BEHIND.attempts) done(hash);
      else server.timers.after(BEHIND.pauseMs, () => ask(attempt + 1));
    });
  ask(1);
}

/**
 * Returns the members whose hashes are compared. Other read replicas are left out, so that they cannot delay a check or
 * cause an alarm. Each replica runs its own comparison instead.
 */
export function comparedMembers({ machine, memberId }: EtcdServer): ClusterMember[] {
  return withoutOtherReplicas(machine.parts.cluster.list(), memberId);
}

export function connectedPeers(server: EtcdServer): ClusterMember[] {
  return comparedMembers(server).filter(({ id }) => id !== server.memberId && server.activeSince(id) !== undefined);
}

/** Reports whether the compared members include all voters, and also all connected learners. */
export function coverageOf(
  server: EtcdServer,
  compared: Pick<ReadonlySet<bigint>, "has">,
): Pick<Comparison, "hasAllVoters" | "isComplete"> {
  const missing = comparedMembers(server).filter(({ id }) => !compared.has(id));
  const hasAllVoters = missing.every(({ isLearner }) => isLearner);
  return { hasAllVoters, isComplete: hasAllVoters && missing.every(({ id }) => server.activeSince(id) === undefined) };
}

/** Logs the mismatch and proposes the alarms that are not active yet. Calls back with false if a proposal failed. */
export function raiseAlarms(
  { server, logger }: CheckerDeps,
  blamed: readonly bigint[],
  mismatch: Mismatch,
  done: (isRaised: boolean) => void,
): void {
  const { auth, alarms } = server.machine.parts;
  const active = alarms.list(AlarmType.CORRUPT).map(({ memberID }) => memberID);
  const corrupt = blamed.filter((id) => !active.includes(id));
  if (corrupt.length === 0) return done(true);
  logger.error("found hash mismatch", {
    ...describeMismatch(server, mismatch),
    corrupt: corrupt.includes(WHOLE_CLUSTER) ? "unknown" : corrupt.map(idToHex),
    "what-to-do": corrupt.includes(WHOLE_CLUSTER) ? CHOOSE : REPLACE,
  });
  const propose = (memberID: bigint, proposed: (isRaised: boolean) => void): void => {
    const value = newAlarmRequest({ action: AlarmAction.ACTIVATE, memberID, alarm: AlarmType.CORRUPT });
    server.propose(auth.ofMembers, { kind: "alarm", value }, ({ kind }) => proposed(kind !== "failed"));
  };
  gather(corrupt, propose, (results) => done(results.every(Boolean)));
}

/** Returns log fields that list each hash with its member's ID, name and implementation (etcd or Quorate). */
export function describeMismatch(server: EtcdServer, { revision, hashes, kindOf }: Mismatch): LogFields {
  const { members } = server.machine.parts.cluster;
  const label = (id: bigint): string => [idToHex(id), members.get(id)?.name, kindOf?.(id)].filter(Boolean).join(" ");
  return { revision, hashes: Object.fromEntries([...hashes].map(([id, hash]) => [label(id), hash])) };
}
