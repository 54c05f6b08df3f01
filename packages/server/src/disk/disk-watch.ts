/**
 * Looks now and then at how much room is left where this member writes, off the path of requests. It says how it stands, in the log too; what
 * comes of it is disk-steward.ts's business.
 */
import { messageOf } from "@quorate/base";
import { judgeDiskRoom, LOW_DISK_BYTES, type DiskRoom as LowOrEnough } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";

/** Low: what grows should grow elsewhere. Full: nothing more should be written at all. */
export type DiskRoom = LowOrEnough | "full";

export type DiskWatchDeps = {
  /** Each of the directories that are written to; two may be of one disk. */
  readonly dirs: readonly string[];
  readonly freeBytes: (dir: string) => Promise<number>;
  /** Told after each look. */
  readonly onLook: (room: DiskRoom) => void;
  readonly logger: StructuredLogger;
};

/** With less than this free a disk is full: what is under way may still need it. */
const FULL_DISK_BYTES = 16 * 1024 * 1024;
/** Room must come back by so much before it counts, so that the answer does not change with every file. */
const RECOVERED = 2;

type Seen = { readonly room: DiskRoom; readonly free: number };

export class DiskWatch {
  readonly #deps: DiskWatchDeps;
  readonly #seen = new Map<string, Seen>();
  readonly #unreadable = new Set<string>();
  #isLooking = false;

  constructor(deps: DiskWatchDeps) {
    this.#deps = deps;
  }

  /** Of the fullest disk. */
  get room(): DiskRoom {
    return this.#worst?.[1].room ?? "enough";
  }

  /** Where room is short; undefined where it is not. */
  get shortDir(): string | undefined {
    const worst = this.#worst;
    return worst === undefined || worst[1].room === "enough" ? undefined : worst[0];
  }

  /** Bytes that are free on the fullest disk, for metrics; undefined before the first look. */
  get freeBytes(): number | undefined {
    return this.#worst?.[1].free;
  }

  /** One look at every directory; a second one while the first is under way is none. Never rejects. */
  async look(): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    const before = this.room;
    for (const dir of this.#deps.dirs) await this.#lookAt(dir);
    this.#isLooking = false;
    this.#log(before);
    this.#deps.onLook(this.room);
  }

  get #worst(): readonly [string, Seen] | undefined {
    let worst: readonly [string, Seen] | undefined;
    for (const entry of this.#seen) if (worst === undefined || entry[1].free < worst[1].free) worst = entry;
    return worst;
  }

  async #lookAt(dir: string): Promise<void> {
    const { freeBytes, logger } = this.#deps;
    let free: number;
    try {
      free = await freeBytes(dir);
    } catch (error) {
      // Room that nobody can tell is taken to be there, as without this watch; said once.
      if (!this.#unreadable.has(dir))
        logger.warn("cannot tell how much room is left on the disk", { dir, error: messageOf(error) });
      this.#unreadable.add(dir);
      return;
    }
    this.#seen.set(dir, { room: judge(free, this.#seen.get(dir)?.room ?? "enough"), free });
  }

  #log(before: DiskRoom): void {
    const { room } = this;
    if (room === before) return;
    const { logger } = this.#deps;
    const fields = { dir: this.#worst?.[0], "free-bytes": this.freeBytes, "needed-bytes": LOW_DISK_BYTES };
    if (room === "enough") logger.info("there is room on the disk again", fields);
    else if (room === "full") logger.error("the disk is full", fields);
    else if (before === "enough") logger.error("little room is left on the disk", fields);
  }
}

function judge(free: number, before: DiskRoom): DiskRoom {
  if (free < FULL_DISK_BYTES * (before === "full" ? RECOVERED : 1)) return "full";
  return judgeDiskRoom(free, before === "enough" ? "enough" : "low");
}
