/** The computer of one replica, and its operator, who restarts the replica and follows the advice of its errors. */

import { hasCode, type Logger, messageOf, silentLogger } from "@quorate/base";
import { MemoryDisk } from "@quorate/testkit";
import { jsonCodec } from "../../codec.ts";
import type { Host, OpenStorage } from "../../ports.ts";
import type { LeaderTerm, QuickRestart, Replica, ReplicaEnd, ReplicaOptions } from "../../replica.ts";
import { openReplica } from "../../running/open-replica.ts";
import { openFolder, readFolder } from "../../storage/folder.ts";
import { EventLoop } from "./clock.ts";
import type { Context } from "./context.ts";
import {
  damage,
  FOLDER,
  filesOn,
  hasLost,
  PEERS,
  type Promised,
  peersOn,
  promisedIn,
  promisedOn,
  snapshotIndexOf,
  withSnapshotsOf,
} from "./damage.ts";
import { judgeFullDisk } from "./full-disk.ts";
import { type Command, Journal, type Position } from "./journal.ts";
import type { Ledger } from "./ledger.ts";
import type { Network } from "./network.ts";
import { INJECTED, simulatedFiles } from "./simulated-files.ts";
import { audited } from "./snapshot-audit.ts";

/** One process, from its start until it exits. */
export type Run = {
  readonly id: number;
  readonly loop: EventLoop;
  /** It is replaced if the library asks for a second machine. */
  journal: Journal;
  readonly startedMs: number;
  /** The files that the process found at its start. */
  readonly files: readonly string[];
  /** Undefined while the replica is starting. */
  replica?: Replica<Position, Command>;
  /** The newest leader task, also after it has ended. */
  task?: LeaderTerm<Position, Command>;
  isStopping: boolean;
  /** The process has other first members than its cluster, so it must never take part. */
  readonly isMisconfigured: boolean;
  hasWritten?: true;
  hasFilledDisk?: true;
  /** The last index that the replica has released. It is undefined until the storage is open. */
  released?: number;
  /** What the replica has left, if it has opened a folder that lacks some of its promises. */
  remains?: Promised | undefined;
};

export type SiteDeps = {
  readonly context: Context;
  readonly ledger: Ledger;
  readonly network: Network;
  readonly placeOf: (id: number) => Pick<ReplicaOptions<number>, "members" | "join" | "cluster">;
  /** Returns the new URLs of the replicas that have moved. */
  readonly moved: () => Record<number, string>;
  /** Returns the replicas that have not saved which storage this one has. */
  readonly strangers: () => number[];
  readonly sites: () => Iterable<Site>;
  /** Called when a replica has started although it has lost data. */
  readonly onLoss: (run: Run) => void;
};

export class Site {
  readonly id: number;
  disk: MemoryDisk = new MemoryDisk({ keptOperations: 0 });
  /** An earlier copy of the disk. */
  older: MemoryDisk = this.disk.clone();
  /** The disk before its damage. It is kept until the replica has started without a loss, and writes again. */
  undamaged: MemoryDisk | undefined;
  run: Run | undefined;
  version: number;
  /** A "refused" replica has reported its damage, and waits for the operator. A "retired" one never starts again. */
  service: "wanted" | "refused" | "retired" = "wanted";
  stalledUntilMs = 0;
  /** The option `members`, until the operator has corrected it. */
  wrongMembers: Record<number, string> | undefined;
  readonly #deps: SiteDeps;
  readonly #shelf = new Map<string, number[]>();
  readonly #hasStates: boolean;
  readonly #speed: number;
  #diskBytes: number;

  constructor(id: number, deps: SiteDeps) {
    const { prng, plan } = deps.context;
    this.id = id;
    this.#deps = deps;
    this.version = prng.chance(plan.newVersionRate) ? 2 : 1;
    this.#hasStates = !prng.chance(plan.plainRate);
    const { cpu, disks } = plan.scarcity;
    this.#speed = cpu === undefined ? 1 : prng.pick([1, cpu.spread]);
    this.#diskBytes = disks === undefined || deps.context.isCalm ? Number.POSITIVE_INFINITY : disks.bytes;
  }

