/**
 * The second phase of a run: a quorum heals for good, whatever is left stays as broken as it is, and within a bounded time every
 * pending operation of that core has ended and its members are the same. What does not come to that is a violation of liveness.
 */
import { assert } from "@quorate/base";
import type { UnaryEnd } from "@quorate/client";
import { encodeUtf8, KVService, newPutRequest, type PutResponse } from "@quorate/proto";
import type { Connection, HistoryRecorder, Workload } from "../client/client-world.ts";
import type { Answer, Operation } from "../history/history.ts";
import type { SimMember } from "../member/sim-member.ts";
import type { Cluster } from "./cluster.ts";

export type HealingDeps = {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly history: HistoryRecorder;
  readonly connect: (member: bigint) => Connection;
};

/** How long healing may take. */
export const MAX_HEAL_MS = 120_000;
/** Leases of clients that are gone have expired by then: the longest of the simulation, and an election. */
const LEASES_GONE_MS = 15_000;
/** Client numbers of the last writes: nobody else has them. */
const HEALER = 9_000_000;
const PUT_TIMEOUT_MS = 5_000;

export class Healing {
  readonly #deps: HealingDeps;
  readonly #startedMs: number;
  #leader: SimMember | undefined;
  #ledSinceMs: number;
  readonly #core = new Set<bigint>();
  /** Members over which a last write has gone through. */
  readonly #written = new Set<bigint>();
  readonly #asked = new Set<bigint>();
  #writes = 0;

  /** Heals a core of the cluster now. */
  constructor(deps: HealingDeps) {
    this.#deps = deps;
    const { cluster } = deps;
    this.#startedMs = cluster.queue.nowMs;
    this.#ledSinceMs = this.#startedMs;
    cluster.isHealing = true;
    const broken = this.#choose();
    cluster.network.heal();
    cluster.network.isolateForGood(broken);
  }

  get startedMs(): number {
    return this.#startedMs;
  }

  /** Since when the last leader has led, as far as anybody looked. */
  get ledSinceMs(): number {
    return this.#ledSinceMs;
  }

  /** The members that healed, and have to agree in the end. */
  get core(): SimMember[] {
    return this.#deps.cluster.current.filter(({ id }) => this.#core.has(id));
  }

