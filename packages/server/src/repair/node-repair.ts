/** Runs the `control` package's repair procedure on the data directory and ports of a member whose server is closed. */

import { EMPTY_BYTES, idToHex, messageOf, StartError } from "@quorate/base";
import {
  backoffMs,
  claimVersion,
  formatLabel,
  type PendingRepair,
  peerUrlsInLog,
  type RepairDeps,
  type RepairEnd,
  type RepairRequest,
  repairBackend,
  repairingState,
  SUSPECT_DISK_REPAIRS,
} from "@quorate/control";
import { textsOf } from "@quorate/flags";
import { repairingClientHandlers, repairingPeerHandlers } from "@quorate/fronts";
import { Router, Turn } from "@quorate/grpc";
import { nodeTimers } from "@quorate/http";
import { decodeWalMetadata } from "@quorate/proto";
import {
  type DataDir,
  type DurableStorage,
  dataDir,
  importSnapshot,
  startStorageThread,
  withCallbacks,
} from "@quorate/storage";
import { ProcessReader, type StructuredLogger } from "@quorate/telemetry";
import type { Config } from "../config/config.ts";
import type { ProcessContext } from "../context.ts";
import { damagedPath, makeRoom, setAside } from "../data-dir/node-damaged-backend.ts";
import { positionOf } from "../data-dir/node-etcd-data.ts";
import { readHistoryRecord } from "../data-dir/node-history-file.ts";
import { lockMemberDir } from "../data-dir/node-member-lock.ts";
import { accessRulesOf } from "../listeners/access-rules.ts";
import { ensureAutoCertificates, Listeners } from "../listeners/node-listeners.ts";
import { dataDirOf, peerTlsOf } from "../member/node-options.ts";
import { renderRepairingMetrics } from "../observe/metrics/render.ts";
import { PeerClient } from "../peers/node-peer-client.ts";
import { SnapshotReceiver } from "./node-snapshot-receiver.ts";
import { logFieldsOf, splitRemedy } from "./repair-needed.ts";

/**
 * Repairs the member. Resolves to true when the repair is done or `signal` aborts. Resolves to false if the cluster has
 * no other member to copy data from.
 * @throws StartError `BadData` if no member can provide the data; StorageError.
 */
export async function runRepair(
  config: Config,
  request: RepairRequest,
  process: ProcessContext,
  signal: AbortSignal,
): Promise<boolean> {
  const run = new RepairRun(config, process, signal);
  try {
    return await run.run(request);
  } finally {
    await run.close();
  }
}

class RepairRun {
  readonly #config: Config;
  readonly #process: ProcessContext;
  readonly #signal: AbortSignal;
  readonly #dir: DataDir;
  /** The cleanup functions, in the order in which their resources were opened. `close` runs them in reverse. */
  readonly #closers: (() => unknown)[] = [];
  #isOver = false;

  constructor(config: Config, process: ProcessContext, signal: AbortSignal) {
    this.#config = config;
    this.#process = process;
    this.#signal = signal;
    this.#dir = dataDirOf(config);
  }

