/**
 * Replaces the damaged backend of a member with a snapshot from a healthy peer, the source. Wiping the directory would
 * also lose the member's votes and acknowledged entries, so it could not keep its ID. A repair therefore keeps the raft
 * log. The member has stopped: raft does not run, and only the log is open.
 *
 *     step                           if it fails
 *     1. wait, after a recent repair
 *     2. find a source               The search is repeated for a limited time, unless waiting cannot help.
 *     3. check the log with peers    The repair fails, because peers remember votes or entries that the log lacks.
 *     4. receive the snapshot        The repair returns to step 2, for up to `MAX_TRANSFERS` transfers.
 *     5. set the old backend aside
 *     6. record the snapshot in the log, unless the log already has the snapshot's last entry
 *     7. install the snapshot
 *
 * The caller records the repair as pending beforehand, and clears that record afterwards. So after a crash at any step,
 * the whole procedure runs again. The old backend is kept until the complete snapshot is on disk, unless the disk has
 * too little space for both.
 */
import { assert, idToHex, runTask, type StartError, type Task, type Timers, wait } from "@quorate/base";
import type { Snapshot, SnapshotMetadata } from "@quorate/proto";
import type { DurableLog } from "@quorate/raft";
import type { HistoryRecord } from "../history/record.ts";
import { checkRestart } from "../lost-disk/guard.ts";
import type { PeerAddress } from "../peers/peer-request.ts";
import type { Log, PeerGet } from "../ports.ts";
import { post, type RepairState, SNAPSHOT_REQUEST_PATH } from "./protocol.ts";
import { type Found, findSource } from "./source.ts";
import { hardStateWith, peerUrlsInLog, restartedLogOf, type StoredLog } from "./stored-log.ts";

/**
 * How long a member looks for a healthy peer to copy from, in election timeouts. After an outage, its peers may still
 * be starting.
 */
const PATIENCE = 15;
/** The pause between two attempts, in election timeouts. */
const RETRY = 0.5;
const MAX_TRANSFERS = 5;

/** The file operations of a repair. After a disk error they do not call back; their implementation ends the repair. */
export type RepairFiles = {
  /** Frees disk space for a snapshot of this size, if that is needed. It may delete the old backend. */
  readonly makeRoom: (sizeBytes: number, done: () => void) => void;
  /**
   * Accepts one snapshot, only from the member `from`. Calls back once: when the image is durable, or with undefined if
   * the transfer fails or stalls. Returns a function that cancels the wait without calling back.
   */
  readonly receive: (from: bigint, done: (snapshot: Snapshot | undefined) => void) => () => void;
  /** Moves the backend and all files derived from it aside, so that a restart does not use them. */
  readonly setAside: (done: () => void) => void;
  /** Installs the received snapshot's database as the member's backend. */
  readonly install: (snapshot: SnapshotMetadata, done: () => void) => void;
};

export type RepairDeps = {
  readonly id: bigint;
  readonly clusterId: bigint;
  /** Identifies the origin of the member's data. The repair copies only from a peer whose data has the same origin. */
  readonly history: HistoryRecord;
  /** Used only in messages. */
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
  deps.timers.after(deps.backoffMs, () => runTask(repair(deps, seeds), done));
}

/** The peer URLs of each member that may know the current membership. */
type Seeds = readonly (readonly string[])[];

function* repair(deps: RepairDeps, seeds: Seeds): Task<RepairEnd> {
  const { id, stored, dataDir, get, logger } = deps;
  for (let transfers = 1; ; transfers++) {
    const found = yield* awaitSource(deps, seeds);
    if (found.kind === "none") return { kind: "failed", why: found.why };
    const { source, peers: members } = found;
    // Check now whether the log has also lost votes or entries. Once the snapshot is installed, the check at startup
    // could no longer detect that.
    const refusal = yield* wait<StartError | undefined>((done) =>
      checkRestart({ id, members, get }, restartedLogOf(stored), dataDir, done),
    );
    if (refusal !== undefined) return { kind: "failed", why: refusal.message, isLogLost: true };
    const snapshot = yield* receive(deps, source);
    if (snapshot !== undefined && snapshot.metadata.index >= logStartOf(stored))
      return yield* install(deps, snapshot, source);
    const why = `the snapshot of ${idToHex(source.id)} did not arrive`;
    if (transfers === MAX_TRANSFERS) return { kind: "failed", why };
    logger.warn("repeating the transfer for the repair", { reason: why });
    yield* pause(deps);
  }
}

/**
 * Searches for a healthy peer to copy from. Gives up if waiting cannot help, or `PATIENCE` election timeouts after the
 * first search failed.
 */
function* awaitSource(deps: RepairDeps, seeds: Seeds): Task<Found> {
  const { id, clusterId, history, stored, get, now, electionMs, logger } = deps;
  const label = { clusterId, memberId: id, history };
  let sinceMs: number | undefined;
  let loggedWhy: string | undefined;
  for (;;) {
    const found = yield* findSource({ id, clusterId, label, get, seeds, minIndex: logStartOf(stored) });
    if (found.kind === "source") return found;
    sinceMs ??= now();
    if (found.isFinal || now() - sinceMs >= PATIENCE * electionMs) return found;
    if (found.why !== loggedWhy) logger.warn("waiting for a member to repair from", { reason: found.why });
    loggedWhy = found.why;
    yield* pause(deps);
  }
}

/** Returns the snapshot once it is durable, or undefined if the source refuses or the transfer fails. */
function* receive(deps: RepairDeps, source: RepairState & PeerAddress): Task<Snapshot | undefined> {
  const { id, files, logger } = deps;
  const from = idToHex(source.id);
  logger.info("requesting a snapshot for the repair", { "source-member-id": from, "size-bytes": source.sizeBytes });
  yield* wait((done) => files.makeRoom(source.sizeBytes, done));
  return yield* wait<Snapshot | undefined>((done) => {
    // The snapshot arrives on another connection. If it is complete before the request fails, it is still used.
    let isOver = false;
    const cancel = files.receive(source.id, (snapshot) => {
      isOver = true;
      done(snapshot);
    });
    post(deps, source, { path: SNAPSHOT_REQUEST_PATH, to: idToHex(id) }, (isAccepted) => {
      if (isAccepted || isOver) return;
      cancel();
      done(undefined);
    });
  });
}

/** Installs the snapshot. The log is written first, because the backend must never be ahead of the log. */
function* install({ stored, log, files }: RepairDeps, snapshot: Snapshot, source: RepairState): Task<RepairEnd> {
  const { metadata } = snapshot;
  assert(metadata.index >= logStartOf(stored), "the new backend leaves no gap before the log");
  const hardState = hardStateWith(stored, metadata, source.term);
  yield* wait((done) => files.setAside(done));
  // If the log already has the snapshot's entry, `hardState` is undefined and the log stays unchanged.
  if (hardState !== undefined) {
    assert(hardState.term >= stored.hardState.term, "a repair never lowers the term");
    yield* wait((done) => log.saveSnapshot(snapshot, done));
    yield* wait((done) => log.save(hardState, [], true, done));
  }
  yield* wait((done) => files.install(metadata, done));
  return { kind: "repaired", source: source.id, index: metadata.index };
}

function pause({ timers, electionMs }: RepairDeps): Task<void> {
  return wait((wake) => timers.after(RETRY * electionMs, wake));
}

/**
 * Returns the index after which the log starts. An older backend is unusable, since the entries in between are gone.
 */
function logStartOf({ snapshot }: StoredLog): number {
  return snapshot?.metadata.index ?? 0;
}