  /** What still keeps the core from being done; undefined once nothing does. To be asked now and then. */
  waitsFor(): string | undefined {
    this.#startMembers();
    this.#admitMissing();
    const { cluster, workload } = this.#deps;
    const leader = this.core.find(leads);
    if (leader !== this.#leader) this.#ledSinceMs = cluster.queue.nowMs;
    this.#leader = leader;
    if (leader === undefined) return "no leader";
    const down = this.core.find(({ isUp }) => !isUp);
    if (down !== undefined) return `${down.lane} does not run`;
    this.#write();
    const silent = this.core.find((member) => this.#isVoter(member) && !this.#written.has(member.id));
    if (silent !== undefined) return `no write goes through by ${silent.lane}`;
    if (!workload.isIdle) return "operations are pending";
    if (cluster.queue.nowMs < this.#startedMs + LEASES_GONE_MS && this.#hasLeases(leader)) return "leases are alive";
    return this.#differs(leader) ?? this.#watchesBehind(leader) ?? cluster.versionClaims.waitsFor(leader, this.core);
  }

  /** Whoever is to stay broken. Former members run no more, and their slots may have new ones. */
  #choose(): bigint[] {
    const { cluster } = this.#deps;
    const random = cluster.randomOf("healing");
    const sound = cluster.current.filter(({ id, isLost }) => !isLost && !cluster.atlas.isDamaged(id));
    const voters = sound.filter((member) => this.#isVoter(member));
    const ids = [...cluster.configuration.voters];
    const all = ids.length;
    // One that the cluster has taken in, and that nobody has started yet.
    const expected = ids.filter((id) => cluster.roster.byId(id) === undefined).length;
    assert(voters.length + expected > all / 2, "the faults left a quorum");
    let core = sound;
    // What the operator has asked for may still come, and make a quorum of more.
    if (!cluster.isChanging && expected === 0 && random.chance(0.5)) {
      const spare = voters.length - (Math.floor(all / 2) + 1);
      const order = voters.map((member) => ({ member, at: random.uint32() })).sort((a, b) => a.at - b.at);
      core = order.slice(random.below(spare + 1)).map(({ member }) => member);
    }
    for (const { id } of core) this.#core.add(id);
    return cluster.current.filter(({ id }) => !this.#core.has(id)).map(({ id }) => id);
  }

  #isVoter({ id }: SimMember): boolean {
    return this.#deps.cluster.configuration.voters.has(id);
  }

  #startMembers(): void {
    const { cluster } = this.#deps;
    for (const member of this.core) {
      if (member.isUp || member.isRemoved || !member.disk.hasPower) continue;
      cluster.start(member);
    }
    // Who was removed meanwhile has nothing to agree with.
    for (const member of this.core) {
      const { voters, learners } = cluster.configuration;
      if (member.isRemoved || (!voters.has(member.id) && !learners.has(member.id))) this.#core.delete(member.id);
    }
  }

  /**
   * A member that the cluster took in, and nobody has started: its operator may have waited in vain for the answer. Without it there may be no leader, so
   * whoever lists it is believed.
   */
  #admitMissing(): void {
    const { cluster } = this.#deps;
    const { voters, learners } = cluster.configuration;
    const listed = this.core.flatMap(({ running }) => running?.host.machine.parts.cluster.list() ?? []);
    for (const { id, peerUrls } of listed) {
      if (cluster.roster.byId(id) !== undefined || !(voters.has(id) || learners.has(id))) continue;
      const slot = Number(/^http:\/\/m(\d+)-/.exec(peerUrls[0] ?? "")?.[1]) - 1;
      cluster.admit(slot, id);
      this.#core.add(id);
    }
  }

  /** A last write over every member: what was decided before is visible after it. */
  #write(): void {
    for (const member of this.core) {
      const { id } = member;
      if (this.#asked.has(id) || !this.#isVoter(member)) continue;
      this.#asked.add(id);
      const request = newPutRequest({
        key: encodeUtf8("zz/healed"),
        value: encodeUtf8(`healed.${this.#writes}|${member.lane}`),
      });
      const { history } = this.#deps;
      const called = history.now();
      const call = this.#deps.connect(id).unary(KVService.put, request, PUT_TIMEOUT_MS, (end) => {
        operation.returned = history.now();
        operation.answer = answerOf(end);
        if (end.kind === "ok") this.#written.add(id);
        else this.#asked.delete(id);
      });
      const operation: Operation = {
        client: HEALER + this.#writes++,
        member: id,
        call: { kind: "put", request },
        called,
        returned: undefined,
        answer: undefined,
        proposals: call.proposals,
      };
      history.operation(operation);
    }
  }

  #hasLeases({ running }: SimMember): boolean {
    return (running?.host.machine.parts.lessor.size ?? 0) > 0;
  }

  /** Whoever watches on a healthy member hears of every change; a learner serves no watches. */
  #watchesBehind({ running }: SimMember): string | undefined {
    const revision = running!.host.machine.parts.store.currentRev;
    const isBehind = (member: SimMember): boolean =>
      this.#isVoter(member) && this.#deps.workload.isWatchBehind(member.id, revision);
    const late = this.core.find(isBehind);
    if (late === undefined) return this.#deps.workload.findStuck(revision);
    return `a watch at ${late.lane} has not come to revision ${revision}`;
  }

  #differs(leader: SimMember): string | undefined {
    const goal = leader.running?.host.member.commitIndex;
    for (const { lane, running } of this.core) {
      const { member, machine } = running!.host;
      if (member.appliedIndex !== goal) return `${lane} has applied ${member.appliedIndex}, and ${goal} is committed`;
      if (machine.parts.store.compacting) return `${lane} is still compacting`;
      if (member.lead !== leader.id) return `${lane} follows another leader`;
    }
    return undefined;
  }
}

/** Who stands still believes to lead, and does nothing that a leader does. */
function leads({ running }: SimMember): boolean {
  return running?.host.member.isLeader === true && !running.clock.isPaused;
}

function answerOf(end: UnaryEnd<PutResponse>): Answer {
  return end.kind === "ok" ? { kind: "put", response: end.response } : { kind: "unknown", message: end.status.message };
}
