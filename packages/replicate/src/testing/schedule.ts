/**
 * One random schedule for whole replicas: clients write, retry and read while replicas crash, lose their disks, are
 * replaced and upgraded, and save and restore snapshots slowly. Nothing acknowledged may be lost, and nothing may be
 * applied twice. Some schedules then lose the whole cluster, and continue from a backup or from one survivor, whose
 * files may be damaged.
 */
import { assert, hasCode, messageOf, Prng } from "@quorate/base";
import { EntryType, type Message, MessageType } from "@quorate/proto";
import { jsonCodec } from "../codec.ts";
import { decodeCommand } from "../command-codec.ts";
import { Rejection } from "../errors.ts";
import { fromJson } from "../json.ts";
import type { StoredReplica } from "../offline.ts";
import type { OpenStorage } from "../ports.ts";
import { inspectReplica } from "../recover.ts";
import type { LeaderTerm, Replica, ReplicaEnd } from "../replica.ts";
import { type Disk, World } from "../simulation/world.ts";
import { collect } from "../state-stream.ts";
import { ArchivingDisk } from "./archiving-disk.ts";
import { type Command, type Hooks, Journal } from "./journal.ts";

const STEPS = 150;
const FIRST = [1, 2, 3];
const MAX_ID = 7;

type Running = { readonly replica: Replica<number, Command>; readonly journal: Journal };

/** Event counts, with which the test checks that the schedules cover every case. */
export type Tally = Record<
  | "acknowledged"
  | "reads"
  | "retries"
  | "crashes"
  | "refusedWipes"
  | "promotions"
  | "removals"
  | "newCommands"
  | "restores"
  | "failedSnapshots"
  | "taskCommands"
  | "earlyCalls"
  | "rebuiltSurvivors"
  | "corruptSurvivors"
  | "recoveries"
  | "restoredBackups",
  number
>;

const url = (id: number): string => `http://10.0.0.${id}:7000`;
const membersOf = (ids: readonly number[]): Record<number, string> =>
  Object.fromEntries(ids.map((id) => [id, url(id)]));

class Schedule {
  readonly #prng: Prng;
  readonly #world: World;
  readonly #tally: Tally;
  /** The running replicas by id. The value is undefined while a replica is starting. */
  readonly #running = new Map<number, Running | undefined>();
  /** The ids of all past, present and requested members. */
  #ids = [...FIRST];
  /** The members with which the current cluster began. */
  #first = FIRST;
  #disasters = 0;
  /** The newest leader task of each running replica, also after it has ended. */
  readonly #tasks = new Map<number, LeaderTerm<number, Command>>();
  readonly #downSinceMs = new Map<number, number>();
  readonly #versions = new Map<number, number>();
  /** The original disks of wiped replicas. They are put back when the faults end. */
  readonly #lostDisks = new Map<number, Disk>();
  readonly #acknowledged = new Map<number, number>();
  readonly #withoutEffect: number[] = [];
  readonly #toRetry: Command[] = [];
  readonly #problems: string[] = [];
  readonly #snapshotEvery: number;
  /** Two of the first members stay. last-voter.test.ts has the step from two voters to one. */
  #removable: number;
  #last = 0;
  #loss = 0;

  constructor(prng: Prng, tally: Tally) {
    this.#prng = prng;
    this.#tally = tally;
    this.#world = new World(prng.fork("world"), () => new ArchivingDisk());
    this.#removable = prng.pick(FIRST);
    this.#snapshotEvery = prng.pick([3, 10, 40]);
    // Raft relies on the transport's report for a snapshot, so those are not dropped here.
    this.#world.filter = (message) => {
      this.#checkTerms(message);
      return message.snapshot === undefined && prng.chance(this.#loss) ? undefined : message;
    };
  }

