/**
 * Runs a seeded random schedule on a cluster of raft members: ticks, proposals, reads, membership changes, leadership
 * transfers, snapshots, partitions, crashes, and lost, duplicated and reordered messages. The invariants are checked
 * after every event (raft-cluster-oracle.ts). At the end the faults stop, and the cluster must converge.
 */
import { Prng } from "@quorate/base";
import {
  ConfChangeTransition,
  ConfChangeType,
  decodeMessage,
  encodeMessage,
  type Message,
  MessageType,
  newConfChange,
  newConfChangeSingle,
  newConfChangeV2,
  newConfState,
} from "@quorate/proto";
import { type ConfChangeAny, describeMessage, type NodeId, type Peer, StateType } from "@quorate/raft";
import { termIn } from "./raft-cluster-disk.ts";
import { Member } from "./raft-cluster-member.ts";
import { drawOptions, type EventName, type ScheduleOptions } from "./raft-cluster-options.ts";
import { must, Oracle } from "./raft-cluster-oracle.ts";
import { isBlockedByRemoved } from "./raft-cluster-stuck.ts";

/** Event counts, with which a test checks that its schedules cover every case. */
export type ScheduleReport = Record<
  "elections" | "applied" | "reads" | "confChanges" | "snapshotsRestored" | "crashes" | "healRounds" | "blocked",
  number
>;

type InFlight = { readonly to: NodeId; readonly from: NodeId; readonly bytes: Uint8Array; readonly type: MessageType };
type SnapshotReport = { readonly from: NodeId; readonly to: NodeId; readonly outcome: "finish" | "failure" };

/** Bound on messages in flight: beyond it the oldest are lost. */
const MAX_IN_FLIGHT = 500;
/** Rounds of one tick each in which a healed cluster must agree. */
const MAX_HEAL_ROUNDS = 400;

/** Runs the schedule of `seed`. Throws with seed, options and the number of the event when a rule is broken. */
export function runSchedule(
  seed: number,
  trace: (line: string) => void = () => {},
  draw: (random: Prng) => ScheduleOptions = drawOptions,
): ScheduleReport {
  const options = draw(new Prng(seed).fork("options"));
  const cluster = new RaftCluster(seed, options, trace);
  try {
    return cluster.run();
  } catch (error) {
    const where = `seed=${seed} event=${cluster.event} options=${JSON.stringify(options)}`;
    const rerun = `rerun: SEED=${seed} SCHEDULES=1 npm test -- raft-cluster`;
    throw new Error(`${error instanceof Error ? error.message : String(error)}\n${where}\n${rerun}`, { cause: error });
  }
}

export class RaftCluster {
  /** Number of the current event. */
  event = 0;
  readonly #options: ScheduleOptions;
  readonly #random: Prng;
  readonly #oracle: Oracle;
  readonly #members: Member[] = [];
  readonly #trace: (line: string) => void;
  readonly #events: EventName[] = [];
  #inFlight: InFlight[] = [];
  #snapshotReports: SnapshotReport[] = [];
  /** Directed pairs `from>to` over which nothing gets through. */
  readonly #cuts = new Set<string>();
  #faulty = true;
  /** The cluster is stuck in the known way that raft-cluster-stuck.ts describes. */
  #blocked = false;
  #proposals = 0;
  #reads = 0;

