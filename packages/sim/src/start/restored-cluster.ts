/**
 * The fault `restore`: on a timeline of its own, a new cluster serves clients, loses the end of its history to a
 * restore, and runs again at the same endpoints. Checks rule C27: no client carries the old history into the new one.
 */
import { equalBytes, messageOf, type Prng } from "@quorate/base";
import { type ClientCore, ClientError, type Hold, operationOf, persistentCall, type RpcMethod } from "@quorate/client";
import { startRevisionOf } from "@quorate/control";
import {
  decodeKeyValue,
  encodeUtf8,
  type KeyValue,
  KVService,
  LeaseService,
  newPutRequest,
  newRangeRequest,
  type RangeRequest,
  SortOrder,
  SortTarget,
} from "@quorate/proto";
import { RuleBroken } from "../check/raft/raft-rule-broken.ts";
import { prefixed } from "../client/requests/keys.ts";
import { DATA_PREFIX, LOCK_NAME, RestoreClients } from "../client/restore-clients.ts";
import { run } from "../client/script.ts";
import { CURRENT_VERSION } from "../plan/plan.ts";
import type { ClientSide } from "../run/client-side.ts";
import type { Cluster } from "../run/cluster.ts";
import { branchOf, clientSideOf, MAX_WAIT_MS, runUntil, siblingOf, wallMsOf } from "./branch.ts";
import { type Backup, restoredDisk, withoutMembers } from "./restored-disk.ts";

const MAX_STEPS = 5;
const KEYS = 4;
/**
 * More than the contenders and registrations can write, so that the revision is still lower when a watch without an ID
 * resumes.
 */
const LOST_PUTS = 12;
const QUEUE = newRangeRequest({
  ...prefixed(`${LOCK_NAME}/`),
  sortTarget: SortTarget.CREATE,
  sortOrder: SortOrder.ASCEND,
});
const RELEASED = new ClientError("Closed", "the lock was released");

/** @throws RuleBroken */
export function tryRestore(cluster: Cluster, keepsRevisions: boolean): void {
  cluster.trace(cluster.current[0]!, "member", "a cluster like this one is restored under running clients");
  new Restore(
    branchOf(cluster, "restore", ({ lane }, error) => throwViolation(`${lane} fails: ${messageOf(error)}`)),
  ).run(keepsRevisions);
}

class Restore {
  readonly #random: Prng;
  readonly #clients: RestoreClients;
  readonly #hasIds: boolean;
  #cluster: Cluster;
  #side: ClientSide;
  /** The operator's client, which reaches a restored cluster before the others. */
  #operator: ClientCore;
  #puts = 0;

  constructor(cluster: Cluster) {
    this.#random = cluster.randomOf("steps");
    this.#hasIds = cluster.current[0]!.options.settings.keepsHistory === true;
    this.#cluster = cluster;
    this.#side = this.#start();
    this.#clients = new RestoreClients(this.#side, cluster.randomOf("clients"));
    this.#operator = this.#clients.connect();
  }

  run(keepsRevisions: boolean): void {
    const clients = this.#clients;
    for (let i = 0; i < 2; i++) this.#contend();
    this.#takeSteps();
    this.#register("service/saved");
    const backup = this.#save();
    this.#register("service/lost");
    this.#takeSteps();
    const lostRevision = this.#put(LOST_PUTS);
    this.#expect("a watch stalls or fails before any restore", () => clients.watchRevision >= lostRevision);
    const bump = keepsRevisions ? 0 : startRevisionOf(backup.revision, wallMsOf(this.#cluster)) - backup.revision;
    this.#restore(backup, bump);
    if (!keepsRevisions && this.#save().revision < lostRevision) throwViolation("the restore uses revisions again");
    // Then only the ID or the compaction shows the restore.
    if ((this.#hasIds || bump > 0) && this.#random.chance(0.7)) this.#put(lostRevision - backup.revision);
    clients.world = this.#side;
    this.#checkWatch(bump);
    this.#checkView();
    this.#checkLock();
    this.#checkRegistrations();
  }

  #start(): ClientSide {
    const cluster = this.#cluster;
    const { current } = cluster;
    for (const member of current) member.advertiseVersion = CURRENT_VERSION;
    for (const member of current) cluster.start(member);
    // A member that fails to store its ID serves without one until its next attempt.
    this.#expect("the cluster does not start", () =>
      current.every(({ running }) => running?.host.member.isPublished && running.server.history?.id !== 0n),
    );
    return clientSideOf(cluster);
  }

  #takeSteps(): void {
    const random = this.#random;
    for (let steps = random.below(MAX_STEPS); steps > 0; steps--) {
      const [holder] = this.#clients.holders;
      const dice = random.below(4);
      if (dice === 0) this.#side.reset(random.pick(this.#cluster.current).id);
      else if (dice === 1) this.#put(1);
      else if (dice === 2 || holder === undefined) this.#contend();
      else this.#release(holder);
    }
  }

  #contend(): void {
    const before = this.#queue().length;
    this.#clients.contend();
    this.#expect("a contender does not join the queue", () => this.#queue().length > before);
  }

  #register(name: string): void {
    this.#clients.register(name);
    this.#expect("a key is not registered", () => this.#clients.registrations.has(name));
  }

