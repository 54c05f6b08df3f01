/**
 * The cluster's membership and peer URLs, as replicated state: every member validates and applies the same changes in
 * the same order. Raft itself knows only ids.
 */
import { type ConfChange, ConfChangeType, newConfChange } from "@quorate/proto";
import { fromJson, toJson } from "./json.ts";

/** The members, and the removed ids, which are never reused. */
export type Members = {
  /** Holds the URL of each voter and learner. */
  readonly urls: Map<bigint, string>;
  readonly learners: Set<bigint>;
  /**
   * The learners that only a call promotes. A replica that has run a release before 0.7.0 may have forgotten them, so
   * the validity of a change must not depend on this set.
   */
  readonly nonVoters: Set<bigint>;
  readonly removed: Set<bigint>;
};

export function newMembers(): Members {
  return { urls: new Map(), learners: new Set(), nonVoters: new Set(), removed: new Set() };
}

export function votersOf({ urls, learners }: Members): bigint[] {
  return [...urls.keys()].filter((id) => !learners.has(id));
}

/** Returns the learners that the leader promotes once they have caught up. */
export function futureVotersOf({ learners, nonVoters }: Members): bigint[] {
  return [...learners].filter((id) => !nonVoters.has(id));
}

/**
 * A non-voter is added as a learner, by a change with an even id. All other requests of all releases have odd ids.
 * Earlier releases therefore apply the entry as usual, and keep its mark when they forward or replicate it.
 */
export function addsNonVoter({ type, id }: ConfChange): boolean {
  return type === ConfChangeType.ConfChangeAddLearnerNode && id !== 0n && id % 2n === 0n;
}

export function hasQuorum(voters: readonly bigint[], counts: (id: bigint) => boolean): boolean {
  return voters.filter(counts).length > voters.length / 2;
}

/** Returns why a committed change is invalid, or undefined. It uses only replicated state, so all members agree. */
export function changeProblem(members: Members, change: ConfChange): string | undefined {
  const { type, nodeId } = change;
  const url = urlOf(change);
  if (members.removed.has(nodeId)) return `member ${nodeId} was removed; an id is never used twice`;
  switch (type) {
    case ConfChangeType.ConfChangeAddNode:
    case ConfChangeType.ConfChangeAddLearnerNode: {
      if (type === ConfChangeType.ConfChangeAddNode && members.learners.has(nodeId)) return undefined;
      if (members.urls.has(nodeId)) return `member ${nodeId} is in the cluster already`;
      const holder = [...members.urls].find(([, known]) => known === url);
      return holder === undefined ? undefined : `member ${holder[0]} has peer URL ${url} already`;
    }
    case ConfChangeType.ConfChangeRemoveNode:
      if (!members.urls.has(nodeId)) return `member ${nodeId} is not in the cluster`;
      return votersOf(members).some((id) => id !== nodeId) ? undefined : "the last member cannot be removed";
    default:
      return "this service adds and removes members only";
  }
}

/** Applies a change that `changeProblem` accepted. Adding a learner as a voter promotes it. */
export function applyChange({ urls, learners, nonVoters, removed }: Members, change: ConfChange): void {
  const { type, nodeId } = change;
  if (type === ConfChangeType.ConfChangeAddLearnerNode) learners.add(nodeId);
  else learners.delete(nodeId);
  if (addsNonVoter(change)) nonVoters.add(nodeId);
  else nonVoters.delete(nodeId);
  if (type !== ConfChangeType.ConfChangeRemoveNode) return void urls.set(nodeId, urlOf(change));
  urls.delete(nodeId);
  removed.add(nodeId);
}

/** Replaces the members by those of a snapshot. */
export function replaceMembers(members: Members, { urls, learners, nonVoters, removed }: Members): void {
  for (const part of [members.urls, members.learners, members.nonVoters, members.removed]) part.clear();
  for (const [id, url] of urls) members.urls.set(id, url);
  for (const id of learners ?? []) members.learners.add(id);
  for (const id of nonVoters ?? []) members.nonVoters.add(id);
  for (const id of removed) members.removed.add(id);
}

export function promotionOf({ urls }: Members, nodeId: bigint): ConfChange {
  const context = new TextEncoder().encode(urls.get(nodeId));
  return newConfChange({ type: ConfChangeType.ConfChangeAddNode, nodeId, context });
}

/** Returns a copy of the change with node id 0, which raft applies as a no-op. */
export function neutralized(change: ConfChange): ConfChange {
  return newConfChange({ ...change, nodeId: 0n });
}

/** The peer URL that a change carries. */
export function urlOf(change: ConfChange): string {
  return new TextDecoder().decode(change.context);
}

type StoredMembers = {
  readonly urls: readonly (readonly [string, string])[];
  readonly removed: readonly string[];
  readonly learners?: readonly (readonly [string, string])[];
  /** Releases before 0.7.0 ignore this field. */
  readonly nonVoters?: readonly string[];
};

/** The members as a snapshot stores them. */
export function encodeMembers({ urls, learners, nonVoters, removed }: Members): Uint8Array {
  const listed = (areLearners: boolean): [string, string][] =>
    [...urls].filter(([id]) => learners.has(id) === areLearners).map(([id, url]) => [`${id}`, url]);
  const stored: StoredMembers = {
    urls: listed(false),
    removed: [...removed].map(String),
    ...(learners.size > 0 && { learners: listed(true) }),
    ...(nonVoters.size > 0 && { nonVoters: [...nonVoters].map(String) }),
  };
  return toJson(stored);
}

/** Decodes the output of `encodeMembers`. Throws SyntaxError if the bytes are not JSON. */
export function decodeMembers(bytes: Uint8Array): Members {
  const { urls, removed, learners = [], nonVoters = [] } = fromJson(bytes) as StoredMembers;
  return {
    urls: new Map([...urls, ...learners].map(([id, url]) => [BigInt(id), url])),
    learners: new Set(learners.map(([id]) => BigInt(id))),
    nonVoters: new Set(nonVoters.map(BigInt)),
    removed: new Set(removed.map(BigInt)),
  };
}
