/**
 * The simulated operator. It adds, promotes, removes and replaces members through the cluster API: it lists the
 * members, takes the next step, and lists them again. Tasks run one at a time, and are abandoned after a timeout.
 */
import { ClusterService, type Member, newMemberAddRequest, newMemberListRequest } from "@quorate/proto";
import type { Connection } from "../client/client-world.ts";
import type { SimMember } from "../member/sim-member.ts";
import type { Slot } from "../plan/plan.ts";
import type { Cluster } from "./cluster.ts";

type Task =
  /** Adds a member in a free slot. */
  | { readonly kind: "add"; readonly slot: Slot; readonly peerUrl: string; readonly isLearner: boolean }
  | { readonly kind: "promote"; readonly id: bigint }
  | { readonly kind: "remove"; readonly id: bigint };

const CALL_TIMEOUT_MS = 3_000;
const PAUSE_MS = 500;
const GIVE_UP_AFTER_MS = 20_000;
/** The delay before a failed replacement is retried. */
const TRY_AGAIN_MS = 2_000;
/** Including the running task. Further ones are dropped. */
const MAX_TASKS = 8;

export class Operator {
  readonly #cluster: Cluster;
  readonly #connect: (member: bigint) => Connection;
  /** The first one is running. */
  readonly #tasks: Task[] = [];
  readonly #timeoutMs: number;
  #sinceMs = 0;
  #isStopped = false;
  /** A member is joining by itself, and tasks wait for it. */
  #isStandingBy = false;
  /** The slot that is reserved for a member being added. */
  #reservedSlot: Slot | undefined;

  constructor(cluster: Cluster, connect: (member: bigint) => Connection) {
    this.#cluster = cluster;
    this.#connect = connect;
    this.#timeoutMs = CALL_TIMEOUT_MS + cluster.slackMs;
    cluster.onLost = (member) => this.replace(member);
    cluster.isOperatorBusy = () => this.#isStandingBy || this.#tasks.length > 0;
  }

  /** Accepts no more tasks. The running one is abandoned at its next step. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Starts no task until the returned function is called. Call it only while no task is running. */
  standBy(): () => void {
    this.#isStandingBy = true;
    return () => {
      this.#isStandingBy = false;
      this.#begin();
    };
  }

  /** Adds a member in a free slot. */
  add(isLearner: boolean): boolean {
    const slot = this.#cluster.roster.freeSlot;
    return slot !== undefined && this.#addIn(slot, isLearner);
  }

  /** Promotes the first intact learner. */
  promote(): boolean {
    const learner = this.someLearner(0);
    return learner !== undefined && this.#enqueue({ kind: "promote", id: learner.id });
  }

  remove({ id }: SimMember): boolean {
    const { configuration, atlas } = this.#cluster;
    const left = [...configuration.voters].filter((voter) => voter !== id);
    return left.length > 0 && atlas.canDecide(left) && this.#enqueue({ kind: "remove", id });
  }

