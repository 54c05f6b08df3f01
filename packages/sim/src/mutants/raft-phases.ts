/**
 * Runs raft members in phases: a partition, a few ticks, a proposal, and then bursts of messages and work. testkit's
 * schedules spread events evenly; here a whole election can happen between two steps of another member. Bugs with
 * overlapping configurations, old leaders and stale log tails need that. testkit's oracle checks the invariants after
 * each step.
 */
import { Prng } from "@quorate/base";
import {
  type ConfChangeSingle,
  ConfChangeTransition,
  ConfChangeType,
  decodeMessage,
  encodeMessage,
  type Message,
  newConfChangeSingle,
  newConfChangeV2,
  newConfState,
} from "@quorate/proto";
import { type ConfChangeAny, type Config, type EntryId, StateType } from "@quorate/raft";
import { RaftMember, RaftOracle, raftTermIn } from "@quorate/testkit";

const PHASES = 200;
const ELECTION_TICKS = 3;
const MAX_IN_FLIGHT = 300;
/** Chance that the next message is one that was delayed. */
const LATE = 0.15;
/** Chance of a proposal between two steps, when the leader may be new and have committed nothing yet. */
const EXTRA_PROPOSAL = 0.05;
/** The sizes of a burst of messages or work. */
const BURSTS = [1, 4, 12, 30];

/** The probabilities of events, per phase or per message. */
type Chances = Readonly<
  Record<"cut" | "propose" | "change" | "read" | "crash" | "drop" | "duplicate" | "delay" | "simple", number>
>;

type InFlight = { readonly from: bigint; readonly to: bigint; readonly bytes: Uint8Array };

/**
 * Runs the phases of a seed.
 * @throws what testkit's oracle throws where a rule is broken.
 */
export function runPhases(seed: number): void {
  new PhasedCluster(seed).run();
}

class PhasedCluster {
  readonly #random: Prng;
  readonly #oracle: RaftOracle;
  readonly #members: RaftMember[] = [];
  readonly #side = new Map<bigint, number>();
  readonly #chances: Chances;
  /** These campaign more often than the others, so that former leaders are re-elected. */
  readonly #rivals: readonly RaftMember[];
  readonly #inFlight: InFlight[] = [];
  /** Held back for some phases, so that they arrive in a later term. */
  readonly #delayed: InFlight[] = [];
  #proposals = 0;
  #reads = 0;

