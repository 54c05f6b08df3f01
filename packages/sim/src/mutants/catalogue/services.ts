/**
 * Bugs in users, permissions, locks and elections. Their hints only turn on the clients that some seeds have anyway.
 */
import type { Mutant } from "../mutant.ts";

const USERS = { workload: { users: 4 } };
const LOCKERS = { workload: { lockers: 4 } };

export const SERVICE_MUTANTS: readonly Mutant[] = [
  {
    name: "login-ignores-password-change",
    bug: "Authenticate returned a token for a password that was changed while it was being verified.",
    expects: "auth withdrawn password",
    hint: USERS,
    module: "api/src/auth/auth-service.ts",
    find: "if (equalBytes(hash, checkedHash))",
    replace: "if (hash.length > 0)",
  },
  {
    name: "grant-keeps-old-access",
    bug: "A grant that narrowed a permission added a duplicate, and the role kept its access.",
    expects: "auth grant without effect",
    hint: USERS,
    module: "api/src/auth/grant.ts",
    find: "other.permType !== perm.permType",
    replace: "false",
  },
  {
    name: "token-outlives-password",
    bug: "A simple token kept working after its user's password was changed.",
    expects: "auth withdrawn login",
    hint: USERS,
    module: "machine/src/auth/auth-store.ts",
    find: "return this.accessOf(user)?.passwordStamp === passwordStamp;",
    replace: "return this.accessOf(user) !== undefined;",
    also: [
      {
        module: "machine/src/auth/auth-changes.ts",
        find: "auth.saveUser({ ...user, password }); auth.tokens?.revoke(name);",
        replace: "auth.saveUser({ ...user, password });",
      },
    ],
  },
  {
    name: "permission-cache-outlives-revocation",
    bug: "The cached permissions of a role were kept when the role changed.",
    expects: "auth wrongly allowed; auth wrongly denied; C6 members differ",
    hint: USERS,
    module: "machine/src/auth/auth-store.ts",
    find: "encodeRole(role)); this.#roleAccess.clear();",
    replace: "encodeRole(role));",
  },
  {
    name: "watch-outlives-permission",
    bug: "A watch was authorized only when it was created, and kept delivering events after a revocation.",
    expects: "auth withdrawn watch",
    hint: USERS,
    firstSeed: 9,
    module: "api/src/watch/read-access.ts",
    find: "return access.isRoot || access.reads.covers(range);",
    replace: "return true;",
  },
  {
    name: "lock-granted-after-predecessor",
    bug: "A waiter got the lock when the key before its own was deleted, although an older key still held it.",
    expects: "lock two holders; election two leaders",
    hint: LOCKERS,
    module: "api/src/lock/older-keys-wait.ts",
    find: "if (hasEvents) this.#look();",
    replace: "if (hasEvents) this.#confirm();",
  },
  {
    name: "lock-waiter-misses-release",
    bug: "A waiter watched the key before its own from the present, and missed a deletion since it had read it.",
    expects: "C11 liveness",
    hint: LOCKERS,
    module: "api/src/lock/older-keys-wait.ts",
    find: "startRevision: seen + 1,",
    replace: "startRevision: 0,",
    firstSeed: 14,
  },
  {
    name: "deposed-leader-proclaims",
    bug: "Proclaim did not compare the key's create revision, so a leader that had resigned could still write.",
    expects: "election deposed leader",
    hint: { workload: { candidates: 3 } },
    module: "api/src/election/election-service.ts",
    find: "const txn = putIfSame({ key, created }, session.lease, value);",
    replace: "const txn = { ...putIfSame({ key, created }, session.lease, value), compare: [] };",
  },
];
