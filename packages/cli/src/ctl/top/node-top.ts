/** The `top` command shows which clients and keys load a cluster. On a terminal it refreshes until the user quits. */
import { setTimeout as delay } from "node:timers/promises";
import { MAX_TIMER_MS } from "@quorate/base";
import { LOAD_DIMENSIONS, LOAD_MEASURES, type LoadMeasure, summarizeLoad } from "@quorate/client";
import { printable } from "@quorate/flags";
import type { LoadMember } from "@quorate/proto";
import { type Command, type Context, command } from "../command.ts";
import { EXIT, Failure, failureOf, usageError } from "../failure.ts";
import { jsonOf } from "../text.ts";
import { choice, duration, option, toggle, whole } from "../values.ts";
import { LoadGatherer } from "./gather.ts";
import { fitted, type Layout, loadJson, loadLines, type Summary } from "./render.ts";
import { summarizeRules } from "./rules.ts";

/**
 * The values of --sort and --by. `SORTS` has the same order as `LOAD_MEASURES`. `GROUPS` has the same order as
 * `LOAD_DIMENSIONS`, with "rule" added at the end.
 */
const SORTS = ["calls", "rows", "read", "written", "watched"] as const;
const GROUPS = ["user", "address", "prefix", "key", "rule"] as const;
const DEFAULT_LIMIT = 10;
const MAX_LIMIT = 100;
/**
 * Each member is asked for at least this many rows, because a user or key can rank high in the cluster's total without
 * ranking high on any single member.
 */
const MIN_ASKED = 20;
const DEFAULT_INTERVAL_MS = 2_000;
const CTRL_C = "\x03";

type View = Omit<Layout, "height"> & {
  readonly limit: number;
  readonly hasRules: boolean;
  sort: LoadMeasure | undefined;
};

export const top: Command = command({
  name: "top",
  summary: "show who causes the load",
  about:
    "Shows the users, addresses, prefixes and keys with the most calls, rows scanned, and bytes read, written and " +
    "sent to watchers in the last minute, on all members. Also lists slow requests, the watchers that lag most, " +
    "the clients that hold the most open, and how often each rule of --limits and --audit-policy has matched. " +
    "Needs the root role. On a terminal it refreshes: s changes the order, and q ends it. Otherwise it prints " +
    "once. It needs no quorum, unless you log in with a password. Names are escaped even in a pipe.\n\n" +
    "The figures of a rule are totals since it was loaded, and MEMBERS lists the members that have it. Changing a " +
    "limit's mode resets DELAYED and REFUSED. An audit rule is named by its position, and counts the calls that " +
    "it has decided since the policy's last reload.",
  examples: ["quorate top", "quorate top --by prefix --sort rows", "quorate top --by rule", "quorate top --json"],
  flags: {
    by: choice(GROUPS, "show only this table"),
    sort: choice(SORTS, "order by this, not by the largest share of any total"),
    limit: option("N", `rows of each table, up to ${MAX_LIMIT} (default ${DEFAULT_LIMIT})`, whole),
    interval: option("DURATION", "time between refreshes (default 2s)", duration),
    once: toggle("print once, also on a terminal"),
  },
  async run(context, _args, { by, sort, limit = DEFAULT_LIMIT, interval = DEFAULT_INTERVAL_MS, once }) {
    if (limit < 1 || limit > MAX_LIMIT) throw usageError(`--limit must be from 1 to ${MAX_LIMIT}, not ${limit}`);
    const { out } = context;
    const dimensions = LOAD_DIMENSIONS.filter((_, i) => by === undefined || by === GROUPS[i]);
    const hasRules = by === undefined || by === "rule";
    const view: View = {
      dimensions,
      hasRules,
      isHex: out.isHex,
      limit,
      sort: sort && LOAD_MEASURES[SORTS.indexOf(sort)],
    };
    const gatherer = new LoadGatherer(await context.connect(), Math.max(MIN_ASKED, limit), context.timeoutMs);
    try {
      const members = await gatherer.gather(context.interruption());
      if (members.every(({ load }) => load === undefined)) throw noReports(members);
      const summary = summarize(members, view);
      if (out.isJson) out.line(printable(jsonOf(loadJson(summary, dimensions))));
      else if (out.isTerminal && !once) await new LiveTop(context, view, members).run(gatherer, interval);
      else for (const line of loadLines(summary, { ...view, height: Number.POSITIVE_INFINITY })) out.line(line);
    } finally {
      await gatherer.close();
    }
  },
});

