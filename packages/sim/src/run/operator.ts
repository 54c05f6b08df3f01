/**
 * The operator of a simulated cluster: adds, promotes, removes and replaces members through the API of the cluster, as a person does: looks
 * at the list of members, does the next thing, looks again. One task at a time; one that does not get done is given up. It owns which slot
 * a new member is on its way to.
 */
import { ClusterService, type Member, newMemberAddRequest, newMemberListRequest } from "@quorate/proto";
import type { Connection } from "../client/client-world.ts";
import type { SimMember } from "../member/sim-member.ts";
import type { Cluster } from "./cluster.ts";
import type { Slot } from "./plan.ts";

type Task =
  /** A new member in a free slot. */
  | { readonly kind: "add"; readonly slot: Slot; readonly peerUrl: string; readonly isLearner: boolean }
  | { readonly kind: "promote"; readonly id: bigint }
  | { readonly kind: "remove"; readonly id: bigint };

const CALL_TIMEOUT_MS = 3_000;
const PAUSE_MS = 500;
/** How long the operator tries. */
const PATIENCE_MS = 20_000;
/** A replacement that could not be made is asked for again after so long. */
const TRY_AGAIN_MS = 2_000;
/** Tasks that wait, and the one under way; more are dropped. */
const MAX_TASKS = 8;

export class Operator {
  readonly #cluster: Cluster;
  readonly #connect: (member: bigint) => Connection;
  /** The first is under way. */
  readonly #tasks: Task[] = [];
  #sinceMs = 0;
  #isOff = false;
  /** A member is joining by itself, and tasks wait for it. */
  #isStandingBy = false;
  /** A slot that a new member is on its way to. */
  #awaited: Slot | undefined;

  constructor(cluster: Cluster, connect: (member: bigint) => Connection) {
    this.#cluster = cluster;
    this.#connect = connect;
    cluster.onLost = (member) => this.replace(member);
    cluster.isOperatorBusy = () => this.#isStandingBy || this.#tasks.length > 0;
  }

  /** Does nothing new; what is under way is given up at its next step. */
  stop(): void {
    this.#isOff = true;
  }

  /** Starts no task until the returned function is called. Only while no task is under way. */
  standBy(): () => void {
    this.#isStandingBy = true;
    return () => {
      this.#isStandingBy = false;
      this.#begin();
    };
  }

  /** A new member in a free slot. */
  add(isLearner: boolean): boolean {
    const slot = this.#cluster.roster.freeSlot;
    return slot !== undefined && this.#addIn(slot, isLearner);
  }

  /** Makes a voter of the first learner that is as it should be. */
  promote(): boolean {
    const learner = this.someLearner(0);
    return learner !== undefined && this.#ask({ kind: "promote", id: learner.id });
  }

  remove({ id }: SimMember): boolean {
    const { configuration, atlas } = this.#cluster;
    const left = [...configuration.voters].filter((voter) => voter !== id);
    return left.length > 0 && atlas.canDecide(left) && this.#ask({ kind: "remove", id });
  }

