/**
 * Counts how often the member was killed or has crashed. Such a process leaves its lock file behind, and the next start
 * adds its own time to `member/unclean-stops.json`. That file is only evidence: a failure to read or write it never
 * prevents a start, and nothing else depends on it.
 */
import { rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { messageOf } from "@quorate/base";
import { replaceFile } from "@quorate/files";
import { type DataDir, hasDiedWithLock } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";

const FORMAT = 1;
const RECENT_MS = 3_600_000;
const MAX_STOPS = 1_000;

export class UncleanStops {
  readonly #dir: DataDir;
  readonly #wasUnclean: boolean;
  /** The wall times of the starts that followed an unclean stop. It is undefined until `recordStart`. */
  #startsMs: readonly number[] | undefined;

  /** Create it before the directory is locked. */
  constructor(dir: DataDir) {
    this.#dir = dir;
    this.#wasUnclean = hasDiedWithLock(dir.root);
  }

  /** The number of unclean stops in the last hour. */
  get recent(): number {
    return this.#startsMs?.filter(isRecent).length ?? 0;
  }

  /**
   * Call it once the start has passed its checks. Reopening after a repair does not count as another start.
   * @param isFirst whether the member is new, so that whatever is left in the directory is another member's.
   */
  async recordStart(isFirst: boolean, logger: Pick<StructuredLogger, "warn">): Promise<void> {
    if (this.#startsMs !== undefined) return;
    this.#startsMs = isFirst ? [] : await readStarts(this.#dir);
    try {
      if (isFirst) return removeUncleanStops(this.#dir);
      if (!this.#wasUnclean) return;
      const startsMs = [...this.#startsMs, Date.now()].slice(-MAX_STOPS);
      this.#startsMs = startsMs;
      logger.warn("the last stop of this member was unclean", { "in-last-hour": startsMs.length });
      await replaceFile(pathOf(this.#dir), `${JSON.stringify({ format: FORMAT, startsMs })}\n`, 0o600);
    } catch (error) {
      logger.warn("cannot update the record of unclean stops", { error: messageOf(error) });
    }
  }
}

export function removeUncleanStops(dir: DataDir): void {
  rmSync(pathOf(dir), { force: true, recursive: true });
}

async function readStarts(dir: DataDir): Promise<number[]> {
  try {
    const { format, startsMs } = JSON.parse(await readFile(pathOf(dir), "utf8")) as Record<string, unknown>;
    return format === FORMAT && Array.isArray(startsMs) ? startsMs.filter(isRecent).slice(-MAX_STOPS) : [];
  } catch {
    // The file is missing or damaged, so the count begins again.
    return [];
  }
}

/** A time far in the future is from before the clock was set back, and must not count until then. */
function isRecent(ms: unknown): ms is number {
  return typeof ms === "number" && Math.abs(Date.now() - ms) < RECENT_MS;
}

function pathOf({ root }: DataDir): string {
  return `${root}/member/unclean-stops.json`;
}
