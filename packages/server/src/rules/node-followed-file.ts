/**
 * Follows the changes of a rule file. It reads the path again at each poll, so it does not matter whether the file was
 * rewritten, renamed into place, or reached through a new symlink. A file that is missing, invalid or still being
 * written changes nothing.
 */
import { readFile, stat } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { messageOf } from "@quorate/base";
import type { Parsed } from "@quorate/flags";
import type { StructuredLogger } from "@quorate/telemetry";
import { parseRuleFile } from "./node-rule-file.ts";
import type { RuleFormat, RuleSet, RuleSource } from "./rule-set.ts";

/** How many polls in a row must find the same content before it is applied. */
const STABLE_POLLS = 2;
/**
 * How many polls a change needs if it weakens the rules. The wait is longer because the rules may be missing only from
 * a half-written file.
 */
const STABLE_POLLS_TO_WEAKEN = 6;

export type FollowOptions<Rule> = {
  readonly source: RuleSource<Rule>;
  readonly format: RuleFormat<Rule>;
  readonly logger: Pick<StructuredLogger, "info" | "warn" | "error">;
  readonly apply: (rules: readonly Rule[]) => void;
};

export class FollowedFile<Rule> {
  /** Why the file's current content could not be loaded, or undefined if its rules are in force. */
  problem: string | undefined = undefined;
  readonly #options: FollowOptions<Rule>;
  /** The file's bytes, or why it cannot be read. */
  #content: Buffer | string | undefined = undefined;
  #pollsLeft = 0;
  /** The result of parsing `#content`, until it is applied or reported. */
  #pending: Parsed<RuleSet<Rule>> | undefined = undefined;
  #isReading = false;

  constructor(options: FollowOptions<Rule>) {
    this.#options = options;
    this.#logLoad("loaded");
  }

  async poll(): Promise<void> {
    if (this.#isReading) return;
    const { file } = this.#options.source;
    this.#isReading = true;
    const content = await readAgain(file).catch((error: unknown) => `${file}: ${messageOf(error)}`);
    this.#isReading = false;
    if (content === undefined) return;
    if (!isDeepStrictEqual(content, this.#content)) this.#changed(content);
    const pending = this.#pending;
    if (pending === undefined || --this.#pollsLeft > 0) return;
    this.#pending = undefined;
    this.#settle(pending);
  }

  #changed(content: Buffer | string): void {
    const { source, format } = this.#options;
    const parsed =
      typeof content === "string" ? { problem: content } : parseRuleFile(content, source.file, format.read);
    const mayWeaken = "value" in parsed && format.mayWeaken(source.loaded.rules, parsed.value.rules);
    this.#content = content;
    this.#pending = parsed;
    this.#pollsLeft = mayWeaken ? STABLE_POLLS_TO_WEAKEN : STABLE_POLLS;
  }

  #settle(parsed: Parsed<RuleSet<Rule>>): void {
    const { source, format, logger, apply } = this.#options;
    if ("problem" in parsed) {
      this.problem = parsed.problem;
      return logger.error(`cannot reload ${format.title}; the previous rules stay in force`, { error: parsed.problem });
    }
    const isUnchanged = this.problem === undefined && isDeepStrictEqual(parsed.value.rules, source.loaded.rules);
    this.problem = undefined;
    source.loaded = parsed.value;
    if (isUnchanged) return;
    apply(parsed.value.rules);
    this.#logLoad("reloaded");
  }

  #logLoad(verb: "loaded" | "reloaded"): void {
    const { source, format, logger } = this.#options;
    logger.info(`${verb} ${format.title}`, { path: source.file, ...format.describe(source.loaded.rules) });
  }
}

/** Reads the file. Resolves to undefined for a pipe or a terminal, which would block or look empty when read again. */
async function readAgain(file: string): Promise<Buffer | undefined> {
  const stats = await stat(file);
  return stats.isFIFO() || stats.isCharacterDevice() ? undefined : readFile(file);
}
