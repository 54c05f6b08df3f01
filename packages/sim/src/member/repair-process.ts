/** Runs control's repair procedure for a stopped member. It may crash at every step. */
import { type Prng, silentLogger } from "@quorate/base";
import {
  type HistoryRecord,
  type PeerGet,
  type PeerResponse,
  peerUrlsInLog,
  REPAIR_PATH,
  type RepairEnd,
  type RepairFiles,
  repairBackend,
  repairingState,
  stateResponse,
} from "@quorate/control";
import { encodeUtf8, type Message, type Snapshot } from "@quorate/proto";
import type { Loss, MemberSettings } from "../plan/plan.ts";
import type { MemberClock } from "../world/member-clock.ts";
import type { SimDisk } from "../world/sim-disk.ts";
import type { SimLog } from "../world/sim-log.ts";
import type { PeerRequest } from "./peer-request.ts";
import type { World } from "./process.ts";
import { SimBackend } from "./sim-backend.ts";

const MAX_STEP_MS = 50;
const STALL_MS = 3_000;
const CRASH_CHANCE = 0.04;

/** What a repair uses of a `SimMember`: its identity and its data directory. */
type StoppedMember = {
  readonly options: { readonly id: bigint; readonly clusterId: bigint; readonly settings: MemberSettings };
  readonly disk: SimDisk;
  readonly backend: SimBackend;
  readonly history: HistoryRecord;
  openLog(random: Prng, world: Pick<World, "failed" | "powerLost">): SimLog;
  keepImage(index: number, image: SimBackend): void;
  imageOf(index: number): SimBackend;
  replaceBackend(backend: SimBackend): void;
};

export type RepairProcessDeps = {
  readonly clock: MemberClock;
  readonly random: Prng;
  readonly get: PeerGet;
  readonly backoffMs: number;
  /** The time that slow links may add before a transfer begins. */
  readonly slackMs: number;
  /** The log is about to record this snapshot. */
  readonly saving: (snapshot: Snapshot) => void;
  /** The owner must call `halt`. */
  readonly crashed: (loss: Loss) => void;
  /** The owner must call `halt`. Undefined if the member has no peers. */
  readonly ended: (end: RepairEnd | undefined) => void;
};

export class RepairProcess {
  readonly clock: MemberClock;
  readonly #member: StoppedMember;
  readonly #deps: RepairProcessDeps;
  #log: SimLog | undefined;
  #segments = 0;
  #expected: { readonly from: bigint; readonly done: (snapshot: Snapshot | undefined) => void } | undefined;

  constructor(member: StoppedMember, deps: RepairProcessDeps) {
    this.clock = deps.clock;
    this.#member = member;
    this.#deps = deps;
  }

  /** @throws StorageError if the log cannot be opened. */
  start(): void {
    const { clock, random, get, backoffMs, saving, crashed, ended } = this.#deps;
    const { id, clusterId, settings } = this.#member.options;
    const log = this.#member.openLog(random, { failed: () => crashed("kill"), powerLost: () => crashed("power") });
    this.#log = log;
    if (peerUrlsInLog(log.restored, id) === undefined) return ended(undefined);
    const saveSnapshot: SimLog["saveSnapshot"] = (snapshot, done) => {
      saving(snapshot);
      log.saveSnapshot(snapshot, () => this.#step(done));
    };
    repairBackend(
      {
        ...{ id, clusterId, get, backoffMs, timers: clock, now: () => clock.now(), logger: silentLogger },
        dataDir: this.#member.disk.dir.root,
        history: this.#member.history,
        stored: log.restored,
        log: { save: log.save, saveSnapshot },
        files: this.#files,
        givenPeers: [],
        electionMs: settings.electionTicks * settings.tickMs,
      },
      ended,
    );
  }

  halt(loss: Loss): void {
    this.clock.stop();
    this.#log?.crash();
    this.#member.disk.lose(loss, this.#deps.random);
  }

  servePeer({ path }: PeerRequest, respond: (response: PeerResponse | undefined) => void): void {
    const { id, clusterId } = this.#member.options;
    const { status, body } = stateResponse(repairingState(clusterId, id));
    respond(path === REPAIR_PATH ? { status, body: encodeUtf8(body) } : undefined);
  }

  noteProgress(): void {
    this.#segments++;
  }

  /** Returns false if the snapshot is refused. */
  receive({ from, snapshot }: Message, image: SimBackend): boolean {
    const expected = this.#expected;
    if (expected?.from !== from || snapshot === undefined) return false;
    this.#expected = undefined;
    this.#member.keepImage(snapshot.metadata.index, image);
    this.#step(() => expected.done(snapshot));
    return true;
  }

  get #files(): RepairFiles {
    const member = this.#member;
    return {
      makeRoom: (_bytes, done) => this.#step(done),
      receive: (from, done) => {
        const expected = { from, done };
        const cancel = (): void => {
          this.#expected = undefined;
        };
        this.#expected = expected;
        const checkLater = (segments: number): unknown =>
          this.clock.after(STALL_MS + this.#deps.slackMs, () => {
            if (this.#expected !== expected) return;
            if (this.#segments > segments) return void checkLater(this.#segments);
            cancel();
            done(undefined);
          });
        checkLater(this.#segments);
        return cancel;
      },
      setAside: (done) => {
        member.backend.damage = "start";
        this.#step(done);
      },
      install: ({ index }, done) =>
        this.#step(() => {
          member.replaceBackend(SimBackend.copyOf(member.imageOf(index)));
          this.#step(done);
        }),
    };
  }

  #step(next: () => void): void {
    const { random, crashed } = this.#deps;
    this.clock.after(random.below(MAX_STEP_MS), () =>
      random.chance(CRASH_CHANCE) ? crashed(random.pick(["kill", "power"] as const)) : next(),
    );
  }
}
