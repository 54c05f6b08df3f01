/**
 * The reference model's result for one log entry: the response that its proposer must get, and the revision after it.
 * Response headers have only the revision, because the member and the term do not depend on the keyspace.
 */
import type { Success } from "../history/history.ts";

/** etcd's messages for errors that depend on the state. They are part of the API, so the model has its own copy. */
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

/** Auth refuses requests with these messages. Most of them can be returned without a log entry. */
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
  /** No response that a KV client sees: alarms, checkpoints, membership changes, entries without a body. */
  | { readonly kind: "none" };

export type ModelResult = {
  /** The store's revision after the entry. */
  readonly revision: number;
  /** Whether keys, leases or the compact revision changed. */
  readonly changed: boolean;
  readonly answer: ModelAnswer;
};