  #release({ session }: Hold): void {
    session.stop(RELEASED);
    this.#revoke(session.id);
  }

  #revoke(lease: bigint): void {
    // The lease may be gone already.
    operationOf(persistentCall(this.#operator, LeaseService.leaseRevoke, { ID: lease }))(() => {});
    this.#expect("a lease is not revoked", () => this.#queue().every((row) => row.lease !== lease));
  }

  /** Returns the last revision. */
  #put(count: number): number {
    let revision = 0;
    let pending = count;
    for (let i = 0; i < count; i++) {
      const key = encodeUtf8(`${DATA_PREFIX}${this.#random.below(KEYS)}`);
      const put = newPutRequest({ key, value: encodeUtf8(String(this.#puts++)) });
      run(persistentCall(this.#operator, KVService.put, put), this.#side, ({ header }) => {
        revision = Math.max(revision, header?.revision ?? 0);
        pending--;
      });
    }
    this.#expect("a put does not complete", () => pending === 0);
    return revision;
  }

  #save(): Backup {
    this.#expect("there is no leader", () => this.#cluster.leader !== undefined);
    const { backend, machine } = this.#cluster.leader!.running!.host;
    return { rows: withoutMembers(backend), revision: machine.parts.store.currentRev };
  }

  #restore(backup: Backup, bump: number): void {
    const old = this.#cluster;
    for (const member of old.current) {
      old.crash(member, "kill");
      this.#side.processEnded(member.id);
    }
    operationOf(this.#operator.close())(() => {});
    this.#cluster = siblingOf(old);
    for (const member of this.#cluster.current) member.replaceDisk(restoredDisk(member, backup, bump));
    this.#side = this.#start();
    this.#operator = this.#clients.connect(() => this.#side);
  }

  /** The watch is told of the bump's compaction only if neither a history ID nor the term shows the restore first. */
  #checkWatch(bump: number): void {
    const clients = this.#clients;
    const lostTerm = clients.watchTerm;
    this.#expect("a watch continues in another history", () => clients.watchError !== undefined);
    const term = Math.max(...this.#cluster.current.map(({ running }) => running?.host.member.term ?? 0));
    const expected = bump === 0 || this.#hasIds || term <= lostTerm - 2 ? "ClusterChanged" : "Compacted";
    const code = clients.watchError?.code;
    if (code !== expected) throwViolation(`a watch fails with ${code} instead of ${expected}`);
  }

  #checkView(): void {
    const { view } = this.#clients;
    this.#put(1);
    const rows = this.#call(KVService.range, newRangeRequest(prefixed(DATA_PREFIX))).kvs;
    const isEqual = (row: KeyValue): boolean => equalBytes(row.value, view.get(row.key)?.value ?? row.key);
    this.#expect("a view differs from the restored keys", () => view.size === rows.length && rows.every(isEqual));
  }

  /** Passes the lock on until nobody waits. Keys that the restore has brought back are revoked in their turn. */
  #checkLock(): void {
    const clients = this.#clients;
    const isFirst = ({ key }: Hold): boolean => equalBytes(key, this.#queue()[0]?.key ?? new Uint8Array(0));
    for (;;) {
      this.#expect("a holder keeps a lock although its key is not the oldest", () => clients.holders.every(isFirst));
      if (clients.waiters === 0) return;
      this.#expect("a waiter does not get a free lock", () => clients.holds.some(isFirst));
      this.#release(clients.holds.find(isFirst)!);
    }
  }

  #checkRegistrations(): void {
    for (const [name, kept] of this.#clients.registrations) {
      const key = encodeUtf8(name);
      const isOwn = ({ value, lease }: KeyValue): boolean => equalBytes(value, key) && lease === kept.lease;
      const isBack = (): boolean => kept.isCurrent && this.#stored(newRangeRequest({ key })).some(isOwn);
      this.#expect(`the registration of ${name} does not come back`, isBack);
    }
  }

  /** The lock's keys, oldest first. */
  #queue(): readonly KeyValue[] {
    return this.#stored(QUEUE);
  }

  /** Reads at the most advanced member. */
  #stored(request: RangeRequest): readonly KeyValue[] {
    const stores = this.#cluster.current.flatMap(({ running }) => running?.host.machine.parts.store ?? []);
    const store = stores.reduce((a, b) => (b.currentRev > a.currentRev ? b : a));
    return store.range(request).rows.map(decodeKeyValue);
  }

  #call<Req, Res>(method: RpcMethod<Req, Res>, request: Req): Res {
    const responses: Res[] = [];
    run(persistentCall(this.#operator, method, request), this.#side, (response) => responses.push(response));
    this.#expect(`${method.path} does not complete`, () => responses.length > 0);
    return responses[0]!;
  }

  #expect(problem: string, isDone: () => boolean): void {
    if (!runUntil(this.#cluster, isDone)) throwViolation(`${problem}, after ${MAX_WAIT_MS / 1_000} s`);
  }
}

function throwViolation(sentence: string): never {
  throw new RuleBroken("C27 restore", sentence);
}