function summarize(members: readonly LoadMember[], view: View): Summary {
  return { ...summarizeLoad(members, view), ...summarizeRules(view.hasRules ? members : []) };
}

function noReports(members: readonly LoadMember[]): Failure {
  const reasons = members.map(({ name, error }) => printable(`${name}: ${error}`));
  return new Failure(["no member reports its load", ...reasons].join("\n"), EXIT.failed);
}

/** The full-screen view of `top`, which refreshes periodically and handles key presses. */
class LiveTop {
  readonly #context: Context;
  readonly #view: View;
  readonly #quit = new AbortController();
  #members: readonly LoadMember[];
  /** Why the last refresh has failed. */
  #problem: string | undefined;

  constructor(context: Context, view: View, members: readonly LoadMember[]) {
    this.#context = context;
    this.#view = view;
    this.#members = members;
  }

  async run(gatherer: LoadGatherer, intervalMs: number): Promise<void> {
    const { out, isInteractive } = this.#context;
    const interruption = this.#context.interruption();
    const signal = AbortSignal.any([interruption, this.#quit.signal]);
    const draw = (): void => this.#draw();
    const onKeys = (keys: Buffer): void => this.#onKeys(keys.toString());
    process.stdout.on("resize", draw);
    // These calls fail if the terminal was closed. The error is ignored, because SIGHUP then ends the command.
    if (isInteractive)
      process.stdin
        .on("error", () => {})
        .setRawMode(true)
        .on("data", onKeys);
    try {
      while (!signal.aborted) {
        this.#draw();
        await this.#refresh(gatherer, Math.min(intervalMs, MAX_TIMER_MS), signal);
      }
    } finally {
      process.stdout.off("resize", draw);
      if (isInteractive) process.stdin.off("data", onKeys).setRawMode(false).pause();
      out.endScreen();
    }
    interruption.throwIfAborted();
  }

  /** Fetches new reports after a delay. If that fails, as during an outage, the last reports stay on the screen. */
  async #refresh(gatherer: LoadGatherer, afterMs: number, signal: AbortSignal): Promise<void> {
    try {
      await this.#context.out.flush();
      await delay(afterMs, undefined, { signal });
      this.#members = await gatherer.gather(signal);
      this.#problem = undefined;
    } catch (error) {
      this.#problem = failureOf(error).message.split("\n")[0];
    }
  }

  #onKeys(keys: string): void {
    if (keys.includes("q") || keys.includes(CTRL_C)) return this.#quit.abort();
    if (!keys.includes("s")) return;
    const { sort } = this.#view;
    this.#view.sort = LOAD_MEASURES[sort === undefined ? 0 : LOAD_MEASURES.indexOf(sort) + 1];
    this.#draw();
  }

  #draw(): void {
    const { out, isInteractive } = this.#context;
    const { columns, rows } = out.screenSize;
    const view = this.#view;
    const order = view.sort === undefined ? "largest share" : SORTS[LOAD_MEASURES.indexOf(view.sort)];
    const help = `Sorted by ${order}.${isInteractive ? " s: change the order, q: quit" : ""}`;
    const status = this.#problem === undefined ? help : printable(`Out of date: ${this.#problem}`);
    const lines = loadLines(summarize(this.#members, view), { ...view, height: Math.max(1, rows - 1) });
    // Leave the last column empty. `screen` erases to the end of each line, which would erase a character there.
    out.screen([...lines, status].map((line) => fitted(line, columns - 1)));
  }
}
