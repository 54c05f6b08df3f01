/** Polls a rule file while a member runs, logs its warnings, and reports its state for `quorate top`. */
import type { Cancel } from "@quorate/base";
import type { RuleFileReport } from "@quorate/proto";
import type { NodeMember } from "../member/node-member-server.ts";
import { FollowedFile, type FollowOptions } from "./node-followed-file.ts";
import type { RuleSet } from "./rule-set.ts";
import { warningsOf } from "./warnings.ts";

const POLL_MS = 1_000;
/**
 * Warnings depend on the cluster's users and keys, so even an unchanged file is checked again after this many polls.
 */
const POLLS_PER_CHECK = 60;

export type MonitorDeps = Pick<FollowOptions<unknown>, "logger"> & {
  readonly member: NodeMember;
  readonly takesCommonNames: boolean;
};

type MonitorOptions<Rule> = FollowOptions<Rule> & MonitorDeps & { readonly onPoll?: () => void };

export class RuleMonitor<Rule> {
  readonly stop: Cancel;
  readonly #options: MonitorOptions<Rule>;
  readonly #file: FollowedFile<Rule>;
  #polls = 0;
  #checked: RuleSet<Rule> | undefined = undefined;
  #logged: readonly string[] = [];

  constructor(options: MonitorOptions<Rule>) {
    const { member, onPoll } = options;
    this.#options = options;
    this.#file = new FollowedFile(options);
    this.stop = member.housekeeping.every(POLL_MS, () => {
      onPoll?.();
      this.#poll().catch((error: unknown) => member.fail(error));
    });
  }

  get isValid(): boolean {
    return this.#file.problem === undefined;
  }

  report(): Omit<RuleFileReport, "rules"> {
    return { error: this.#file.problem ?? "", warnings: this.#warnings() };
  }

  async #poll(): Promise<void> {
    const { source, member } = this.#options;
    const isDue = ++this.#polls % POLLS_PER_CHECK === 0 || source.loaded !== this.#checked;
    // Check only while serving: a member that has just started or joined may not have the cluster's users yet.
    if (isDue && member.serving.state === "serving") this.#logNewWarnings();
    await this.#file.poll();
  }

  #logNewWarnings(): void {
    const { source, format, logger } = this.#options;
    const warnings = this.#warnings();
    for (const warning of warnings) {
      if (!this.#logged.includes(warning)) logger.warn(`a rule of ${format.title} may be mistaken`, { warning });
    }
    this.#logged = warnings;
    this.#checked = source.loaded;
  }

  #warnings(): string[] {
    const { source, member, takesCommonNames } = this.#options;
    const { auth, store } = member.machine.parts;
    return warningsOf(source, { auth, store, takesCommonNames });
  }
}
