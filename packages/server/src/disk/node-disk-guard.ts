/**
 * Looks after the room on a member's disks while it runs: sees how much is left, asks the others how they stand, and has the member act on it. The
 * same question tells the members' versions.
 */
import { type DataDir, freeBytes } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { DiskSteward, type DiskStewardDeps } from "./disk-steward.ts";
import { DiskWatch } from "./disk-watch.ts";
import { Survey, type SurveyDeps } from "./node-survey.ts";

/** How often the room on the disk is looked at: at a gigabyte a second a disk would fill meanwhile, at what members write it does not. */
const DISK_LOOK_MS = 1_000;

export type DiskGuardDeps = Omit<DiskStewardDeps, "haveOthersRoom"> &
  Omit<SurveyDeps, "isDiskLow"> & { readonly dir: DataDir; readonly logger: StructuredLogger };

export class DiskGuard {
  readonly disk: DiskWatch;
  readonly survey: Survey;
  readonly #steward: DiskSteward;
  readonly #isLeader: () => boolean;
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: DiskGuardDeps) {
    const { root, wal } = deps.dir;
    this.#isLeader = deps.isLeader;
    this.disk = new DiskWatch({
      dirs: [root, wal],
      freeBytes,
      onLook: (room) => void this.#steward.looked(room),
      logger: deps.logger,
    });
    this.survey = new Survey({ ...deps, isDiskLow: () => this.disk.room !== "enough" });
    this.#steward = new DiskSteward({
      ...deps,
      haveOthersRoom: () => this.survey.ask().then(() => this.survey.haveMostRoom),
    });
  }

  start(): void {
    void this.disk.look();
    this.#timer = setInterval(() => void this.disk.look(), DISK_LOOK_MS).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Nothing that grows has a place, here or with the others. */
  get isLow(): boolean {
    return this.#steward.refusesGrowth || (this.#isLeader() && this.survey.isRoomShort);
  }

  /** This member takes part in nothing until there is room on its disk. */
  get isAway(): boolean {
    return this.#steward.stance === "away";
  }
}
