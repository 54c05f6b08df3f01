/** Lease bugs: keys that are deleted too early or partially, and dead leases that are reported as alive. */
import type { Mutant } from "../mutant.ts";

const LEASES = { workload: { profile: "leaseStorm" } } as const;

/** Makes the lease clock count time in which the process did not run. */
const CLOCK_COUNTS_GAPS = {
  module: "machine/src/lease/lease-clock.ts",
  find: "this.#nowMs += Math.min(step, this.#maxStepMs);",
  replace: "this.#nowMs += step;",
} as const;

/** A replaced leader takes long to step down, and clients with short timeouts reach both it and its successor. */
const TWO_LEADERS = {
  only: ["refuse"],
  favour: ["refuse"],
  voters: 3,
  durationMs: 30_000,
  member: { tickMs: 50, electionTicks: 100, preVote: true },
  workload: { profile: "leaseStorm", rate: 150, clients: 10, timeoutMs: 50 },
  network: { minDelayMs: 0.25, meanDelayMs: 0.5, loss: 0 },
  disk: { meanSyncMs: 1, maxSyncMs: 4 },
} as const;

/** A restarted member leads for less than a checkpoint interval, and many leases are renewed meanwhile. */
const CHECKPOINTS = {
  only: [],
  scenarios: ["briefLeader"],
  voters: 3,
  spares: 0,
  durationMs: 15_000,
  member: { tickMs: 50, electionTicks: 5, checkpointIntervalMs: 1_000, backendBatchMs: 5, snapshotCount: 50 },
  workload: {
    profile: "leaseStorm",
    rate: 150,
    clients: 10,
    watchers: 0,
    lockers: 0,
    candidates: 0,
    users: 0,
    timeoutMs: 200,
  },
  network: { minDelayMs: 0.25, meanDelayMs: 0.5, loss: 0, level: "messages" },
  disk: { meanSyncMs: 1, maxSyncMs: 4 },
} as const;

const CONFIRM = "server.confirmRead((failure) => {";

