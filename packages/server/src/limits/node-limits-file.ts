/**
 * Follows the changes of a limits file. It reads the path again at each poll, so it does not matter whether the file
 * was rewritten, renamed into place, or reached through a new symlink. A file that is missing, invalid or still being
 * written changes nothing.
 */
import { readFile } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import type { LimitRule } from "@quorate/api";
import { messageOf } from "@quorate/base";
import type { Parsed } from "@quorate/flags";
import type { StructuredLogger } from "@quorate/telemetry";
import { parseRuleFile } from "../config/file/node-rule-file.ts";
import { type LimitsConfig, readLimits } from "./limits-config.ts";

/** Polls that must find the same content before it counts. */
const STABLE_POLLS = 2;
/** Content that lifts a limit must be stable for this many polls, because a half-written file lifts limits too. */
const STABLE_POLLS_TO_LIFT = 6;

type Rules = readonly LimitRule[];

export class LimitsFile {
  /** Whether the rules in force are those of the file as it was last settled. */
  isValid = true;
  readonly #config: LimitsConfig;
  readonly #logger: Pick<StructuredLogger, "info" | "error">;
  readonly #apply: (rules: Rules) => void;
  /** The file's bytes, or why it cannot be read. */
  #content: Buffer | string | undefined = undefined;
  #polls = 0;
  /** The result of `#content`, until it is applied or reported. */
  #pending: Parsed<Rules> | undefined = undefined;
  #isReading = false;

  constructor(config: LimitsConfig, logger: Pick<StructuredLogger, "info" | "error">, apply: (rules: Rules) => void) {
    this.#config = config;
    this.#logger = logger;
    this.#apply = apply;
  }

  async poll(): Promise<void> {
    if (this.#isReading) return;
    const { file } = this.#config;
    this.#isReading = true;
    const content = await readFile(file).catch((error: unknown) => `${file}: ${messageOf(error)}`);
    this.#isReading = false;
    if (!isDeepStrictEqual(content, this.#content)) {
      this.#content = content;
      this.#polls = 0;
      this.#pending = typeof content === "string" ? { problem: content } : parseRuleFile(content, file, readLimits);
    }
    const pending = this.#pending;
    if (pending === undefined) return;
    const mayLift = "value" in pending && this.#config.rules.some((rule) => isLifted(rule, pending.value));
    if (++this.#polls < (mayLift ? STABLE_POLLS_TO_LIFT : STABLE_POLLS)) return;
    this.#pending = undefined;
    this.#settle(pending);
  }

  #settle(parsed: Parsed<Rules>): void {
    const wasValid = this.isValid;
    this.isValid = "value" in parsed;
    if ("problem" in parsed)
      return this.#logger.error("cannot reload the limits; the previous ones stay in force", { error: parsed.problem });
    if (wasValid && isDeepStrictEqual(parsed.value, this.#config.rules)) return;
    this.#config.rules = parsed.value;
    this.#apply(parsed.value);
    this.#logger.info("reloaded the limits", describeLimits(this.#config));
  }
}

export function describeLimits({ file, rules }: LimitsConfig): { path: string; enforced: number; reporting: number } {
  const enforced = rules.filter(({ isEnforced }) => isEnforced).length;
  return { path: file, enforced, reporting: rules.length - enforced };
}

/** Whether the rule, or one of its limits, is not among these. */
function isLifted(rule: LimitRule, rules: Rules): boolean {
  const next = maximaOf(rules.find(({ name }) => name === rule.name));
  return maximaOf(rule).some((max, i) => Number.isFinite(max) && !Number.isFinite(next[i]));
}

function maximaOf({ rate, quota }: Partial<LimitRule> = {}): (number | undefined)[] {
  return [rate?.callsPerSecond, rate?.bytesPerSecond, quota?.maxKeys, quota?.maxBytes];
}
