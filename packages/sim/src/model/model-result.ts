/**
 * What the reference model says of one entry of the log: the answer that whoever proposed it must get, and the revision after it. Of
 * the header of a response only the revision is filled in: which member answers, and in which term, is no matter of the keyspace.
 */
import type { Success } from "../history/history.ts";

/** Sentences that etcd's API promises, for refusals that depend on the state. Part of the promise, so written out here once more. */
export const REFUSALS = {
  keyNotFound: "etcdserver: key not found",
  compacted: "etcdserver: mvcc: required revision has been compacted",
  futureRevision: "etcdserver: mvcc: required revision is a future revision",
  noSpace: "etcdserver: mvcc: database space exceeded",
  leaseNotFound: "etcdserver: requested lease not found",
  leaseExists: "etcdserver: lease already exists",
  leaseTooLong: "etcdserver: too large lease TTL",
  corrupt: "etcdserver: corrupt cluster",
} as const;

/** The same for auth. Unlike those above, most of them can be returned without a log entry. */
export const AUTH_REFUSALS = {
  userEmpty: "etcdserver: user name is empty",
  oldRevision: "etcdserver: revision of auth store is old",
  denied: "etcdserver: permission denied",
  failed: "etcdserver: authentication failed, invalid user ID or password",
  noRootUser: "etcdserver: root user does not exist",
  noRootRole: "etcdserver: root user does not have root role",
  userExists: "etcdserver: user name already exists",
  noUser: "etcdserver: user name not found",
  roleExists: "etcdserver: role name already exists",
  noRole: "etcdserver: role name not found",
  roleNotGranted: "etcdserver: role is not granted to the user",
  permissionNotGranted: "etcdserver: permission is not granted to the role",
} as const;

export type AuthRefusal = (typeof AUTH_REFUSALS)[keyof typeof AUTH_REFUSALS];

export type Refusal = (typeof REFUSALS)[keyof typeof REFUSALS] | AuthRefusal;

export type ModelAnswer =
  | Success
  | { readonly kind: "refused"; readonly text: Refusal }
  /** Nothing that a client of the keyspace sees: alarms, checkpoints, membership, entries without a body. */
  | { readonly kind: "none" };

export type ModelResult = {
  /** The store's after the entry. */
  readonly revision: number;
  /** Keys, leases or the compact revision are not what they were. */
  readonly changed: boolean;
  readonly answer: ModelAnswer;
};