export const LEASE_MUTANTS: readonly Mutant[] = [
  {
    name: "old-leader-revokes-leases",
    bug: "etcd #12528, #15247: a leader that had been stopped let leases expire which its successor had renewed meanwhile, and forwarded the revocations to it.",
    expects: "C7 a lease lives for its TTL after the last keep-alive",
    module: "member/src/ready-loop.ts",
    find: "else if (!reads.add(LEASE_ROUND, this.#nowMs)) this.#endLeaseRound(false);",
    replace: "else this.#endLeaseRound(true);",
    also: [CLOCK_COUNTS_GAPS],
    hint: { ...LEASES, favour: ["pause"] },
  },
  {
    name: "lease-clock-jumps",
    bug: "etcd #15247's family: the clock that leases run on followed a jump of the host's.",
    expects: "C7 a lease lives for its TTL after the last keep-alive",
    ...CLOCK_COUNTS_GAPS,
    hint: { ...LEASES, favour: ["clockJump"] },
  },
  {
    name: "renewed-without-confirmation",
    bug: "etcd PR 16822: a leader that had been deposed without knowing it kept renewing leases, and its successor let them expire.",
    expects: "C7 a keep-alive that succeeded holds for the TTL",
    module: "api/src/lease/keeper.ts",
    find: CONFIRM,
    replace: `if (isLeader) return go(); ${CONFIRM}`,
    hint: TWO_LEADERS,
  },
  {
    name: "renewed-on-a-recent-confirmation",
    bug: "A confirmation of leadership counted for a quarter of an election timeout, in which a leader whose port refused connections was replaced and answered for leases that its successor had revoked or granted.",
    expects: "C7 dead lease, lease not found, time to live",
    module: "api/src/lease/keeper.ts",
    find: CONFIRM,
    replace: `const startedMs = server.now();
      if (this.confirmed?.term === term && startedMs - this.confirmed.startedMs < server.limits.electionTimeoutMs / 4) return go();
      ${CONFIRM} if (failure === undefined) this.confirmed = { term, startedMs };`,
    hint: TWO_LEADERS,
  },
  {
    name: "renewal-joins-a-sent-batch",
    bug: "A renewal takes the result of a batch that left before it arrived, and so of a confirmation that began too early.",
    expects: "C7 early expiry, dead lease",
    module: "api/src/lease/renewal-batcher.ts",
    find: "this.#waiting.push(renewal);",
    replace: `const sent = this.sent?.findLast(({ id }) => id === renewal.id);
      if (sent?.result !== undefined) { renewal.done(sent.result); return true; }
      const { done } = renewal;
      renewal.done = (result) => { renewal.result = result; done(result); };
      this.#waiting.push(renewal);`,
    also: [
      {
        module: "api/src/lease/renewal-batcher.ts",
        find: "this.#running++;",
        replace: "this.#running++; this.sent = batch;",
      },
    ],
    hint: LEASES,
  },
  {
    name: "batch-results-out-of-order",
    bug: "A follower gives each renewal of a batch the result of another.",
    expects: "C7 dead lease, lease not found, other ttl",
    module: "api/src/lease/leader-client.ts",
    find: "ttls.map(resultOfBatchTtl)",
    replace: "ttls.map(resultOfBatchTtl).reverse()",
    hint: {
      ...TWO_LEADERS,
      only: [],
      durationMs: 3_000,
      member: CHECKPOINTS.member,
      workload: { ...CHECKPOINTS.workload, rate: 1_000, clients: 30 },
    },
  },
  {
    name: "lease-renewed-on-an-old-clock",
    bug: "A keep-alive between two steps of the member was counted from the step before, so that the lease ended up to a tick too early.",
    expects: "C7 early expiry",
    module: "api/src/lease/keeper.ts",
    find: "lessor.advance(this.#server.now()); const results",
    replace: "const results",
    // Today a renewal follows the step that confirms leadership, so the clock is old only if that step leaves it alone.
    also: [
      {
        module: "member/src/member.ts",
        find: "lessor.advance(nowMs);",
        replace: 'if (events.some(({ kind }) => kind === "tick" || kind === "propose")) lessor.advance(nowMs);',
      },
    ],
    hint: { voters: 1, spares: 0, only: [], workload: { profile: "leaseStorm", rate: 30, watchers: 0 } },
  },
  {
    name: "checkpoint-lost-at-restart",
    bug: "Related to etcd #13508: a leader that had lost a checkpoint at its start renewed without clearing it, and the next one cut the lease short.",
    expects: "C7 early expiry",
    module: "machine/src/lease/lessor.ts",
    find: "for (const lease of long) lease.mayBeCheckpointed = true;",
    replace: "",
    hint: CHECKPOINTS,
  },
  {
    name: "expired-lease-renewed",
    bug: "etcd #14087: a lease was renewed while its revocation was on its way through the log.",
    expects: "C7 a keep-alive that succeeded holds for the TTL",
    module: "machine/src/lease/lessor.ts",
    find: "if (lease === undefined || lease.expiryMs <= this.#clock.nowMs) return undefined;",
    replace: "if (lease === undefined) return undefined;",
    hint: LEASES,
  },
  {
    name: "keep-alive-of-revoked-lease",
    bug: "etcd PR 20615, PR 20813: a keep-alive of a lease that had been revoked was answered with success.",
    expects: "C7 a keep-alive succeeds only where the lease lives at some moment of the call",
    module: "api/src/lease/keeper.ts",
    find: 'if (renewal === undefined) return failed("LeaseNotFound");',
    replace: 'if (renewal === undefined) return { kind: "ok", value: 5 };',
    hint: LEASES,
  },
  {
    name: "lease-runs-on-after-demotion",
    bug: "etcd #17704: a re-elected leader kept the expiry times of its earlier term instead of restarting each TTL.",
    expects: "C7 a lease lives for its TTL after the last keep-alive",
    module: "member/src/ready-loop.ts",
    find: "if (!leadership.isLeader) applier.machine.parts.lessor.demote();",
    replace: "",
    hint: { ...LEASES, favour: ["transfer", "isolate", "pause"] },
  },
  {
    name: "checkpoint-survives-renewal",
    bug: "etcd #13508, #14253: after a renewal the last checkpoint remained, and the next leader cut the lease short.",
    expects: "C7 a lease lives for its TTL after the last keep-alive",
    module: "machine/src/lease/lessor.ts",
    find: "const clearsCheckpoint = lease.remainingSeconds > 0 || lease.mayBeCheckpointed;",
    replace: "const clearsCheckpoint = false;",
    hint: CHECKPOINTS,
  },
  {
    name: "grant-not-saved",
    bug: "etcd's lessor, leases lost at restart: a grant stayed in memory, and a restart lost it.",
    expects: "C6 full dumps equal; C1 a put with a live lease succeeds",
    module: "machine/src/lease/lessor.ts",
    find: "this.#leases.set(id, lease); this.#save(lease);",
    replace: "this.#leases.set(id, lease);",
    hint: { ...LEASES, favour: ["crash"] },
  },
  {
    name: "lease-keys-lost-at-restart",
    bug: "etcd #10686: after a restart the keys of a lease were not attached to it, and stayed when it expired.",
    expects: "C6 equal hashes; C1 a revocation deletes all keys of its lease",
    module: "mvcc/src/restore.ts",
    find: "setLeaseOfBytes(this.#leases, row, keyStart, keyEnd, lease);",
    replace: "",
    hint: { ...LEASES, favour: ["crash"] },
  },
  {
    name: "lease-not-detached",
    bug: "etcd's lease detach: a key that was put again under another lease was still deleted with its first one.",
    expects: "C1 a revocation deletes the keys of its lease and no others",
    module: "mvcc/src/indexes/lease-index.ts",
    find: "else if (this.#seekPair(before, bytes, start, end)) this.#byLease.remove();",
    replace: "",
    also: [
      {
        module: "machine/src/lease/lessor.ts",
        find: 'assert(this.attachments.keysOf(id).size === 0, "the keys of a lease go before it");',
        replace: "",
      },
    ],
    hint: LEASES,
  },
  {
    name: "lease-revoked-key-by-key",
    bug: "etcd, lease revocation before it was one transaction: its keys were deleted one by one, each in a revision of its own.",
    expects: "C1 a revocation is one revision",
    module: "machine/src/kv/kv.ts",
    find: "const txn = store.write(); for (const key of keys) {",
    replace: "for (const key of keys) { const txn = store.write();",
    also: [
      {
        module: "machine/src/kv/kv.ts",
        find: "if (budget.left <= 0) yield; } txn.end();",
        replace: "txn.end(); if (budget.left <= 0) yield; }",
      },
    ],
    hint: LEASES,
  },
  {
    name: "put-with-dead-lease",
    bug: "etcd, keys that outlive their lease: a put with a revoked lease was accepted.",
    expects: "C1 a put with a dead lease is refused",
    module: "machine/src/kv/kv.ts",
    find: 'if (lease !== 0n && !leases.has(lease)) throw new MachineError("LeaseNotFound");',
    replace: "",
    hint: LEASES,
  },
];
