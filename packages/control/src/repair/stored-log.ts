/**
 * Reads what a repair needs from the member's log, since the backend is damaged, and computes what to add to the log.
 */

import { decodeUtf8, idFromHex } from "@quorate/base";
import { decodeMembershipEntry } from "@quorate/machine";
import { type FoundLog, lastIndexOf } from "@quorate/member";
import {
  ConfChangeType,
  type Entry,
  type HardState,
  newConfState,
  newSnapshot,
  newSnapshotMetadata,
  type Snapshot,
  type SnapshotMetadata,
} from "@quorate/proto";
import { MemoryStorage } from "@quorate/raft";
import type { RestartedLog } from "../lost-disk/guard.ts";
import { membershipAfter } from "../start/log-membership.ts";
import { fieldsOf, textsOf } from "./json-fields.ts";

export type StoredLog = {
  readonly hardState: HardState;
  readonly snapshot: Snapshot | undefined;
  /** The entries after the snapshot. */
  readonly entries: readonly Entry[];
};

/**
 * Returns the peer URLs of the other members that the log lists, or undefined if it shows that there are none. URLs may
 * be missing: the snapshots of etcd 3.7 have none.
 */
export function peerUrlsInLog({ hardState, snapshot, entries }: StoredLog, own: bigint): string[][] | undefined {
  const committed = entries.filter(({ index }) => index <= hardState.commit);
  // Membership changes after the stored commit index may or may not be committed, so include the members of both cases.
  const memberships = [committed, entries].map((some) => membershipAfter(snapshot?.metadata.confState, some));
  const ids = new Set(memberships.flatMap(({ voters, learners }) => [...voters, ...learners]));
  if (ids.delete(own) && ids.size === 0) return undefined;
  return [...urlsInLog({ snapshot, entries })].flatMap(([id, peerUrls]) => (ids.has(id) ? [peerUrls] : []));
}

/** The latest peer URLs of every member that the log mentions, removed or not. */
export function urlsInLog({ snapshot, entries }: Pick<StoredLog, "snapshot" | "entries">): Map<bigint, string[]> {
  const urls = urlsInSnapshot(snapshot);
  for (const entry of entries) {
    const change = decodeMembershipEntry(entry);
    if (change === undefined || change.type === ConfChangeType.ConfChangeRemoveNode) continue;
    const { nodeId, context } = change;
    // The entry for a promotion has no peer URLs.
    const given = textsOf(fieldsOf(context && decodeUtf8(context))["peerURLs"]);
    if (given.length > 0) urls.set(nodeId, given);
  }
  return urls;
}

/** Reads the members' peer URLs from a raft snapshot, whose data is a JSON tree in the format of etcd's v2 store. */
function urlsInSnapshot(snapshot: Snapshot | undefined): Map<bigint, string[]> {
  const childrenOf = (node: unknown): Readonly<Record<string, unknown>> => fieldsOf(fieldsOf(node)["Children"]);
  const root = fieldsOf(snapshot?.data && decodeUtf8(snapshot.data))["Root"];
  const members = childrenOf(childrenOf(childrenOf(root)["0"])["members"]);
  return new Map(
    Object.entries(members).map(([id, member]) => {
      const attributes = fieldsOf(fieldsOf(childrenOf(member)["raftAttributes"])["Value"]);
      return [idFromHex(id) ?? 0n, textsOf(attributes["peerURLs"])];
    }),
  );
}

/** Converts the log for `checkRestart`, as if no entry after the snapshot had been applied. */
export function restartedLogOf({ hardState, snapshot, entries }: StoredLog): RestartedLog {
  const metadata = snapshot?.metadata ?? newSnapshotMetadata({ confState: newConfState() });
  const log = new MemoryStorage();
  if (metadata.index > 0) log.applySnapshot(newSnapshot({ metadata }));
  log.setHardState(hardState);
  log.append(entries);
  return { log, confState: metadata.confState, backend: { committed: metadata } };
}

/**
 * Returns the hard state to save when the received snapshot replaces the log. Returns undefined if the log already has
 * the snapshot's last entry, because the log is then kept.
 *
 * Raft applies the same rule to a snapshot from the leader. Replacing the log is safe: each discarded entry is either
 * included in the snapshot, or conflicts with the snapshot and can never be committed.
 * @param sourceTerm The sender's term. The member adopts it if it is higher, as with any raft message.
 */
export function hardStateWith(log: StoredLog, received: SnapshotMetadata, sourceTerm: number): HardState | undefined {
  const found: FoundLog = { ...log, snapshot: log.snapshot?.metadata };
  const { index } = received;
  const first = log.entries[0]?.index ?? lastIndexOf(found) + 1;
  const own = index < first ? found.snapshot : log.entries[index - first];
  if (own?.index === index && own.term === received.term) return undefined;
  const { hardState } = log;
  const term = Math.max(hardState.term, received.term, sourceTerm);
  return { ...hardState, term, vote: term === hardState.term ? hardState.vote : 0n, commit: index };
}