  async run(request: RepairRequest): Promise<boolean> {
    const { journal, logger } = this.#process;
    const storage = await this.#openLog();
    const { nodeId: id, clusterId } = decodeWalMetadata(storage.restored.metadata);
    if (peerUrlsInLog(storage.restored, id) === undefined) {
      await journal.cancel();
      return false;
    }
    const history = await readHistoryRecord(this.#dir, logger);
    const pending = await journal.begin(request);
    logger.error("repairing the backend from a healthy member", logFieldsOf(pending));
    const end = await this.#repair(storage, { id, clusterId, history }, pending);
    if (end?.kind === "failed") throw await this.#giveUp(pending, end.why);
    if (end === undefined) return true;
    await journal.finish(pending);
    logRepaired(logger, end, { recent: journal.status.recent, pending, dir: this.#dir });
    return true;
  }

  async close(): Promise<void> {
    this.#isOver = true;
    for (const close of this.#closers.reverse()) {
      try {
        await close();
      } catch (error) {
        this.#process.logger.warn("closing after a repair failed", { error: messageOf(error) });
      }
    }
  }

  async #openLog(): Promise<DurableStorage> {
    const dir = this.#dir;
    for (const path of dir.wal === dataDir(dir.root).wal ? [dir.root] : [dir.root, dir.wal])
      this.#closers.push((await lockMemberDir(path, "member")).release);
    const storage = await startStorageThread({
      dir,
      metadata: EMPTY_BYTES,
      logger: this.#process.logger,
      hasBackend: true,
    });
    this.#closers.push(() => storage.close());
    return storage;
  }

  /**
   * Builds the error for a failed repair, and decides whether the repair stays pending. A repair of a damaged backend
   * is cancelled, because the next start will find the damage again if it persists. A repair of diverged data stays
   * pending, because the next start might not notice the divergence.
   */
  async #giveUp({ cause, reason }: PendingRepair, why: string): Promise<StartError> {
    if (cause === "damage") await this.#process.journal.cancel();
    const { finding, remedy } = splitRemedy(reason);
    const advice =
      cause === "damage"
        ? `if other members are down, start them and then this one; if that is impossible or does not help, ${remedy}`
        : "the next start tries again, and --auto-repair=false uses the data as it is";
    return new StartError("BadData", `${finding}; the automatic repair failed: ${why}; ${advice}`);
  }

  /** Replaces the backend with a snapshot from a healthy member. Resolves to undefined if `signal` aborts first. */
  async #repair(storage: DurableStorage, identity: Identity, pending: PendingRepair): Promise<RepairEnd | undefined> {
    const [{ journal, logger }, signal] = [this.#process, this.#signal];
    const { name, initialCluster, electionTimeoutMs: electionMs } = this.#config;
    const { client, receiver } = await this.#connect(identity);
    if (signal.aborted) return undefined;
    return new Promise((resolve, reject) => {
      const abort = (): void => resolve(undefined);
      signal.addEventListener("abort", abort);
      this.#closers.push(() => signal.removeEventListener("abort", abort));
      const deps: RepairDeps = {
        ...identity,
        dataDir: this.#dir.root,
        stored: storage.restored,
        log: withCallbacks(storage, reject),
        files: this.#filesOf(receiver, damagedPath(this.#dir, pending.sinceMs), reject),
        givenPeers: [...initialCluster].flatMap(([other, urls]) => (other === name ? [] : [textsOf(urls)])),
        backoffMs: backoffMs(journal.record, Date.now(), electionMs),
        electionMs,
        get: (request, done) => client.get(request, (response) => this.#isOver || done(response)),
        now: () => performance.now(),
        timers: {
          after: (ms, wake) => {
            const cancel = nodeTimers.after(ms, () => this.#isOver || wake());
            this.#closers.push(cancel);
            return cancel;
          },
        },
        logger,
      };
      repairBackend(deps, resolve);
    });
  }

  async #connect({ id, clusterId, history }: Identity): Promise<{ client: PeerClient; receiver: SnapshotReceiver }> {
    const config = this.#config;
    const { logger, journal, hooks } = this.#process;
    await ensureAutoCertificates(config, logger);
    const peerTls = peerTlsOf(config, logger);
    const client = new PeerClient(peerTls, logger, {
      electionTimeoutMs: config.electionTimeoutMs,
      wrapDialer: hooks.wrapDialer,
    });
    client.historyHeader = () => formatLabel({ clusterId, memberId: id, history });
    this.#closers.push(() => client.close());
    const version = claimVersion(config.advertiseVersion, undefined);
    const receiver = await SnapshotReceiver.open({ id, clusterId, version, urls: [] }, this.#dir, logger);
    const ports = new Listeners(config, { logger, peerTls, router: new Router(), turn: new Turn() });
    this.#closers.push(
      () => receiver.stop(),
      () => ports.close(),
    );
    const reader = new ProcessReader();
    await ports.listenWhileRepairing(
      receiver,
      repairingPeerHandlers(repairingState(clusterId, id)),
      repairingClientHandlers(() => renderRepairingMetrics(id, journal.status, reader.read()), accessRulesOf(config)),
    );
    return { client, receiver };
  }

  #filesOf(receiver: SnapshotReceiver, aside: string, fail: (error: unknown) => void): RepairDeps["files"] {
    const dir = this.#dir;
    // `close` waits for each file operation, so the directory stays locked until the operation has ended.
    const run = (start: () => Promise<unknown>, done: () => void): void => {
      if (this.#isOver) return;
      const work = start()
        .then(() => this.#isOver || done())
        .catch(fail);
      this.#closers.push(() => work);
    };
    return {
      makeRoom: (sizeBytes, done) => run(() => makeRoom(dir, aside, sizeBytes), done),
      receive: (from, done) => receiver.receive(from, done),
      setAside: (done) => run(() => setAside(dir, aside), done),
      install: (snapshot, done) =>
        run(() => importSnapshot(dir, positionOf(snapshot), this.#config.quotaBackendBytes), done),
    };
  }
}

type Identity = Pick<RepairDeps, "id" | "clusterId" | "history">;

function logRepaired(
  logger: StructuredLogger,
  { source, index }: RepairEnd & { readonly kind: "repaired" },
  { recent, pending, dir }: { readonly recent: number; readonly pending: PendingRepair; readonly dir: DataDir },
): void {
  const fields = { "source-member-id": idToHex(source), index, "old-backend": damagedPath(dir, pending.sinceMs) };
  logger.warn("repaired the backend", { ...fields, "took-ms": Date.now() - pending.sinceMs });
  if (recent < SUSPECT_DISK_REPAIRS) return;
  logger.error("the backend needs repairs again and again: check the disk and the memory of this machine", {
    "repairs-in-24-hours": recent,
    "data-dir": dir.root,
  });
}