  /** Removes a damaged member and adds a new one in its slot. */
  replace(member: SimMember): void {
    const { configuration, queue } = this.#cluster;
    const { id } = member;
    if (!configuration.voters.has(id) && !configuration.learners.has(id)) this.#cluster.dismiss(id);
    else if (!this.#enqueue({ kind: "remove", id })) queue.after(TRY_AGAIN_MS, () => this.replace(member));
  }

  /** A plain learner whose data directory is intact. */
  someLearner(nth: number): SimMember | undefined {
    const cluster = this.#cluster;
    const learners = cluster.roster.withoutReplicas.filter(
      (m) => cluster.isLearner(m) && !m.isLost && !cluster.isRolledBack(m),
    );
    return learners[nth % Math.max(1, learners.length)];
  }

  /** Transfers leadership to a follower. */
  transfer(nth: number): boolean {
    const { leader, current } = this.#cluster;
    const others = current.filter((member) => member !== leader && member.isUp);
    const target = others[nth % Math.max(1, others.length)];
    if (leader?.running === undefined || target === undefined) return false;
    leader.running.server.moveLeader(target.id, () => undefined);
    return true;
  }

  #addIn(slot: Slot, isLearner: boolean): boolean {
    if (this.#reservedSlot !== undefined) return false;
    const peerUrl = this.#cluster.roster.peerUrl(slot);
    if (!this.#enqueue({ kind: "add", slot, peerUrl, isLearner })) return false;
    this.#reservedSlot = slot;
    return true;
  }

  /** Returns false if the queue is full or the operator has stopped. */
  #enqueue(task: Task): boolean {
    if (this.#isStopped || this.#tasks.length >= MAX_TASKS) return false;
    if (this.#tasks.push(task) === 1) this.#begin();
    return true;
  }

  #begin(): void {
    const [task] = this.#tasks;
    this.#sinceMs = this.#cluster.queue.nowMs;
    if (task !== undefined && !this.#isStandingBy) this.#poll(task);
  }

  #end(task: Task, isDone: boolean): void {
    this.#tasks.shift();
    if (!isDone) this.#abandon(task);
    this.#begin();
  }

  #abandon(task: Task): void {
    if (task.kind === "add") this.#reservedSlot = undefined;
    const { roster, atlas, isHealing, queue } = this.#cluster;
    const member = task.kind === "remove" ? roster.byId(task.id) : undefined;
    if (member === undefined || !atlas.isDamaged(member.id) || isHealing) return;
    queue.after(TRY_AGAIN_MS, () => this.replace(member));
  }

  #retry(task: Task): void {
    const { queue } = this.#cluster;
    queue.after(PAUSE_MS, () => {
      if (this.#isStopped || queue.nowMs - this.#sinceMs > GIVE_UP_AFTER_MS) this.#end(task, false);
      else this.#poll(task);
    });
  }

  #poll(task: Task): void {
    const via = this.connection();
    if (via === undefined) return this.#retry(task);
    via.unary(ClusterService.memberList, newMemberListRequest({ linearizable: true }), this.#timeoutMs, (end) => {
      if (end.kind === "failed") return this.#retry(task);
      if (this.#isReached(task, end.response.members)) return this.#end(task, true);
      // The response is ignored: the next member list shows the result.
      this.#act(task, () => this.#retry(task));
    });
  }

  /** Whether the member list shows that the task is done, or has become moot. */
  #isReached(task: Task, members: readonly Member[]): boolean {
    switch (task.kind) {
      case "add": {
        const found = members.find(({ peerURLs }) => peerURLs[0] === task.peerUrl);
        if (found !== undefined) this.#added(task.slot, found.ID);
        return found !== undefined;
      }
      case "promote":
        return members.every(({ ID, isLearner }) => ID !== task.id || !isLearner);
      case "remove": {
        const isGone = members.every(({ ID }) => ID !== task.id);
        if (isGone) this.#removed(task.id);
        return isGone;
      }
    }
  }

  #act(task: Task, done: () => void): void {
    const via = this.connection();
    if (via === undefined) return done();
    if (task.kind === "promote") via.unary(ClusterService.memberPromote, { ID: task.id }, this.#timeoutMs, done);
    else if (task.kind === "remove") via.unary(ClusterService.memberRemove, { ID: task.id }, this.#timeoutMs, done);
    else {
      const request = newMemberAddRequest({ peerURLs: [task.peerUrl], isLearner: task.isLearner });
      via.unary(ClusterService.memberAdd, request, this.#timeoutMs, (end) => {
        const id = end.kind === "ok" ? end.response.member?.ID : undefined;
        if (id !== undefined) this.#added(task.slot, id);
        done();
      });
    }
  }

  /** The member has been added and may start. This can be called repeatedly, even after the next addition has begun. */
  #added(slot: Slot, id: bigint): void {
    if (this.#reservedSlot === slot) this.#reservedSlot = undefined;
    this.#cluster.admit(slot, id);
  }

  /** The member has been removed. A damaged one gets a replacement, but a replica joins again by itself. */
  #removed(id: bigint): void {
    const { roster, atlas } = this.#cluster;
    const member = roster.byId(id);
    this.#cluster.dismiss(id);
    if (roster.isReplica(id)) return;
    if (member !== undefined && atlas.isDamaged(id) && roster.inSlot(member.slot) === undefined)
      this.#addIn(member.slot, false);
  }

  connectionTo(id: bigint): Connection {
    return this.#connect(id);
  }

  /** A connection to a random running member. */
  connection(): Connection | undefined {
    const up = this.#cluster.current.filter(({ isUp }) => isUp);
    return up.length === 0 ? undefined : this.#connect(this.#cluster.randomOf("operator").pick(up).id);
  }
}