  /** Takes a ruined member out of the cluster and puts a new one in its place. */
  replace(member: SimMember): void {
    const { configuration, queue } = this.#cluster;
    const { id } = member;
    if (!configuration.voters.has(id) && !configuration.learners.has(id)) this.#cluster.dismiss(id);
    else if (!this.#ask({ kind: "remove", id })) queue.after(TRY_AGAIN_MS, () => this.replace(member));
  }

  /** A learner whose directory nobody has touched. */
  someLearner(nth: number): SimMember | undefined {
    const cluster = this.#cluster;
    const learners = cluster.current.filter((m) => cluster.isLearner(m) && !m.isLost && !cluster.isRolledBack(m));
    return learners[nth % Math.max(1, learners.length)];
  }

  /** Hands leadership to a follower. */
  transfer(nth: number): boolean {
    const { leader, current } = this.#cluster;
    const others = current.filter((member) => member !== leader && member.isUp);
    const target = others[nth % Math.max(1, others.length)];
    if (leader?.running === undefined || target === undefined) return false;
    leader.running.server.leadership?.noteManualTransfer();
    leader.running.server.moveLeader(target.id, () => undefined);
    return true;
  }

  #addIn(slot: Slot, isLearner: boolean): boolean {
    if (this.#awaited !== undefined) return false;
    const peerUrl = this.#cluster.roster.peerUrl(slot);
    if (!this.#ask({ kind: "add", slot, peerUrl, isLearner })) return false;
    this.#awaited = slot;
    return true;
  }

  /** Takes a task on; false where too many wait. */
  #ask(task: Task): boolean {
    if (this.#isOff || this.#tasks.length >= MAX_TASKS) return false;
    if (this.#tasks.push(task) === 1) this.#begin();
    return true;
  }

  #begin(): void {
    const [task] = this.#tasks;
    this.#sinceMs = this.#cluster.queue.nowMs;
    if (task !== undefined && !this.#isStandingBy) this.#look(task);
  }

  #end(task: Task, isDone: boolean): void {
    this.#tasks.shift();
    if (!isDone) this.#givenUp(task);
    this.#begin();
  }

  #givenUp(task: Task): void {
    if (task.kind === "add") this.#awaited = undefined;
    const { roster, atlas, isHealing, queue } = this.#cluster;
    const member = task.kind === "remove" ? roster.byId(task.id) : undefined;
    if (member === undefined || !atlas.isDamaged(member.id) || isHealing) return;
    queue.after(TRY_AGAIN_MS, () => this.replace(member));
  }

  #again(task: Task): void {
    const { queue } = this.#cluster;
    queue.after(PAUSE_MS, () => {
      if (this.#isOff || queue.nowMs - this.#sinceMs > PATIENCE_MS) this.#end(task, false);
      else this.#look(task);
    });
  }

  #look(task: Task): void {
    const via = this.connection();
    if (via === undefined) return this.#again(task);
    via.unary(ClusterService.memberList, newMemberListRequest({ linearizable: true }), CALL_TIMEOUT_MS, (end) => {
      if (end.kind === "failed") return this.#again(task);
      if (this.#isReached(task, end.response.members)) return this.#end(task, true);
      // What the answer says is no matter: the list tells.
      this.#act(task, () => this.#again(task));
    });
  }

  /** Whether the list shows what the task wants, or that it cannot be had any more. */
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
    if (task.kind === "promote") via.unary(ClusterService.memberPromote, { ID: task.id }, CALL_TIMEOUT_MS, done);
    else if (task.kind === "remove") via.unary(ClusterService.memberRemove, { ID: task.id }, CALL_TIMEOUT_MS, done);
    else {
      const request = newMemberAddRequest({ peerURLs: [task.peerUrl], isLearner: task.isLearner });
      via.unary(ClusterService.memberAdd, request, CALL_TIMEOUT_MS, (end) => {
        const id = end.kind === "ok" ? end.response.member?.ID : undefined;
        if (id !== undefined) this.#added(task.slot, id);
        done();
      });
    }
  }

  /** The cluster has taken this member in: it may start. Found out more than once, and the next one may be on its way by then. */
  #added(slot: Slot, id: bigint): void {
    if (this.#awaited === slot) this.#awaited = undefined;
    this.#cluster.admit(slot, id);
  }

  /** The cluster has this member no more. Who was ruined gets a successor. */
  #removed(id: bigint): void {
    const { roster, atlas } = this.#cluster;
    const member = roster.byId(id);
    this.#cluster.dismiss(id);
    if (member !== undefined && atlas.isDamaged(id) && roster.inSlot(member.slot) === undefined)
      this.#addIn(member.slot, false);
  }

  /** To any member that is up. */
  connection(): Connection | undefined {
    const up = this.#cluster.current.filter(({ isUp }) => isUp);
    return up.length === 0 ? undefined : this.#connect(this.#cluster.randomOf("operator").pick(up).id);
  }
}
