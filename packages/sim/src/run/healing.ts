/**
 * The recovery phase of a run. A quorum of members (the core) is healed permanently, and the others stay isolated.
 * Within a bounded time all pending operations must end and the core must converge, or liveness is violated.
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

export const MAX_HEAL_MS = 120_000;
/** By then the leases of departed clients have expired: the longest TTL of the simulation plus an election. */
const LEASES_GONE_MS = 15_000;
/** The first client number of the final writes. No other client uses this range. */
const FINAL_WRITE_CLIENT = 9_000_000;
const PUT_TIMEOUT_MS = 5_000;

export class Healing {
  readonly #deps: HealingDeps;
  readonly #startedMs: number;
  #leader: SimMember | undefined;
  #ledSinceMs: number;
  readonly #core = new Set<bigint>();
  /** Members through which a final write has succeeded. */
  readonly #written = new Set<bigint>();
  readonly #writing = new Set<bigint>();
  #writes = 0;

  /** Chooses the core and heals it. */
  constructor(deps: HealingDeps) {
    this.#deps = deps;
    const { cluster } = deps;
    this.#startedMs = cluster.queue.nowMs;
    this.#ledSinceMs = this.#startedMs;
    cluster.isHealing = true;
    const broken = this.#choose();
    cluster.network.heal();
    cluster.names.heal();
    cluster.network.isolateForGood(broken);
  }

  get startedMs(): number {
    return this.#startedMs;
  }

  /** When the current leader was first observed. */
  get ledSinceMs(): number {
    return this.#ledSinceMs;
  }

  /** The healed members, which must converge. */
  get core(): SimMember[] {
    return this.#deps.cluster.current.filter(({ id }) => this.#core.has(id));
  }

  /** Advances the recovery, and returns what it is still waiting for, or undefined when it is done. Poll it. */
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
    const silent = this.core.find((member) => this.#servesClients(member) && !this.#written.has(member.id));
    if (silent !== undefined) return `no write succeeds through ${silent.lane}`;
    if (!workload.isIdle) return "operations are pending";
    if (cluster.queue.nowMs < this.#startedMs + LEASES_GONE_MS && this.#hasLeases(leader)) return "leases are alive";
    return this.#differs(leader) ?? this.#watchesBehind(leader) ?? cluster.versionClaims.waitsFor(leader, this.core);
  }

  /**
   * Chooses the core, and returns the members that stay isolated. Removed members no longer run, and their slots may
   * have been reused.
   */
  #choose(): bigint[] {
    const { cluster } = this.#deps;
    const random = cluster.randomOf("healing");
    const intact = cluster.current.filter(({ id, isLost }) => !isLost && !cluster.atlas.isDamaged(id));
    const voters = intact.filter((member) => this.#isVoter(member));
    const ids = [...cluster.configuration.voters];
    const all = ids.length;
    // Voters that have been added to the cluster but not started yet.
    const expected = ids.filter((id) => cluster.roster.byId(id) === undefined).length;
    assert(voters.length + expected > all / 2, "the faults left a quorum");
    let core = intact;
    // A pending membership change could still enlarge the quorum.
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

  #servesClients(member: SimMember): boolean {
    return this.#isVoter(member) || this.#deps.cluster.roster.isReplica(member.id);
  }

  #startMembers(): void {
    const { cluster } = this.#deps;
    for (const member of this.core) {
      if (member.isUp || member.isRemoved || !member.disk.hasPower) continue;
      cluster.start(member);
    }
    // A member that has been removed meanwhile need not converge.
    for (const member of this.core) {
      const { voters, learners } = cluster.configuration;
      if (member.isRemoved || (!voters.has(member.id) && !learners.has(member.id))) this.#core.delete(member.id);
    }
  }

  /**
   * Starts members that were added but never started, because the operator got no response. Without them there may be
   * no leader, so the member list of any core member is trusted.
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

  /** Sends a final write through each voter and replica. Once it succeeds, all earlier commits are visible there. */
  #write(): void {
    for (const member of this.core) {
      const { id } = member;
      if (this.#writing.has(id) || !this.#servesClients(member)) continue;
      this.#writing.add(id);
      const request = newPutRequest({
        key: encodeUtf8("zz/healed"),
        value: encodeUtf8(`healed.${this.#writes}|${member.lane}`),
      });
      const { history } = this.#deps;
      const called = history.now();
      const timeoutMs = PUT_TIMEOUT_MS + this.#deps.cluster.slackMs;
      const call = this.#deps.connect(id).unary(KVService.put, request, timeoutMs, (end) => {
        operation.returned = history.now();
        operation.answer = answerOf(end);
        if (end.kind === "ok") this.#written.add(id);
        else this.#writing.delete(id);
      });
      const operation: Operation = {
        client: FINAL_WRITE_CLIENT + this.#writes++,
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

  /** A watcher on a healthy member must receive every change. Plain learners serve no watches. */
  #watchesBehind({ running }: SimMember): string | undefined {
    const revision = running!.host.machine.parts.store.currentRev;
    const isBehind = (member: SimMember): boolean =>
      this.#servesClients(member) && this.#deps.workload.isWatchBehind(member.id, revision);
    const late = this.core.find(isBehind);
    if (late === undefined) return this.#deps.workload.findStuck(revision);
    return `a watch at ${late.lane} has not reached revision ${revision}`;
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

/** A paused member may believe that it leads, but does none of a leader's work. */
function leads({ running }: SimMember): boolean {
  return running?.host.member.isLeader === true && !running.clock.isPaused;
}

function answerOf(end: UnaryEnd<PutResponse>): Answer {
  return end.kind === "ok" ? { kind: "put", response: end.response } : { kind: "unknown", message: end.status.message };
}