  constructor(seed: number, options: ScheduleOptions, trace: (line: string) => void) {
    this.#options = options;
    this.#random = new Prng(seed).fork("schedule");
    this.#trace = (line) => trace(`${String(this.event).padStart(5)} ${line}`);
    const { voters, learners, spares, bootstrap } = options;
    const ids = Array.from({ length: voters + learners + spares }, (_, i) => BigInt(i + 1));
    const first = ids.slice(0, voters);
    const peers = bootstrap ? first.map((id) => ({ id })) : [];
    const initial = bootstrap
      ? [newConfState(), ...first.map((_, i) => newConfState({ voters: first.slice(0, i + 1) }))]
      : [newConfState({ voters: first, learners: ids.slice(voters, voters + learners) })];
    this.#oracle = new Oracle(
      initial.map((confState, index) => ({ index, confState })),
      options.config.readOnlyOption === "safe",
    );
    for (const id of ids) this.#members.push(this.#newMember(seed, id, peers));
    for (const [name, weight] of Object.entries(options.weights)) {
      for (let i = 0; i < weight; i++) this.#events.push(name as EventName);
    }
  }

  run(): ScheduleReport {
    for (const member of this.#members) member.start();
    for (this.event = 1; this.event <= this.#options.events; this.event++)
      this.#runEvent(this.#random.pick(this.#events));
    const healRounds = this.#heal();
    const sum = (what: keyof Member["counts"]): number => this.#members.reduce((n, { counts }) => n + counts[what], 0);
    return {
      elections: sum("elections"),
      applied: sum("applied"),
      reads: sum("reads"),
      confChanges: sum("confChanges"),
      snapshotsRestored: sum("snapshotsRestored"),
      crashes: sum("crashes"),
      healRounds,
      blocked: this.#blocked ? 1 : 0,
    };
  }

  #newMember(seed: number, id: NodeId, bootstrapPeers: readonly Peer[]): Member {
    const { config, asyncStorageWrites, snapshotUnavailable } = this.#options;
    const random = new Prng(seed).fork(`member ${id}`);
    const member = new Member(id, {
      oracle: this.#oracle,
      random,
      bootstrapPeers,
      config: {
        ...config,
        id,
        random,
        asyncStorageWrites: asyncStorageWrites === "all" || (asyncStorageWrites === "some" && id % 2n === 0n),
      },
      isDurable: (other, { term, index }) => {
        const image = this.#memberOf(other)?.disk.durable;
        return image !== undefined && (index < image.base.index || termIn(image, index) === term);
      },
      send: (m) => this.#send(m),
      trace: this.#trace,
    });
    member.disk.snapshotUnavailable = () => this.#faulty && random.chance(snapshotUnavailable);
    return member;
  }

  #runEvent(name: EventName): void {
    const random = this.#random;
    const member = random.pick(this.#members);
    switch (name) {
      case "tick":
        return member.act((node) => node.tick());
      case "deliver":
        return this.#deliver();
      case "work":
        for (let n = random.pick([1, 1, 2, 6]); n > 0 && member.work(); n--);
        return;
      case "propose":
        return this.#propose(member);
      case "read":
        return this.#read(member);
      case "change":
        return this.#change(member);
      case "transfer":
        return member.act((node) => node.transferLeader(random.pick(this.#members).id));
      case "forget":
        return member.act((node) => node.forgetLeader());
      case "compact":
        return member.compact(random.below(10));
      case "crash":
        return member.node === undefined ? undefined : member.crash();
      case "hang":
        for (const each of this.#members) each.isDiskHung = each === member;
        return member.act((node) => node.campaign());
      case "lose":
        return this.#lose();
      case "start":
        for (const down of this.#members) if (down.node === undefined && random.chance(0.5)) down.start();
        return;
      case "cut":
        return this.#cut();
      case "join":
        this.#cuts.clear();
        return;
      default:
        this.#report();
    }
  }

  #lose(): void {
    const member = this.#members.find(({ isDiskHung, hasUnsavedWrites }) => isDiskHung && hasUnsavedWrites);
    member?.crash();
    member?.start();
    if (this.#random.chance(0.7)) member?.act((node) => node.campaign());
  }

  #propose(member: Member): void {
    const data = new Uint8Array(4 + this.#random.below(60));
    new DataView(data.buffer).setUint32(0, ++this.#proposals);
    member.act((node) => node.propose(data));
  }

  #read(member: Member): void {
    if (member.node === undefined) return;
    const context = `${++this.#reads}`;
    this.#oracle.sawReadRequest(context);
    member.act((node) => node.readIndex(new TextEncoder().encode(context)));
  }

  #change(member: Member): void {
    const change = this.#drawChange();
    this.#trace(
      `${member.id} proposes ${change.kind} ${JSON.stringify(change.change, (_, v) => (typeof v === "bigint" ? Number(v) : v))}`,
    );
    member.act((node) => node.proposeConfChange(change));
  }

  /**
   * Simple and joint changes, promotions, demotions, removals; leaving a joint configuration; some that are refused.
   */
  #drawChange(): ConfChangeAny {
    const random = this.#random;
    const { ConfChangeAddNode, ConfChangeRemoveNode, ConfChangeAddLearnerNode } = ConfChangeType;
    const type = (): ConfChangeType =>
      random.pick([ConfChangeAddNode, ConfChangeAddNode, ConfChangeRemoveNode, ConfChangeAddLearnerNode]);
    if (random.chance(0.3)) {
      return { kind: "v1", change: newConfChange({ type: type(), nodeId: random.pick(this.#members).id }) };
    }
    if (random.chance(0.3)) return { kind: "v2", change: newConfChangeV2() };
    const changes = Array.from({ length: 1 + random.below(3) }, () =>
      newConfChangeSingle({ type: type(), nodeId: random.pick(this.#members).id }),
    );
    const transition = random.pick(Object.values(ConfChangeTransition));
    return { kind: "v2", change: newConfChangeV2({ transition, changes }) };
  }

  /** A new partition: two sides, one member alone, or one direction only. */
  #cut(): void {
    const random = this.#random;
    const oneWay = random.chance(0.3);
    const side = new Set(this.#members.filter(() => random.chance(0.4)).map(({ id }) => id));
    for (const { id: from } of this.#members) {
      for (const { id: to } of this.#members) {
        if (side.has(from) && !side.has(to)) this.#cuts.add(`${from}>${to}`);
        if (!oneWay && !side.has(from) && side.has(to)) this.#cuts.add(`${from}>${to}`);
      }
    }
    this.#trace(`cut ${[...this.#cuts].join(" ")}`);
  }

  #send(m: Message): void {
    this.#inFlight.push({ to: m.to, from: m.from, bytes: encodeMessage(m), type: m.type });
    if (this.#inFlight.length > MAX_IN_FLIGHT) this.#lost(this.#inFlight.shift() as InFlight);
  }

  #deliver(): void {
    const { loss, duplicate, reorder } = this.#options;
    const random = this.#random;
    if (this.#inFlight.length === 0) return;
    const at = this.#faulty && random.chance(reorder) ? random.below(this.#inFlight.length) : 0;
    const message = this.#inFlight[at] as InFlight;
    if (!(this.#faulty && random.chance(duplicate))) this.#inFlight.splice(at, 1);
    const member = this.#members.find(({ id }) => id === message.to);
    const blocked = this.#cuts.has(`${message.from}>${message.to}`) || (this.#faulty && random.chance(loss));
    if (blocked || member?.node === undefined) {
      this.#lost(message);
      return;
    }
    const m = decodeMessage(message.bytes);
    this.#trace(describeMessage(m));
    if (m.type === MessageType.MsgSnap) this.#snapshotReports.push({ from: m.from, to: m.to, outcome: "finish" });
    member.act((node) => node.step(m));
  }

  /** The sender may be notified of a lost message, and is always notified of a lost snapshot eventually. */
  #lost({ from, to, type }: InFlight): void {
    if (type === MessageType.MsgSnap) this.#snapshotReports.push({ from, to, outcome: "failure" });
    else if (this.#random.chance(0.2)) this.#memberOf(from)?.act((node) => node.reportUnreachable(to));
  }

  #report(): void {
    const report = this.#snapshotReports.shift();
    if (report !== undefined)
      this.#memberOf(report.from)?.act((node) => node.reportSnapshot(report.to, report.outcome));
  }

  #memberOf(id: NodeId): Member | undefined {
    return this.#members.find((member) => member.id === id);
  }

  // ---- the end: no more faults, and the cluster must converge ----

  #heal(): number {
    this.#trace("heals");
    this.#faulty = false;
    this.#cuts.clear();
    for (const member of this.#members) member.isDiskHung = false;
    let marked: number | undefined;
    for (let round = 1; round <= MAX_HEAL_ROUNDS; round++) {
      this.event++;
      this.#startAndStop();
      for (const member of this.#members) member.act((node) => node.tick());
      this.#moveLeadership();
      this.#settle();
      const agreed = this.#agreedIndex();
      if (agreed === undefined) continue;
      if (marked !== undefined && agreed > marked) return round;
      // They agree: now they must also accept something new.
      marked ??= agreed;
      this.#leader()?.act((node) => node.propose(Uint8Array.of(1)));
      this.#settle();
    }
    if (isBlockedByRemoved(this.#members)) {
      this.#blocked = true;
      return MAX_HEAL_ROUNDS;
    }
    const states = this.#members.map(({ id, node, applied }) => {
      const status = node?.status();
      return `${id}: ${node === undefined ? "down" : `role ${status?.raftState} term ${status?.hardState.term} lead ${status?.lead} commit ${status?.hardState.commit} voters ${status?.config.voters}`} applied ${applied}`;
    });
    must(false, `no agreement after ${MAX_HEAL_ROUNDS} ticks without faults:\n${states.join("\n")}`);
  }

  /**
   * Members of the newest configuration run; those that everyone knows to be removed are shut down, as an operator
   * would.
   */
  #startAndStop(): void {
    const { index, confState } = this.#oracle.confStateAt(this.#oracle.highestApplied);
    const { voters, votersOutgoing, learners } = confState;
    const isIn = ({ id }: Member): boolean => [...voters, ...votersOutgoing, ...learners].includes(id);
    const newest = this.#members.filter(isIn);
    // Nobody may have applied anything yet: then there is no configuration that could have removed anyone.
    const known = newest.length > 0 && newest.every((member) => member.applied >= index && member.node !== undefined);
    for (const member of this.#members) {
      const runs = isIn(member) || !known;
      if (runs && member.node === undefined) member.start();
      if (!runs && member.node !== undefined) member.crash();
      // A snapshot from before a member was added is no use to it: make one that knows it.
      if (member.disk.live.base.index > 0) member.compact(1000);
    }
  }

  /**
   * A demoted leader keeps leading, but does not recount existing acknowledgements. At its limit of uncommitted entries
   * it accepts no new ones, which would trigger a recount. So transfer leadership to a voter, as an operator would.
   */
  #moveLeadership(): void {
    const leader = this.#leader();
    const voters = leader?.node?.basicStatus().config.voters;
    if (leader === undefined || voters === undefined || voters.has(leader.id)) return;
    const successor = voters.ids().find((id) => this.#memberOf(id)?.node !== undefined);
    if (successor !== undefined) leader.act((node) => node.transferLeader(successor));
  }

  /** Delivers messages and runs work until the cluster is idle. */
  #settle(): void {
    for (let steps = 0, moved = true; moved && steps < 500; steps++) {
      moved = this.#inFlight.length > 0 || this.#snapshotReports.length > 0;
      for (let n = this.#inFlight.length; n > 0; n--) this.#deliver();
      for (let n = this.#snapshotReports.length; n > 0; n--) this.#report();
      for (const member of this.#members) for (let n = 0; n < 100 && member.work(); n++) moved = true;
    }
  }

  #leader(): Member | undefined {
    const leaders = this.#members.filter(({ node }) => node?.basicStatus().raftState === StateType.Leader);
    return leaders.length === 1 ? leaders[0] : undefined;
  }

  /** The index that every member of the leader's configuration has applied, if that is all there is. */
  #agreedIndex(): number | undefined {
    const status = this.#leader()?.node?.status();
    if (status === undefined) return undefined;
    const { applied, hardState, progress } = status;
    const ids = [...progress.keys()];
    const agree = ids.every((id) => this.#memberOf(id)?.node !== undefined && this.#memberOf(id)?.applied === applied);
    const complete = ids.every((id) => progress.get(id)?.match === hardState.commit);
    return agree && complete && applied === hardState.commit ? applied : undefined;
  }
}
