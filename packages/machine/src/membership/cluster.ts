/**
 * The membership as of the applied index, and its rows in the backend: members, removed ids, published attributes and
 * the cluster version. It changes only through log entries, in the same way on all members.
 */
import { type Backend, bytesFromLatin1, compareIds, idFromHex, latin1FromBytes } from "@quorate/base";
import {
  type Attributes,
  type ConfChange,
  type ConfState,
  type DowngradeInfoSetRequest,
  encodeUtf8,
} from "@quorate/proto";
import type { MachineErrorCode } from "../errors.ts";
import {
  CLUSTER_VERSION_KEY,
  CONF_STATE_KEY,
  DOWNGRADE_KEY,
  memberKey,
  REMOVED_VALUE,
  replicaKey,
  STORAGE_VERSION_KEY,
} from "../schema.ts";
import { formatConfState, parseConfState } from "./conf-state.ts";
import { type ClusterMember, decodeContext, encodeMember, newMember } from "./member.ts";
import { REPLICA_FORMAT } from "./replica-format.ts";
import { type CheckedChange, checkChange, type MembersView } from "./validate.ts";
import { parseVersion } from "./version.ts";
import { clusterBehavior } from "./version-table.ts";

/**
 * The result of a configuration change. The caller passes a rejected change to raft with node id 0, which makes it a
 * no-op.
 */
export type ConfChangeOutcome =
  | {
      readonly kind: "applied";
      readonly change: "add" | "promote" | "update" | "remove";
      readonly member: ClusterMember;
    }
  | { readonly kind: "rejected"; readonly code: MachineErrorCode };

export class Cluster implements MembersView {
  readonly #backend: Backend;
  readonly #members: Map<bigint, ClusterMember> = new Map<bigint, ClusterMember>();
  readonly #removed: Set<bigint> = new Set<bigint>();
  /**
   * The ids of the learners and read replicas. Every request checks this member's role. A lookup in `#members` would
   * have to hash a bigint, but these sets are usually empty, so the check can skip the lookup.
   */
  readonly #learners: Set<bigint> = new Set<bigint>();
  readonly #replicas: Set<bigint> = new Set<bigint>();
  readonly maxLearners: number;
  #version: string | undefined = undefined;
  #downgradeTo: string | undefined = undefined;

  /**
   * Loads the membership from the backend.
   * @param maxLearners Must be the same on all members, because it is checked when a change is applied.
   */
  constructor(backend: Backend, maxLearners: number) {
    this.#backend = backend;
    this.maxLearners = maxLearners;
    const none = new Uint8Array(0);
    backend.range("members", none, undefined, (_key, value) => {
      const member = decodeContext(value)?.member;
      if (member !== undefined) this.#members.set(member.id, member);
      return true;
    });
    for (const member of this.list().filter(({ isLearner }) => isLearner)) {
      this.#learners.add(member.id);
      if (backend.get("cluster", replicaKey(member.id)) === undefined) continue;
      this.#members.set(member.id, { ...member, isReplica: true });
      this.#replicas.add(member.id);
    }
    backend.range("members_removed", none, undefined, (key) => {
      const id = idFromHex(latin1FromBytes(key));
      if (id !== undefined) this.#removed.add(id);
      return true;
    });
    const version = backend.get("cluster", CLUSTER_VERSION_KEY);
    if (version !== undefined) this.#version = latin1FromBytes(version);
    const downgrade = backend.get("cluster", DOWNGRADE_KEY);
    if (downgrade !== undefined) this.#downgradeTo = downgradeTarget(latin1FromBytes(downgrade));
  }

  get members(): ReadonlyMap<bigint, ClusterMember> {
    return this.#members;
  }

  get replicaCount(): number {
    return this.#replicas.size;
  }

  isLearner(id: bigint): boolean {
    return this.#learners.size > 0 && this.#learners.has(id);
  }

  isReplica(id: bigint): boolean {
    return this.#replicas.size > 0 && this.#replicas.has(id);
  }

  /** The ids of removed members, which can never be used again. */
  get removed(): ReadonlySet<bigint> {
    return this.#removed;
  }

  /** The cluster version, or undefined until the members have first agreed on a version. */
  get version(): string | undefined {
    return this.#version;
  }

  /** The target version of a downgrade in progress. */
  get downgradeTo(): string | undefined {
    return this.#downgradeTo;
  }

