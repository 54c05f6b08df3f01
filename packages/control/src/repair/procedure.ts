/**
 * Repairs the backend of a member that has stopped: raft does not run, and only the log is open.
 *
 *     back off -> find a source -> lost-disk check -> receive -> set the old backend aside -> log -> install
 *
 * The caller has recorded the repair as pending, and clears that afterwards. So after a crash at any step the whole
 * procedure runs again. Unless its space is needed, the old backend stays until a complete snapshot is on disk.
 */
import { idToHex, type Timers } from "@quorate/base";
import type { Snapshot, SnapshotMetadata } from "@quorate/proto";
import type { DurableLog } from "@quorate/raft";
import type { HistoryRecord } from "../history/record.ts";
import { checkRestart } from "../lost-disk/guard.ts";
import type { PeerAddress } from "../peer-request.ts";
import type { Log, PeerGet } from "../ports.ts";
import { post, type RepairState, SNAPSHOT_REQUEST_PATH } from "./protocol.ts";
import { type Found, findSource } from "./source.ts";
import { hardStateWith, peerUrlsInLog, restartedLogOf, type StoredLog } from "./stored-log.ts";

/** How long a member looks for a source, in election timeouts. After an outage its peers may still be starting. */
const PATIENCE = 15;
/** Between two attempts, in election timeouts. */
const RETRY = 0.5;
const MAX_TRANSFERS = 5;

/** A call that fails never calls back: the owner of the files ends the repair. */
export type RepairFiles = {
  /** Frees disk space for a snapshot of this size, if that is needed. */
  readonly makeRoom: (sizeBytes: number, done: () => void) => void;
  /**
   * Accepts one snapshot from this member and none from others. Calls back once: when its image is durable, or with
   * undefined if the transfer fails or stalls. Returns a function that stops the wait without a call.
   */
  readonly receive: (from: bigint, done: (snapshot: Snapshot | undefined) => void) => () => void;
  /** Puts the backend, and everything derived from it, where no start will use it. */
  readonly setAside: (done: () => void) => void;
  /** Makes the received image the backend. */
  readonly install: (snapshot: SnapshotMetadata, done: () => void) => void;
};

export type RepairDeps = {
  readonly id: bigint;
  readonly clusterId: bigint;
  readonly history: HistoryRecord;
  /** For messages. */
  readonly dataDir: string;
  readonly stored: StoredLog;
  readonly log: DurableLog;
  readonly files: RepairFiles;
  /** The peer URLs of the other members according to the flags. */
  readonly givenPeers: readonly (readonly string[])[];
  readonly backoffMs: number;
  readonly electionMs: number;
  readonly get: PeerGet;
  readonly now: () => number;
  readonly timers: Pick<Timers, "after">;
  readonly logger: Log;
};

export type RepairEnd =
  | { readonly kind: "repaired"; readonly source: bigint; readonly index: number }
  | { readonly kind: "failed"; readonly why: string; readonly isLogLost?: boolean };

export function repairBackend(deps: RepairDeps, done: (end: RepairEnd) => void): void {
  const known = peerUrlsInLog(deps.stored, deps.id) ?? [];
  const given = deps.givenPeers.filter((urls) => !known.some((other) => other.some((url) => urls.includes(url))));
  const seeds = [...known, ...given];
  if (seeds.length === 0) return done({ kind: "failed", why: "neither its log nor its flags name another member" });
  if (deps.backoffMs > 0) deps.logger.warn("delaying a repeated repair", { "delay-ms": Math.ceil(deps.backoffMs) });
  deps.timers.after(deps.backoffMs, () => new Repair(deps, seeds, done).search());
}

class Repair {
  readonly #deps: RepairDeps;
  readonly #seeds: readonly (readonly string[])[];
  readonly #done: (end: RepairEnd) => void;
  /** Set while searches fail. */
  #waiting: { readonly sinceMs: number; readonly why: string } | undefined;
  #transfers = 0;

  constructor(deps: RepairDeps, seeds: readonly (readonly string[])[], done: (end: RepairEnd) => void) {
    this.#deps = deps;
    this.#seeds = seeds;
    this.#done = done;
  }

  search(): void {
    const { id, clusterId, history, get } = this.#deps;
    const label = { clusterId, memberId: id, history };
    findSource({ id, clusterId, label, get, seeds: this.#seeds, minIndex: this.#logStart }, (found) => {
      if (found.kind === "none") return this.#wait(found);
      this.#waiting = undefined;
      this.#checkLog(found.peers, () => this.#transfer(found.source));
    });
  }

  get #logStart(): number {
    return this.#deps.stored.snapshot?.metadata.index ?? 0;
  }

  #wait({ why, isFinal }: Found & { readonly kind: "none" }): void {
    const { now, electionMs, logger } = this.#deps;
    const sinceMs = this.#waiting?.sinceMs ?? now();
    if (isFinal || now() - sinceMs >= PATIENCE * electionMs) return this.#done({ kind: "failed", why });
    if (why !== this.#waiting?.why) logger.warn("waiting for a member to repair from", { reason: why });
    this.#waiting = { sinceMs, why };
    this.#retry();
  }

  #retry(): void {
    this.#deps.timers.after(RETRY * this.#deps.electionMs, () => this.search());
  }

  /** The snapshot would hide from the next start that the log has lost votes or entries too. */
  #checkLog(members: readonly PeerAddress[], passed: () => void): void {
    const { id, stored, dataDir, get } = this.#deps;
    checkRestart({ id, members, get }, restartedLogOf(stored), dataDir, (refusal) =>
      refusal === undefined ? passed() : this.#done({ kind: "failed", why: refusal.message, isLogLost: true }),
    );
  }

  #transfer(source: RepairState & PeerAddress): void {
    const { id, files, logger } = this.#deps;
    const from = idToHex(source.id);
    const failed = (): void => {
      const why = `the snapshot of ${from} did not arrive`;
      if (++this.#transfers === MAX_TRANSFERS) return this.#done({ kind: "failed", why });
      logger.warn("repeating the transfer for the repair", { reason: why });
      this.#retry();
    };
    logger.info("requesting a snapshot for the repair", { "source-member-id": from, "size-bytes": source.sizeBytes });
    files.makeRoom(source.sizeBytes, () => {
      let isOver = false;
      const cancel = files.receive(source.id, (snapshot) => {
        isOver = true;
        if (snapshot === undefined || snapshot.metadata.index < this.#logStart) failed();
        else this.#install(snapshot, source);
      });
      post(this.#deps, source, { path: SNAPSHOT_REQUEST_PATH, to: idToHex(id) }, (isAccepted) => {
        if (isAccepted || isOver) return;
        cancel();
        failed();
      });
    });
  }

  /** The log comes before the backend, which must never be ahead of it. */
  #install(snapshot: Snapshot, source: RepairState): void {
    const { stored, log, files } = this.#deps;
    const { metadata } = snapshot;
    const hardState = hardStateWith(stored, metadata, source.term);
    const install = (): void =>
      files.install(metadata, () => this.#done({ kind: "repaired", source: source.id, index: metadata.index }));
    files.setAside(() => {
      if (hardState === undefined) install();
      else log.saveSnapshot(snapshot, () => log.save(hardState, [], true, install));
    });
  }
}
