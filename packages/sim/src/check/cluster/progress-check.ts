/**
 * Rule C30: a steady run makes progress while its faults last. Probes write through each member that is linked to the
 * leader, and none may fail, not even during a transfer. A client with all endpoints must keep writing, and keep its
 * lease.
 */
import { encodeUtf8, KVService, newPutRequest } from "@quorate/proto";
import { AttemptLog } from "../../client/attempts.ts";
import { Canary } from "../../client/canary.ts";
import { Values } from "../../client/requests/values.ts";
import type { SimMember } from "../../member/sim-member.ts";
import type { ClientSide } from "../../run/client-side.ts";
import type { Cluster } from "../../run/cluster.ts";
import type { LastingFaults } from "../../run/lasting-faults.ts";
import { RuleBroken } from "../raft/raft-rule-broken.ts";

/** Election timeouts after a cut: two until the leader steps down, two until a peer campaigns, and one to spare. */
export const ELECTIONS_AFTER_CUT = 5;

const PROBE_EVERY_MS = 250;
const PROBE_CLIENT = 992;
const PROBE_KEY = encodeUtf8("zz/probe");
/** If all members are starved, each of a write's five hops may wait for the CPU. */
const MAX_WRITE_MS = 4_000;
/** A member that is further behind was cut off from the last leader, and is still catching up. */
const MAX_LAG_ENTRIES = 100;
const MS = 1_000;

export type ProgressDeps = {
  readonly cluster: Cluster;
  readonly clients: ClientSide;
  readonly lasting: LastingFaults;
  readonly electionMs: number;
};

export class ProgressCheck {
  readonly #deps: ProgressDeps;
  readonly #attempts: AttemptLog;
  readonly #values = new Values(PROBE_CLIENT);
  /** How long a cut may leave the cluster without a leader. */
  readonly #outageMs: number;
  /** A client may also lose one call to the old leader, and one to a member that cannot reach the new one. */
  readonly #maxGapMs: number;
  #canary: Canary | undefined;
  #probes = 0;
  #isOver = false;

  constructor(deps: ProgressDeps) {
    this.#deps = deps;
    this.#attempts = new AttemptLog(deps.clients, PROBE_CLIENT, { called: 0, answered: 0, unknown: 0 });
    this.#outageMs = ELECTIONS_AFTER_CUT * deps.electionMs;
    this.#maxGapMs = this.#outageMs + 2 * MAX_WRITE_MS;
  }

  start(): void {
    this.#deps.cluster.queue.after(PROBE_EVERY_MS, () => {
      if (this.#isOver) return;
      this.#probe();
      this.#checkCanary();
      this.start();
    });
  }

  stop(): void {
    this.#isOver = true;
    this.#canary?.stop();
  }

  #probe(): void {
    const { cluster, clients, lasting } = this.#deps;
    const { current, leader } = cluster;
    const member = current[this.#probes++ % current.length]!;
    const [own, leaders] = [member, leader].map((each) => each?.running?.host.member);
    if (own === undefined || leaders === undefined || !this.#isServing(member) || own.lead !== leader?.id) return;
    if (leaders.commitIndex - own.commitIndex > MAX_LAG_ENTRIES) return;
    const calledMs = clients.nowMs;
    const request = newPutRequest({ key: PROBE_KEY, value: this.#values.next() });
    const { proposals } = clients.connection(member.id).unary(KVService.put, request, MAX_WRITE_MS, (end) => {
      record?.(end);
      if (end.kind === "ok" || this.#isOver || calledMs < lasting.lastCutMs + this.#outageMs) return;
      // The leadership may have moved to the other end of a cut link.
      if (cluster.leader !== undefined && !this.#isServing(member)) return;
      this.#violate("write", `a write through ${member.lane} at ${Math.floor(calledMs)} ms: ${end.status.message}`);
    });
    const { path } = KVService.put;
    const record = this.#attempts.begin({ member: member.id, path, request, token: undefined, proposals });
  }

  #isServing(member: SimMember): boolean {
    const { cluster, lasting } = this.#deps;
    const { leader } = cluster;
    return (
      leader !== undefined && member.running?.server.serving.state === "serving" && lasting.areLinked(member, leader)
    );
  }

  #checkCanary(): void {
    const { cluster, clients } = this.#deps;
    const canary = this.#canary;
    if (canary === undefined) {
      // The first election has no bound: votes may split again and again.
      if (cluster.leader === undefined) return;
      // A session renews after a third of its TTL.
      const ttlSeconds = Math.ceil((1.5 * this.#maxGapMs) / MS);
      this.#canary = new Canary(clients, { timeoutMs: MAX_WRITE_MS, ttlSeconds });
    } else if (canary.hasLostLease) {
      this.#violate("lease", "a client lost a lease that it kept alive");
    } else if (clients.nowMs - canary.wroteMs > this.#maxGapMs) {
      this.#violate("client", `a client with all endpoints has not written for ${this.#maxGapMs / MS} s`);
    }
  }

  #violate(what: string, sentence: string): never {
    const at = this.#deps.clients.history.now();
    throw new RuleBroken(`C30 progress: ${what}`, sentence, at);
  }
}