  /** All members by ascending id. */
  list(): ClusterMember[] {
    return [...this.#members.values()].sort((a, b) => compareIds(a.id, b.id));
  }

  /** Checks whether a change would be valid now, without applying it. A member calls this before proposing a change. */
  check(change: ConfChange): CheckedChange {
    return checkChange(this, change);
  }

  /** Applies a committed configuration change, or returns the reason why it is rejected. */
  applyConfChange(change: ConfChange): ConfChangeOutcome {
    const checked = checkChange(this, change);
    switch (checked.kind) {
      case "rejected":
        return checked;
      case "remove":
        this.#unmarkReplica(checked.member.id);
        this.#learners.delete(checked.member.id);
        this.#members.delete(checked.member.id);
        this.#removed.add(checked.member.id);
        this.#backend.delete("members", memberKey(checked.member.id));
        this.#backend.put("members_removed", memberKey(checked.member.id), REMOVED_VALUE);
        return { kind: "applied", change: "remove", member: checked.member };
      case "add":
        if (checked.member.isReplica === true) this.#markReplica(checked.member.id);
        return { kind: "applied", change: "add", member: this.#save(checked.member) };
      case "promote": {
        // A read replica is normally never promoted. But --force-new-cluster can promote a replica, and so can a leader
        // that does not support replicas. The member then stops being a replica.
        this.#unmarkReplica(checked.member.id);
        const member = newMember({ ...checked.member, isLearner: false, isReplica: false });
        return { kind: "applied", change: "promote", member: this.#save(member) };
      }
      case "update": {
        // Keep the learner flag. Divergence: etcd lists a learner as a voter after its URLs are updated, because the
        // update request does not carry that flag.
        const member = { ...checked.member, peerUrls: checked.peerUrls };
        return { kind: "applied", change: "update", member: this.#save(member) };
      }
    }
  }

  /**
   * Stores the attributes that a member has published. Returns false if there is no such member, which is normal if it
   * was removed. Divergence: an id that never belonged to a member crashes etcd, but has no effect here.
   */
  setAttributes(id: bigint, { name, clientUrls }: Attributes): boolean {
    const member = this.#members.get(id);
    if (member === undefined) return false;
    this.#save({ ...member, name, clientUrls: [...clientUrls] });
    return true;
  }

  /** Sets the cluster version. Returns false, and does nothing, if `version` is not a valid version. */
  setVersion(version: string): boolean {
    if (parseVersion(version) === undefined) return false;
    this.#version = version;
    this.#backend.put("cluster", CLUSTER_VERSION_KEY, bytesFromLatin1(version));
    // etcd uses the storage version to decide whether it can read a snapshot or a copy of this backend.
    if (clusterBehavior(version).storesStorageVersion)
      this.#backend.put("meta", STORAGE_VERSION_KEY, bytesFromLatin1(version));
    else this.#backend.delete("meta", STORAGE_VERSION_KEY);
    return true;
  }

  /** Begins or ends a downgrade. */
  setDowngrade({ enabled, ver }: DowngradeInfoSetRequest): void {
    this.#downgradeTo = enabled ? ver : undefined;
    const json = JSON.stringify({ "target-version": enabled ? ver : "", enabled });
    this.#backend.put("cluster", DOWNGRADE_KEY, encodeUtf8(json));
  }

  /** Stores raft's configuration in etcd's JSON format, so that it is available after a restart. */
  saveConfState(state: ConfState): void {
    this.#backend.put("meta", CONF_STATE_KEY, bytesFromLatin1(formatConfState(state)));
  }

  /** Returns the configuration that `saveConfState` stored, or undefined if it is missing or cannot be parsed. */
  loadConfState(): ConfState | undefined {
    const value = this.#backend.get("meta", CONF_STATE_KEY);
    return value === undefined ? undefined : parseConfState(latin1FromBytes(value));
  }

  #markReplica(id: bigint): void {
    this.#replicas.add(id);
    this.#backend.put("cluster", replicaKey(id), bytesFromLatin1(String(REPLICA_FORMAT)));
  }

  #unmarkReplica(id: bigint): void {
    if (this.#replicas.delete(id)) this.#backend.delete("cluster", replicaKey(id));
  }

  #save(member: ClusterMember): ClusterMember {
    this.#members.set(member.id, member);
    if (member.isLearner) this.#learners.add(member.id);
    else this.#learners.delete(member.id);
    const { bucket, key, value } = memberRow(member);
    this.#backend.put(bucket, key, value);
    return member;
  }
}

/** Returns the backend row that stores a member. */
export function memberRow(member: ClusterMember): {
  readonly bucket: "members";
  readonly key: Uint8Array;
  readonly value: Uint8Array;
} {
  return { bucket: "members", key: memberKey(member.id), value: encodeMember({ ...member, isReplica: false }) };
}

function downgradeTarget(json: string): string | undefined {
  try {
    const { enabled, "target-version": target } = JSON.parse(json) as Record<string, unknown>;
    return enabled === true && typeof target === "string" ? target : undefined;
  } catch {
    return undefined;
  }
}