  async run(): Promise<void> {
    if (this.#prng.chance(0.2)) await this.#growFromOne();
    else for (const id of FIRST) this.#start(id);
    await this.#world.pass(0);
    await this.#steps(STEPS);
    this.#check(await this.#heal());
    while (this.#prng.chance(0.3)) {
      await this.#steps(this.#prng.below(STEPS / 3));
      await (this.#prng.chance(0.5) ? this.#recover() : this.#restore());
      await this.#steps(STEPS / 3);
      this.#check(await this.#heal());
    }
  }

  /**
   * Begins with one replica, whose snapshot lacks the two that join it. That replica is then upgraded, possibly while
   * another is down.
   */
  async #growFromOne(): Promise<void> {
    this.#first = [1];
    this.#removable = 1;
    this.#ids = [];
    for (const id of FIRST) {
      const founder = this.#running.get(1)?.replica;
      if (id === 2) await this.#world.until(founder!.snapshot().catch(ignore));
      if (id > 1) await this.#world.until(founder!.addMember(id, url(id)));
      this.#ids.push(id);
      this.#versions.set(id, 1);
      this.#start(id);
      await this.#heal();
    }
    if (this.#prng.chance(0.5)) await this.#kill(this.#prng.pick([2, 3]));
    await this.#upgrade(1);
    // Leave time for a slow restore and for the first call, before the random steps start the other replica again.
    for (let n = 0; n < 30; n++) await this.#world.pass(100);
  }

  /** Makes a call that depends on the members, before the replica has applied the log after its snapshot. */
  #callEarly(running: Running): void {
    this.#tally.earlyCalls++;
    const isOtherDown = FIRST.some((id) => id !== this.#removable && this.#downSinceMs.has(id));
    if (isOtherDown && this.#ids.length === FIRST.length) this.#remove(running, this.#removable);
    else this.#send(running, { n: ++this.#last, isNew: true, isRejected: false });
  }

  /** While no fourth member was ever added, a removal must leave no voter that has been down since the call. */
  #remove({ replica }: Running, leaving: number): void {
    const calledMs = this.#world.nowMs;
    replica.removeMember(leaving).then(() => {
      this.#tally.removals++;
      const { members = {}, learners = [] } = replica.status() ?? {};
      const isDeadVoter = (id: number): boolean =>
        id in members && !learners.includes(id) && (this.#downSinceMs.get(id) ?? calledMs) < calledMs;
      if (this.#ids.length === FIRST.length && FIRST.some(isDeadVoter))
        this.#problems.push(`removing member ${leaving} left no quorum`);
    }, ignore);
  }

  async #steps(count: number): Promise<void> {
    for (let step = 0; step < count; step++) {
      await this.#act(this.#prng.pick(this.#ids));
      await this.#world.pass(this.#prng.below(120));
    }
  }

  get #cluster(): string {
    return `cluster-${this.#disasters}`;
  }

  /** The newest of all logs has every acknowledged command. Any other has at least what its replica had applied. */
  async #recover(): Promise<void> {
    const running = new Map(this.#running);
    for (const id of this.#ids) await this.#kill(id);
    const survivors = [];
    for (const [id, disk] of new Map([...this.#world.disks, ...this.#lostDisks])) {
      const from = { id, cluster: this.#cluster, storage: disk.offline };
      const end = await inspectReplica(from).catch(ignore);
      if (end === undefined) continue;
      survivors.push({ from, ...end });
      await this.#checkDamaged(from, disk as ArchivingDisk);
    }
    const [newest] = survivors.toSorted((a, b) => b.term - a.term || b.index - a.index);
    const { from } = this.#prng.pick(survivors);
    const applied = running.get(from.id)?.journal.commands.length ?? 0;
    this.#beginCluster([1], from === newest?.from ? Number.POSITIVE_INFINITY : applied);
    const place = { id: 1, members: membersOf([1]), cluster: this.#cluster };
    await this.#world.recover({ ...place, from, machine: new Journal(2, {}), codec: jsonCodec<Command>() });
    this.#tally.recoveries++;
  }

  async #checkDamaged(from: StoredReplica, disk: ArchivingDisk): Promise<void> {
    const recover = async (storage: OpenStorage): Promise<string> => {
      const machine = new Journal(2, {});
      const options = { id: 1, members: membersOf([1]), cluster: "trial", machine, codec: jsonCodec<Command>() };
      const { index } = await new World(this.#prng).recover({ ...options, from: { ...from, storage } });
      return `${index}: ${machine.digest()}`;
    };
    const damaged = await recover(disk.damaged(this.#prng)).catch((error: unknown) =>
      assert(hasCode(error, "Corrupt"), messageOf(error)),
    );
    assert(
      damaged === undefined || damaged === (await recover(from.storage)),
      "a damaged survivor gives all that it held, or an error",
    );
    this.#tally[damaged === undefined ? "corruptSurvivors" : "rebuiltSurvivors"]++;
  }

  async #restore(): Promise<void> {
    const source = this.#running.get(this.#prng.pick(this.#ids));
    const applied = source?.journal.commands.length ?? 0;
    const backup = source && (await this.#world.until(collect(source.replica.backup()).catch(ignore)));
    if (!backup) return;
    await this.#steps(this.#prng.below(10));
    for (const id of this.#ids) await this.#kill(id);
    this.#beginCluster(FIRST, applied);
    for (const id of FIRST)
      await this.#world.restore({ id, members: membersOf(FIRST), cluster: this.#cluster, backup });
    this.#tally.restoredBackups++;
  }

  /**
   * @param kept The number of commands that the new cluster must have.
   */
  #beginCluster(first: number[], kept: number): void {
    this.#reconnect(0);
    this.#disasters++;
    this.#first = first;
    this.#ids = [...first];
    this.#world.disks.clear();
    this.#lostDisks.clear();
    for (const id of FIRST) this.#versions.set(id, 2);
    // The new cluster must recognize the ids of the commands that it has, and apply the lost ones.
    for (const n of [...this.#acknowledged.keys()].slice(-6))
      if (n % 2 === 0) this.#toRetry.push({ n, isRejected: false });
    for (const [n, position] of this.#acknowledged) if (position > kept) this.#acknowledged.delete(n);
  }

  /** A forwarded entry has term 0, so this also finds a command of the leader task that is forwarded. */
  #checkTerms({ entries, type }: Message): void {
    if (type !== MessageType.MsgApp && type !== MessageType.MsgProp) return;
    for (const entry of entries) {
      if (entry.type !== EntryType.EntryNormal || !entry.data?.length) continue;
      const { n, term = entry.term } = fromJson(decodeCommand(entry.data).command) as Command;
      if (term !== entry.term) this.#problems.push(`command ${n} of term ${term} has an entry of term ${entry.term}`);
    }
  }

  #writeAsLeader({ term, propose }: LeaderTerm<number, Command>): void {
    // Use an odd number, as every command without an id does.
    const n = -1 - 2 * ++this.#last;
    const acknowledged = (position: number): void => {
      this.#acknowledged.set(n, position);
      this.#tally.taskCommands++;
    };
    propose({ n, term }).then(acknowledged, (error) => hasCode(error, "OutcomeUnknown") || this.#withoutEffect.push(n));
  }

  async #act(id: number): Promise<void> {
    const prng = this.#prng;
    const running = this.#running.get(id);
    if (prng.chance(0.005)) for (const each of this.#ids) await this.#kill(each);
    else if (!this.#running.has(id)) prng.chance(0.5) && this.#start(id);
    else if (prng.chance(0.03)) await this.#kill(id);
    else if (running === undefined) return;
    else if (prng.chance(0.04)) await this.#wipe(id);
    else if (prng.chance(0.1) && running.journal.version === 1) await this.#upgrade(id);
    else if (prng.chance(0.015)) this.#world.network.cut(id);
    else if (prng.chance(0.08)) this.#reconnect(prng.pick([0, 0, 0.1]));
    else if (prng.chance(0.07)) this.#changeMembers(running);
    else if (prng.chance(0.2)) this.#read(running);
    else if (this.#tasks.has(id) && prng.chance(0.3)) this.#writeAsLeader(this.#tasks.get(id)!);
    else for (let n = prng.below(3); n >= 0; n--) this.#write(running);
  }

  #hooksOf(id: number): Hooks {
    const pause = async (): Promise<void> => {
      if (this.#prng.chance(0.4)) await this.#world.sleep(id, this.#prng.below(1_500));
    };
    return {
      apply: () => this.#world.spend(this.#prng.pick([0, 0, 0, 5])),
      snapshot: () => {
        if (!this.#prng.chance(0.05)) return pause();
        this.#tally.failedSnapshots++;
        throw new Error("the database is locked");
      },
      restore: () => {
        this.#tally.restores++;
        return pause();
      },
    };
  }

  #start(id: number): void {
    const isFirst = this.#first.includes(id);
    const journal = new Journal(this.#versions.get(id) ?? (isFirst ? 1 : 2), this.#hooksOf(id));
    const options = {
      id,
      members: membersOf(isFirst ? this.#first : this.#ids),
      cluster: this.#cluster,
      join: !isFirst,
      timeoutMs: 1_500,
      digestEvery: 5,
      leaderTask: (leader: LeaderTerm<number, Command>) => this.#tasks.set(id, leader),
    };
    const started = (replica: Replica<number, Command>): void => {
      this.#running.set(id, { replica, journal });
      void replica.ended.then((end) => this.#ended(id, end));
      if (replica.status()?.snapshot !== undefined && this.#prng.chance(0.8)) this.#callEarly({ replica, journal });
    };
    this.#downSinceMs.delete(id);
    this.#running.set(id, undefined);
    this.#world
      .start({ ...options, machine: journal, codec: jsonCodec<Command>(), snapshotEvery: this.#snapshotEvery })
      .then(started, (error: Error) => this.#ended(id, { reason: "failed", error }));
  }

  #ended(id: number, end: ReplicaEnd): void {
    if (end.reason === "removed") return;
    if (end.reason === "failed" && hasCode(end.error, "LostData") && this.#lostDisks.has(id))
      this.#tally.refusedWipes++;
    else this.#problems.push(`replica ${id} ended: ${end.reason === "failed" ? end.error.stack : end.reason}`);
  }

  async #kill(id: number): Promise<void> {
    this.#tally.crashes++;
    this.#downSinceMs.set(id, this.#world.nowMs);
    this.#running.delete(id);
    this.#tasks.delete(id);
    await this.#world.kill(id);
    if (this.#prng.chance(0.7)) this.#world.reportDown(id);
  }

  /** Wipes one disk at a time, and only of a replica that all others have on record: otherwise nobody can detect it. */
  async #wipe(id: number): Promise<void> {
    const disk = this.#world.disks.get(id);
    if (disk === undefined || this.#lostDisks.size > 0) return;
    // The only first member would begin a new cluster without asking anybody.
    if (this.#first.length === 1 && id === 1) return;
    for (const other of this.#ids) if (other !== id && !(await this.#hasOnRecord(other, id))) return;
    await this.#kill(id);
    this.#lostDisks.set(id, disk);
    this.#world.disks.delete(id);
  }

  async #hasOnRecord(holder: number, id: number): Promise<boolean> {
    const storage = await this.#world.disks.get(holder)?.open(undefined as never);
    return new TextDecoder().decode(storage?.restored.peerInfo).includes(`["${id}",{"disk"`);
  }

  async #upgrade(id: number): Promise<void> {
    await this.#kill(id);
    this.#versions.set(id, 2);
    this.#start(id);
  }

  #reconnect(loss: number): void {
    this.#loss = loss;
    for (const id of this.#ids) this.#world.network.heal(id);
  }

  #changeMembers(running: Running): void {
    const { replica } = running;
    const members = Object.keys(replica.status()?.members ?? {}).map(Number);
    const id = this.#ids.length + 1;
    if (members.length > 3 || this.#lostDisks.size > 0) {
      const [leaving = this.#prng.pick(this.#ids)] = [...this.#lostDisks.keys()].filter((lost) =>
        members.includes(lost),
      );
      if (FIRST.includes(leaving) && leaving !== this.#removable) return;
      this.#remove(running, leaving);
    } else if (id <= MAX_ID) {
      this.#ids.push(id);
      replica.addMember(id, url(id)).catch(ignore);
    }
  }

  #write(running: Running): void {
    const retried = this.#toRetry.pop();
    if (retried !== undefined) this.#tally.retries++;
    const command = retried ?? { n: ++this.#last, isNew: this.#prng.chance(0.15), isRejected: this.#prng.chance(0.1) };
    this.#send(running, command);
  }

  #send({ replica }: Running, command: Command): void {
    const { n, isNew } = command;
    const id = n % 2 === 0 ? `job-${n}` : undefined;
    // A client may retry at any time, such as after its own connection broke.
    if (id !== undefined && this.#prng.chance(0.2)) this.#toRetry.unshift(command);
    const acknowledged = (position: number): void => {
      if ((this.#acknowledged.get(n) ?? position) !== position) this.#problems.push(`command ${n} had two results`);
      this.#acknowledged.set(n, position);
      this.#tally.acknowledged++;
      if (isNew) this.#tally.newCommands++;
    };
    replica.propose(command, { id, version: isNew ? 2 : undefined }).then(acknowledged, (error: unknown) => {
      if (
        error instanceof Rejection !== (command.isRejected && !("code" in (error as object))) ||
        hasCode(error, "AlreadyApplied")
      )
        this.#problems.push(`command ${n} failed with: ${messageOf(error)}`);
      if (hasCode(error, "OutcomeUnknown") && id !== undefined) this.#toRetry.push(command);
      else if (!hasCode(error, "OutcomeUnknown") && id === undefined) this.#withoutEffect.push(n);
    });
  }

  #read({ replica, journal }: Running): void {
    const before = [...this.#acknowledged];
    replica.read().then(() => {
      this.#tally.reads++;
      const missing = before.find(([n, position]) => journal.commands[position - 1] !== n);
      if (missing !== undefined) this.#problems.push(`a read misses command ${missing[0]}`);
    }, ignore);
  }

  /** Ends all faults, and returns the journals of the members once they have caught up. */
  async #heal(): Promise<(readonly number[])[]> {
    this.#reconnect(0);
    for (const [id, disk] of this.#lostDisks) {
      await this.#kill(id);
      this.#world.disks.set(id, disk);
    }
    this.#lostDisks.clear();
    for (const id of this.#ids) if (!this.#running.has(id)) this.#start(id);
    // Longer than the timeout of a call.
    for (let n = 0; n < 17; n++) await this.#world.pass(100);
    for (let waitedMs = 0; this.#problems.length === 0; waitedMs += 100) {
      const reads = this.#settledMembers()?.map(({ replica }) => replica.read());
      const hasRead = reads !== undefined && (await this.#world.until(Promise.all(reads)).catch(ignore));
      // A command whose caller gave up may have been committed during the reads.
      const members = hasRead ? this.#settledMembers() : undefined;
      if (members !== undefined) return members.map(({ journal }) => journal.commands);
      const statuses = [...this.#running].map(([id, running]) => JSON.stringify(running?.replica.status() ?? id));
      assert(waitedMs < 60_000, `the cluster does not recover:\n${statuses.join("\n")}`);
      await this.#world.pass(100);
    }
    return [];
  }

  #settledMembers(): Running[] | undefined {
    const statuses = [...this.#running.values()].flatMap((running) => running?.replica.status() ?? []);
    const leader = statuses.find(({ role, id, members }) => role === "leader" && id in members);
    if (leader === undefined || leader.learners.length > 0) return undefined;
    const members = Object.keys(leader.members).map((id) => this.#running.get(Number(id)));
    for (const member of members) {
      const status = member?.replica.status();
      if (status?.leader !== leader.id || status.applied !== leader.committed) return undefined;
      if (status.diverged.length > 0) this.#problems.push(`replica ${status.id} reports a divergence`);
    }
    if (leader.committed < Math.max(...statuses.map(({ committed }) => committed))) return undefined;
    this.#tally.promotions += Object.keys(leader.members).filter((id) => !this.#first.includes(Number(id))).length;
    return members as Running[];
  }

  #check([first = [], ...others]: (readonly number[])[]): void {
    assert(this.#problems.length === 0, this.#problems.join("\n"));
    for (const other of others) assert(other.join() === first.join(), "all members have the same state");
    assert(new Set(first).size === first.length, "no command is applied twice");
    for (const [n, position] of this.#acknowledged) assert(first[position - 1] === n, `command ${n} is lost`);
    for (const n of this.#withoutEffect) assert(!first.includes(n), `command ${n} was refused, and applied`);
  }
}

function ignore(): void {}

/** Rejects if the schedule finds a violation. */
export function runSchedule(seed: number, tally: Tally): Promise<void> {
  return new Schedule(new Prng(seed), tally).run();
}