  constructor(seed: number) {
    const random = new Prng(seed).fork("phases");
    this.#random = random;
    const voters = random.pick([1, 2, 3, 3, 3, 4, 5]);
    const learners = random.pick([0, 0, 0, 1, 2]);
    const ids = Array.from({ length: voters + learners + random.below(4) }, (_, i) => BigInt(i + 1));
    const confState = newConfState({ voters: ids.slice(0, voters), learners: ids.slice(voters, voters + learners) });
    this.#oracle = new RaftOracle([{ index: 0, confState }], true);
    this.#chances = drawChances(random);
    const config = drawConfig(random);
    const writesAsync = random.pick(["none", "all", "some"]);
    for (const id of ids) {
      const own = new Prng(seed).fork(`member ${id}`);
      const asyncStorageWrites = writesAsync === "all" || (writesAsync === "some" && id % 2n === 0n);
      this.#members.push(
        new RaftMember(id, {
          oracle: this.#oracle,
          random: own,
          bootstrapPeers: [],
          config: { ...config, id, random: own, asyncStorageWrites },
          isDurable: (voter, entry) => this.#isDurable(voter, entry),
          send: (m) => this.#send(m),
          trace: () => {},
        }),
      );
    }
    this.#rivals = this.#members.slice(0, 2);
  }

  run(): void {
    for (const member of this.#members) member.start();
    for (let phase = 0; phase < PHASES; phase++) this.#phase();
  }

  #phase(): void {
    const random = this.#random;
    const chances = this.#chances;
    if (random.chance(chances.cut)) this.#cut();
    const campaigner = random.pick(random.chance(0.5) ? this.#rivals : this.#members);
    // It then campaigns before it has reapplied its log.
    if (random.chance(chances.crash)) this.#crash(campaigner);
    this.#tick(campaigner);
    this.#maybePropose();
    for (let steps = random.pick([2, 5, 20, 60, 100]); steps > 0; steps--) {
      if (random.chance(EXTRA_PROPOSAL)) this.#maybePropose();
      if (random.chance(chances.read)) this.#read(random.chance(0.7) ? this.#someLeader() : random.pick(this.#members));
      else if (random.chance(0.4)) this.#deliver(random.pick(BURSTS));
      else this.#work(random.pick(this.#members), random.pick(BURSTS));
    }
  }

  /** Proposes entries and configuration changes on a leader, possibly several before the first is committed. */
  #maybePropose(): void {
    const random = this.#random;
    const leader = this.#someLeader();
    if (leader === undefined) return;
    if (random.chance(this.#chances.propose)) this.#propose(leader);
    if (!random.chance(this.#chances.change)) return;
    for (let changes = random.pick([1, 1, 2, 3]); changes > 0; changes--) this.#change(leader);
  }

  #work(member: RaftMember, pieces: number): void {
    for (let n = pieces; n > 0 && member.work(); n--);
  }

  /** Two sides at random, or none. */
  #cut(): void {
    const isWhole = this.#random.chance(0.3);
    for (const { id } of this.#members) this.#side.set(id, isWhole ? 0 : this.#random.below(2));
  }

  #crash(member: RaftMember): void {
    member.crash();
    member.start();
  }

  /** Ticks all members once, or one member up to its election timeout, or both. */
  #tick(campaigner: RaftMember): void {
    const random = this.#random;
    if (random.chance(0.4)) for (const member of this.#members) member.act((node) => node.tick());
    if (random.chance(0.5)) return;
    for (let ticks = 1 + random.below(2 * ELECTION_TICKS); ticks > 0; ticks--) campaigner.act((node) => node.tick());
  }

  /** One of the members that consider themselves leader. */
  #someLeader(): RaftMember | undefined {
    const leaders = this.#members.filter(({ node }) => node?.basicStatus().raftState === StateType.Leader);
    return leaders.length === 0 ? undefined : this.#random.pick(leaders);
  }

  #propose(member: RaftMember): void {
    const data = new Uint8Array(4 + this.#random.below(30));
    new DataView(data.buffer).setUint32(0, ++this.#proposals);
    member.act((node) => node.propose(data));
  }

  #read(member: RaftMember | undefined): void {
    if (member?.node === undefined) return;
    const context = `${++this.#reads}`;
    this.#oracle.sawReadRequest(context);
    member.act((node) => node.readIndex(new TextEncoder().encode(context)));
  }

  #change(member: RaftMember): void {
    const change = this.#drawChange();
    member.act((node) => node.proposeConfChange(change));
  }

  /** A simple change, a joint change, or leaving a joint configuration. */
  #drawChange(): ConfChangeAny {
    const random = this.#random;
    if (random.chance(this.#chances.simple))
      return { kind: "v2", change: newConfChangeV2({ changes: [this.#drawSingleChange()] }) };
    if (random.chance(0.2)) return { kind: "v2", change: newConfChangeV2() };
    const changes = Array.from({ length: random.pick([1, 2, 3, 4]) }, () => this.#drawSingleChange());
    const transition = random.pick(Object.values(ConfChangeTransition));
    return { kind: "v2", change: newConfChangeV2({ transition, changes }) };
  }

  #drawSingleChange(): ConfChangeSingle {
    const random = this.#random;
    const { ConfChangeAddNode, ConfChangeRemoveNode, ConfChangeAddLearnerNode } = ConfChangeType;
    return newConfChangeSingle({
      type: random.pick([ConfChangeAddNode, ConfChangeAddNode, ConfChangeRemoveNode, ConfChangeAddLearnerNode]),
      nodeId: random.pick(this.#members).id,
    });
  }

  #isDurable(voter: bigint, { term, index }: EntryId): boolean {
    const image = this.#memberOf(voter)?.disk.durable;
    return image !== undefined && (index < image.base.index || raftTermIn(image, index) === term);
  }

  #memberOf(id: bigint): RaftMember | undefined {
    return this.#members.find((member) => member.id === id);
  }

  #send(m: Message): void {
    const queue = this.#random.chance(this.#chances.delay) ? this.#delayed : this.#inFlight;
    enqueue(queue, { from: m.from, to: m.to, bytes: encodeMessage(m) });
  }

  #deliver(messages: number): void {
    for (let n = messages; n > 0; n--) this.#deliverOne();
  }

  /** A message across the partition is delayed or dropped. */
  #deliverOne(): void {
    const random = this.#random;
    const queue = random.chance(LATE) ? this.#delayed : this.#inFlight;
    if (queue.length === 0) return;
    const at = random.chance(0.7) ? 0 : random.below(queue.length);
    const message = queue[at]!;
    const { from, to, bytes } = message;
    const isOpen = this.#side.get(from) === this.#side.get(to);
    if (!isOpen || !random.chance(this.#chances.duplicate)) queue.splice(at, 1);
    if (isOpen) this.#memberOf(to)?.act((node) => node.step(decodeMessage(bytes)));
    else if (!random.chance(this.#chances.drop)) enqueue(this.#delayed, message);
  }
}

/** Beyond the bound the oldest is lost. */
function enqueue(queue: InFlight[], message: InFlight): void {
  queue.push(message);
  if (queue.length > MAX_IN_FLIGHT) queue.shift();
}

/** Drawn once per seed, so that what is rare in one seed is common in another. */
function drawChances(random: Prng): Chances {
  return {
    cut: random.pick([0.3, 0.6]),
    propose: random.pick([0.2, 0.6]),
    change: random.pick([0, 0.2, 0.5]),
    read: random.pick([0, 0.02, 0.1]),
    crash: random.pick([0, 0.05, 0.2]),
    drop: random.pick([0, 0.5]),
    duplicate: random.pick([0, 0.1]),
    delay: random.pick([0, 0.05, 0.2]),
    simple: random.pick([0.1, 0.9]),
  };
}

function drawConfig(random: Prng): Omit<Config, "id" | "storage" | "random"> {
  return {
    electionTick: ELECTION_TICKS,
    heartbeatTick: 1,
    maxSizePerMsg: random.pick([0, 100, Number.POSITIVE_INFINITY]),
    maxCommittedSizePerReady: random.pick([1, 60, 500]),
    maxUncommittedEntriesSize: 0,
    maxInflightMsgs: random.pick([1, 256]),
    checkQuorum: random.chance(0.3),
    preVote: random.chance(0.5),
    readOnlyOption: "safe",
    stepDownOnRemoval: random.chance(0.4),
  };
}