  resizeDisk(bytes: number): void {
    this.#diskBytes = bytes;
    this.disk.capacityBytes = bytes;
  }

  start(): void {
    if (this.run !== undefined || this.service !== "wanted") return;
    const { context, ledger, network, placeOf } = this.#deps;
    const { id, version, wrongMembers } = this;
    const loop = new EventLoop(context.clock);
    const onApply = (command: Command, index: number): unknown =>
      run.isMisconfigured
        ? context.fail("states", `replica ${id} applies a command, although it began with other first members`)
        : (run.remains ?? ledger.apply(id, run.journal, command, index));
    const newJournal = (): Journal => new Journal({ context, loop, version, speed: this.#speed, onApply });
    const run: Run = {
      id,
      loop,
      startedMs: loop.now(),
      files: filesOn(this.disk),
      journal: newJournal(),
      isStopping: false,
      isMisconfigured: wrongMembers !== undefined,
    };
    this.run = run;
    this.disk.capacityBytes = this.#diskBytes;
    this.disk.onFull = (path, missing) => this.#diskIsFull(run, path, missing);
    context.note("start", `${id} with version ${version}`);
    const options: ReplicaOptions<Position, Command> = {
      id,
      ...placeOf(id),
      members: this.#withMoves(wrongMembers ?? placeOf(id).members),
      ...context.plan.options,
      ...this.#machineOptions(run, newJournal),
      codec: jsonCodec(),
      storage: this.#watchedStorage(run),
      transport: (self, receiver) => {
        if (run.remains !== undefined) loop.nextTurn(() => this.#deps.onLoss(run));
        return network.transport(loop, !context.prng.chance(context.plan.plainRate))(self, receiver);
      },
      digestEvery: 5,
      leaderTask: (task) => this.#lead(run, task),
      logger: this.#logger(),
    };
    void openReplica(options, this.hostOn(loop))
      .then((replica) => {
        run.replica = replica;
        this.updateUrls();
        return replica.ended;
      })
      .catch((error: Error): ReplicaEnd => ({ reason: "failed", error }))
      .then((end) => loop.nextTurn(() => this.#ended(end)));
  }

  stop(): void {
    const { run } = this;
    if (run?.replica === undefined) return;
    run.isStopping = true;
    run.loop.post(() => void run.replica?.stop());
  }

  /** Tells the running replica where the others are now. */
  updateUrls(): void {
    const { run } = this;
    const urls = this.#deps.moved();
    if (run === undefined || Object.keys(urls).length === 0) return;
    const failed = (error: unknown): unknown =>
      hasCode(error, "Stopped") || this.#deps.context.fail("progress", `setUrls() fails with: ${messageOf(error)}`);
    run.loop.post(() => void run.replica?.setUrls(this.#deps.moved()).catch(failed));
  }

  /** Ends the process, with or without a power cut. It is restarted after a while. */
  crash(losesPower: boolean = this.#deps.context.prng.chance(0.5)): void {
    const { context, network } = this.#deps;
    this.disk = losesPower ? this.disk.afterPowerLoss(context.prng) : this.disk.afterKill();
    if (this.run === undefined) return;
    context.note(losesPower ? "power cut" : "exit", this.id);
    this.run.loop.isAlive = false;
    // A replica can append to its log before it notices a damaged state, so the old log must not be put back.
    if (this.undamaged && this.run.hasWritten) this.undamaged = withSnapshotsOf(this.undamaged, this.disk);
    if (this.run.remains !== undefined && this.service === "wanted") this.service = "refused";
    this.run = undefined;
    network.close(this.id, !losesPower);
    context.clock.at(context.clock.nowMs + 1 + context.delay(context.plan.faultMs), () => this.start());
  }

  damage(): void {
    const { context } = this.#deps;
    this.crash();
    this.undamaged ??= this.disk.clone();
    if (this.#shelf.size > 0 && context.prng.chance(0.3)) this.#shelf.clear();
    const records = peersOn(this.disk);
    do context.note("damaged", `${this.id}: ${damage(this.disk, this.older, context.prng)}`);
    while (context.prng.chance(0.3));
    if (peersOn(this.disk) !== records)
      for (const id of [this.id, ...this.#deps.strangers()]) this.#deps.ledger.lostRecords.add(id);
    this.disk = this.disk.clone();
  }

  /** Puts the undamaged folder back. */
  repair(): void {
    if (this.undamaged === undefined) return;
    this.#deps.context.note("repair", this.id);
    this.crash();
    this.disk = this.undamaged;
    this.undamaged = undefined;
    if (this.service === "refused") this.service = "wanted";
    this.start();
  }

  retire(): void {
    this.service = "retired";
    this.crash();
  }

  hostOn({ now, nextTurn, after, every }: EventLoop): Host {
    const { prng, plan } = this.#deps.context;
    return {
      now,
      nextTurn,
      after,
      every,
      limits: plan.limits,
      newRandomId: () => Uint8Array.from({ length: 8 }, () => prng.below(256)),
    };
  }

  storageOn(loop: EventLoop, onCrash: () => void = () => this.crash()): OpenStorage {
    const { context } = this.#deps;
    const delayMs = (): number => Math.max(context.delay(context.plan.diskMs), this.stalledUntilMs - loop.now());
    const files = simulatedFiles(context, { disk: this.disk, loop, delayMs, onCrash });
    return async (owner) => {
      const storage = await (owner.mustExist ? readFolder : openFolder)(files, FOLDER, owner);
      const { states: _, ...plain } = storage;
      return this.#hasStates ? storage : plain;
    };
  }

  #machineOptions(
    run: Run,
    newJournal: () => Journal,
  ): Pick<ReplicaOptions<Position, Command>, "machine" | "quickRestart"> {
    const { prng, plan } = this.#deps.context;
    const quickRestart = (): QuickRestart => run.journal.quickRestart(this.#shelf);
    if (plan.quickRate === 0 || !prng.chance(plan.quickRate)) return { machine: run.journal.machine };
    if (prng.chance(0.5)) return { machine: run.journal.machine, quickRestart: quickRestart() };
    const machine = (): Journal["machine"] => {
      run.journal = newJournal();
      return run.journal.machine;
    };
    return { machine, quickRestart };
  }

  #withMoves(members: Readonly<Record<number, string>>): Record<number, string> {
    const moved = this.#deps.moved();
    return Object.fromEntries(Object.entries(members).map(([id, url]) => [id, moved[Number(id)] ?? url]));
  }

  #watchedStorage(run: Run): OpenStorage {
    const open = this.storageOn(run.loop);
    return async (owner) => {
      const storage = await open(owner);
      run.released = 0;
      const found = promisedIn(storage.restored);
      run.remains = this.undamaged && !run.hasWritten && hasLost(this.undamaged, storage.restored) ? found : undefined;
      if (run.remains !== undefined || run.isMisconfigured) return storage;
      const watched = this.#deps.ledger.watch(this.id, audited(storage, { ...this.#deps, disk: this.disk }));
      const save: typeof watched.save = (...parts) => {
        run.hasWritten = true;
        // A replica that has resumed has not read the state of its snapshot, which may be damaged.
        if (run.replica !== undefined && !run.journal.hasResumed) this.undamaged = undefined;
        return watched.save(...parts);
      };
      const savePeerInfo = async (bytes: Uint8Array): Promise<void> => {
        // The storage gets its first id, which the folder from before the damage lacks.
        if (this.undamaged?.exists(PEERS) === false) run.hasWritten = true;
        await storage.savePeerInfo?.(bytes);
      };
      const release = async (index: number): Promise<void> => {
        await storage.release(index);
        run.released = index;
      };
      const saveSnapshot: typeof watched.saveSnapshot = (snapshot) => {
        if (this.disk.freeBytes < (snapshot.data?.length ?? 0))
          this.#deps.context.fail("disk", `replica ${this.id} saves a snapshot that does not fit, and so must end`);
        return watched.saveSnapshot(snapshot);
      };
      return { ...watched, save, saveSnapshot, savePeerInfo, release };
    };
  }

  #diskIsFull(run: Run, path: string, missing: number): void {
    const { context } = this.#deps;
    context.note("full disk", `${this.id}: ${path}`);
    if (!path.endsWith(".state")) run.hasFilledDisk = true;
    const problem = run.released === undefined ? undefined : judgeFullDisk(this.disk, path, missing, run.released);
    if (problem !== undefined) context.fail("disk", `at replica ${this.id}, ${problem}`);
  }

  async #lead(run: Run, task: LeaderTerm<Position, Command>): Promise<void> {
    const { context, ledger } = this.#deps;
    if (run.isMisconfigured) return;
    if (run.remains !== undefined) {
      if (run.files.some((path) => snapshotIndexOf(path) > run.remains!.lastIndex))
        context.fail("states", `replica ${this.id} leads with a log that ends before its own snapshot`);
      return;
    }
    run.task = task;
    context.note("leader task", this.id);
    ledger.checkServed(`the leader task of replica ${this.id}`, run.journal, ledger.countBeforeTerm(task.term));
    await new Promise((aborted) => task.signal.addEventListener("abort", aborted));
    await run.loop.sleep(context.delay(300));
    if (run.journal.isSuspended) context.fail("reads", `replica ${this.id} suspends its machine under its leader task`);
  }

  #ended(end: ReplicaEnd): void {
    const { context, ledger } = this.#deps;
    if (end.reason === "failed") this.#failed(end.error);
    if (end.reason === "removed") {
      if (!ledger.members.removed.has(BigInt(this.id))) context.fail("members", `member ${this.id} ends as removed`);
      this.service = "retired";
    }
    this.crash(false);
  }

  #failed(error: Error): void {
    const { context, ledger } = this.#deps;
    context.note(`ended with ${(error as { code?: string }).code}`, `${this.id}: ${error.message}`);
    if (error.message.includes(INJECTED)) return;
    if (this.run?.journal.hasWrongFiles && hasCode(error, "BadMachine")) return;
    if (this.run?.hasFilledDisk) return this.resizeDisk(this.#diskBytes * context.prng.pick([1, 1.5]));
    if (hasCode(error, "Outdated") && this.run?.journal.machine.version === 1) this.version = 2;
    else if (ledger.members.removed.has(BigInt(this.id)) && /was removed|join: true/.test(error.message))
      this.service = "retired";
    else if (ledger.hasMetWrongMembers && error.message.includes("first members")) this.#correctMembers(error);
    else if (this.#isMistaken(error)) this.disk.remove(PEERS);
    else if (this.undamaged === undefined) context.fail("progress", `replica ${this.id} fails: ${messageOf(error)}`);
    else if (!["Corrupt", "LostData", "Foreign", "BadOption"].some((code) => hasCode(error, code)))
      context.fail("progress", `damaged replica ${this.id} fails without advice: ${messageOf(error)}`);
    else if (error.message.includes("is damaged; delete it")) this.disk.remove(PEERS);
    else this.service = "refused";
  }

  /** A replica that has written the wrong members to its log must be replaced. Otherwise the right list is enough. */
  #correctMembers({ message }: Error): void {
    if (this.wrongMembers !== undefined && message.includes("under a new id")) this.service = "refused";
    else if (promisedOn(this.disk).lastIndex === 0) this.wrongMembers = undefined;
    if (message.includes("is not among")) for (const site of this.#deps.sites()) site.#stopWrongCluster();
  }

  /** A replica that lists only itself begins at once. It then refuses the right ones, if they have not begun yet. */
  #stopWrongCluster(): void {
    if (Object.keys(this.wrongMembers ?? {}).length !== 1 || this.service !== "wanted") return;
    this.service = "refused";
    this.crash(false);
  }

  /** If two replicas lack their records, one may know the other only by a temporary id, as the README says. */
  #isMistaken({ message }: Error): boolean {
    const { lostRecords } = this.#deps.ledger;
    return (
      !this.undamaged && message.includes("with another storage") && lostRecords.has(this.id) && lostRecords.size > 1
    );
  }

  #logger(): Logger {
    const { context } = this.#deps;
    const print = (line: string): void => context.print(`  ${this.id}: ${line}`);
    return context.watcher.print ? { ...silentLogger, info: print, warn: print, error: print } : silentLogger;
  }
}
