/**
 * Polls the memory levels of the other voters. Every member applies every write, so the voter with the least memory
 * sets the limit for all. Learners do not count: adding one that is too small must not stop the cluster.
 */
import { idToHex } from "@quorate/base";
import { type MemoryLevel, type PeerStatus, parseStatus, UNSUPPORTED } from "../peers/member-status.ts";
import type { ClusterPort, Runtime } from "../ports.ts";

const POLL_MS: Readonly<Record<MemoryLevel, number>> = { ok: 1_000, high: 250, exhausted: 1_000 };
/**
 * A peer with enough memory is polled only rarely until this many entries have been applied since the last poll. Fewer
 * entries hardly change its memory usage.
 */
const FEW_ENTRIES = 32;
const RARE_POLL_MS = 10_000;
const UNSUPPORTED_POLL_MS = 10_000;
/**
 * How long the last memory level of an unresponsive peer is kept. That is long enough for a restart. Afterwards the
 * level counts as "ok", so that a dead peer does not block writes.
 */
const EXPIRY_MS = 15_000;

type PeerState = {
  /**
   * The memory level that the peer last reported. It is "ok" before the first report, and after `EXPIRY_MS` of silence.
   */
  level: MemoryLevel;
  /** When the peer last reported its level. */
  respondedAtMs: number;
  /** The earliest time of the next poll. It is infinite while a request is pending, so that polls do not overlap. */
  pollAtMs: number;
  /** This member's applied index at the last poll, or -1 before the first. */
  polledIndex: number;
};

export class PeerMemory {
  readonly #cluster: ClusterPort;
  readonly #runtime: Runtime;
  /** Has one entry for each other voter, as of the last tick. */
  #voters = new Map<bigint, PeerState>();

  /** The applied index at which `#voters` was built. The membership changes only with that index. */
  #votersIndex = -1;

  constructor(cluster: ClusterPort, runtime: Runtime) {
    this.#cluster = cluster;
    this.#runtime = runtime;
  }

  get isAnyExhausted(): boolean {
    for (const { level } of this.#voters.values()) if (level === "exhausted") return true;
    return false;
  }

  tick(): void {
    const index = this.#cluster.appliedIndex();
    if (index !== this.#votersIndex) this.#updateVoters(index);
    const nowMs = this.#runtime.now();
    for (const [id, peer] of this.#voters) {
      if (!isDue(peer, index, nowMs)) continue;
      peer.polledIndex = index;
      peer.pollAtMs = Number.POSITIVE_INFINITY;
      this.#cluster.requestStatus(id, (response) => this.#record(id, peer, parseStatus(response)));
    }
  }

  #updateVoters(index: number): void {
    const voters = this.#cluster.peers().filter(({ isLearner }) => !isLearner);
    this.#voters = new Map(voters.map(({ id }) => [id, this.#voters.get(id) ?? newPeerState()]));
    this.#votersIndex = index;
  }

  #record(id: bigint, peer: PeerState, status: PeerStatus | undefined): void {
    const { now, logger } = this.#runtime;
    const wasExhausted = peer.level === "exhausted";
    if (status?.memory !== undefined) {
      peer.level = status.memory;
      peer.respondedAtMs = now();
    } else if (now() - peer.respondedAtMs >= EXPIRY_MS) peer.level = "ok";
    peer.pollAtMs = now() + (status === UNSUPPORTED ? UNSUPPORTED_POLL_MS : POLL_MS[peer.level]);
    if (wasExhausted === (peer.level === "exhausted")) return;
    const fields = { "remote-peer-id": idToHex(id) };
    if (wasExhausted) logger.info("peer no longer reports a lack of memory", fields);
    else logger.error("peer reached its memory limit; refusing requests that add data", fields);
  }
}

function isDue({ level, pollAtMs, polledIndex }: PeerState, index: number, nowMs: number): boolean {
  if (nowMs < pollAtMs) return false;
  if (level === "exhausted" || polledIndex < 0) return true;
  if (index === polledIndex) return false;
  return level === "high" || index - polledIndex >= FEW_ENTRIES || nowMs >= pollAtMs + RARE_POLL_MS;
}

function newPeerState(): PeerState {
  return { level: "ok", respondedAtMs: 0, pollAtMs: 0, polledIndex: -1 };
}
