/**
 * Builds the `data` field of a raft snapshot: a small JSON document in the format of etcd's retired v2 store. etcd
 * before 3.7 reads the membership from this document, and needs no other part of the v2 store. The backend is sent
 * separately.
 */
import { idToHex } from "@quorate/base";
import type { Cluster, ClusterMember } from "@quorate/machine";
import { encodeUtf8 } from "@quorate/proto";

const NEVER = "0001-01-01T00:00:00Z";

type V2Node = {
  readonly Path: string;
  readonly CreatedIndex: 0;
  readonly ModifiedIndex: 0;
  readonly ExpireTime: string;
  readonly Value: string;
  readonly Children: Readonly<Record<string, V2Node>> | null;
};

function node(path: string, value: string, children: Readonly<Record<string, V2Node>> | null): V2Node {
  return { Path: path, CreatedIndex: 0, ModifiedIndex: 0, ExpireTime: NEVER, Value: value, Children: children };
}

function leaf(path: string, value: string): V2Node {
  return node(path, value, null);
}

function memberNode({ id, peerUrls, isLearner, name, clientUrls }: ClusterMember): V2Node {
  const path = `/0/members/${idToHex(id)}`;
  const raftAttributes = JSON.stringify({ peerURLs: peerUrls, ...(isLearner ? { isLearner } : {}) });
  const children = { raftAttributes: leaf(`${path}/raftAttributes`, raftAttributes) };
  // etcd stores no attributes for a member that has not started.
  if (name === "" && clientUrls.length === 0) return node(path, "", children);
  const attributes = JSON.stringify({
    ...(name === "" ? {} : { name }),
    ...(clientUrls.length === 0 ? {} : { clientURLs: clientUrls }),
  });
  return node(path, "", { ...children, attributes: leaf(`${path}/attributes`, attributes) });
}

/** Encodes the current membership. It omits etcd's watchers and statistics, which would crash some etcd versions. */
export function v2Document(cluster: Cluster): Uint8Array {
  const members: Record<string, V2Node> = {};
  for (const member of cluster.list()) members[idToHex(member.id)] = memberNode(member);
  const removed: Record<string, V2Node> = {};
  for (const id of cluster.removed) removed[idToHex(id)] = leaf(`/0/removed_members/${idToHex(id)}`, "");
  const version = cluster.version === undefined ? {} : { version: leaf("/0/version", cluster.version) };
  const root = node("/", "", {
    "0": node("/0", "", {
      members: node("/0/members", "", members),
      removed_members: node("/0/removed_members", "", removed),
      ...version,
    }),
    "1": node("/1", "", {}),
  });
  return encodeUtf8(JSON.stringify({ Root: root, CurrentIndex: 1, CurrentVersion: 2 }));
}
