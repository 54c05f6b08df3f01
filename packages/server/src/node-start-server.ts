/**
 * Starts a member, and keeps it running through repairs. For a repair, the process closes the server, replaces the
 * data, and opens a new server. The new server starts as it would after a restart, so nothing derived from the bad data
 * stays in memory.
 *
 *     open -> serve -> damage -> hand over, close -> repair -> open -> ...
 */

import { assert } from "@quorate/base";
import { denialAdvice } from "@quorate/files";
import { createNodeDisk, hasWal } from "@quorate/storage";
import { RecentWarnings } from "@quorate/telemetry";
import { type OpenedAudit, openAudit } from "./audit/node-audit.ts";
import type { Config } from "./config/config.ts";
import type { ProcessContext } from "./context.ts";
import { recordStart } from "./data-dir/node-forced-marker.ts";
import { RepairJournal } from "./data-dir/node-repair-journal.ts";
import { UncleanStops } from "./data-dir/node-unclean-stops.ts";
import type { NodeMember } from "./member/node-member-server.ts";
import { dataDirOf } from "./member/node-options.ts";
import { openServer } from "./node-server.ts";
import { runRepair } from "./repair/node-repair.ts";
import { RepairNeeded, repairRequestOf } from "./repair/repair-needed.ts";
import type { RunningServer, ServerDeps, ServerEnd } from "./running-server.ts";
import { Rejoin } from "./start/node-rejoin.ts";

type Exit = "stop" | "abandon" | "kill";

/**
 * Resolves once the ports are listening, after a repair if the start needs one.
 * @throws StartError or StorageError, with nothing left running.
 */
export async function startServer(config: Config, given: ServerDeps): Promise<RunningServer> {
  const warnings = new RecentWarnings(() => performance.now());
  for (const { level, line, fields } of given.notices ?? []) if (level === "warn") warnings.add(level, line, fields);
  const logger = warnings.tap(given.logger);
  const audit = config.audit && (await openAudit(config.audit, config.name, logger));
  try {
    const server = new RepairingServer(config, { hooks: given, logger, warnings }, audit);
    await server.open();
    return server;
  } catch (error) {
    await audit?.close();
    throw withDenialAdvice(error, config);
  }
}

/** Extends the message in place, so that the error keeps its class and its code. */
function withDenialAdvice(error: unknown, config: Config): unknown {
  const { root, wal } = dataDirOf(config);
  const advice = denialAdvice(error, [root, wal]);
  if (advice !== "" && error instanceof Error) error.message += advice;
  return error;
}

class RepairingServer implements RunningServer {
  readonly ready: Promise<void>;
  readonly ended: Promise<ServerEnd>;
  readonly #context: ProcessContext;
  readonly #exiting = new AbortController();
  readonly #rejoin: Rejoin | undefined;
  #config: Config;
  #current: RunningServer | undefined;
  #exit: Exit | undefined;
  #isStartRecorded = false;
  #resolveReady: () => void = () => {};
  #resolveEnded: (end: ServerEnd) => void = () => {};

  constructor(
    config: Config,
    given: Pick<ProcessContext, "hooks" | "logger" | "warnings">,
    audit: OpenedAudit | undefined,
  ) {
    const dir = dataDirOf(config);
    this.#config = config;
    this.#context = {
      ...given,
      dir,
      uncleanStops: new UncleanStops(dir),
      journal: new RepairJournal(dir),
      audit: audit?.log,
      onLeader: () => this.#rejoin?.sawLeader(),
      beforeServing: (forcedIndex) => this.#recordStart(forcedIndex),
    };
    if (config.join?.rejoinToken !== undefined) this.#rejoin = new Rejoin(dir, config.join, given.logger);
    this.ready = new Promise((resolve) => {
      this.#resolveReady = resolve;
    });
    this.ended = new Promise((resolve) => {
      this.#resolveEnded =
        audit === undefined ? resolve : (end) => void audit.close(this.#savedRevision).then(() => resolve(end));
    });
  }

  get member(): NodeMember {
    assert(this.#current !== undefined, "the server is open");
    return this.#current.member;
  }

  stop(): void {
    this.#end("stop");
  }

  abandon(): void {
    this.#end("abandon");
  }

  kill(): void {
    this.#end("kill");
  }

  async open(): Promise<void> {
    const { pending } = this.#context.journal.record;
    await this.#open(pending && this.#mayRepair ? new RepairNeeded(pending) : undefined);
  }

  /** Records whether this start used --force-new-cluster. Reopening after a repair does not count as another start. */
  async #recordStart(forcedIndex: number | undefined): Promise<void> {
    if (this.#isStartRecorded) return;
    this.#isStartRecorded = true;
    // If --force-new-cluster was set but ignored, `planStart` has already recorded the start.
    if (forcedIndex !== undefined || !this.#config.forceNewCluster)
      await recordStart(this.#context.dir, forcedIndex, this.#context.logger);
    if (forcedIndex !== undefined) this.#context.audit?.recordOwn("Member.ForceNewCluster");
    // Force only once. Forcing again when the server reopens would remove the members that were added since.
    this.#config = { ...this.#config, forceNewCluster: false };
  }

  /**
   * The revision that the backend has after shutdown. It is known only after a graceful stop with enough disk space.
   */
  get #savedRevision(): number | undefined {
    const member = this.#current?.member;
    return this.#exit === "stop" && member?.hasDiskSpace ? member.machine.parts.store.currentRev : undefined;
  }

  get #mayRepair(): boolean {
    const config = this.#config;
    return config.autoRepair !== "off" && !config.forceNewCluster && hasWal(createNodeDisk(), dataDirOf(config));
  }

  /**
   * Opens a server, after repairing the data if necessary.
   * @param failure the error that ended the previous server, if any.
   * @throws that error, or an error of the start, if a repair cannot fix it.
   */
  async #open(failure: unknown): Promise<void> {
    for (let error = failure; ;) {
      if (error !== undefined) await this.#repair(error);
      if (this.#exit !== undefined) return this.#resolveEnded({ kind: "stopped" });
      try {
        return this.#follow(await openServer(this.#config, this.#context));
      } catch (thrown) {
        error = thrown;
      }
    }
  }

  async #repair(error: unknown): Promise<void> {
    const request = repairRequestOf(error, this.#context.dir);
    if (request === undefined || !this.#mayRepair) throw error;
    if (this.#exit !== undefined) return;
    this.#context.hooks.onWaiting?.("waiting for a repair from a healthy member");
    if (!(await runRepair(this.#config, request, this.#context, this.#exiting.signal))) throw error;
    if (this.#exit === undefined) this.#context.audit?.recordOwn("Member.Repair", { cause: request.cause });
  }

  #follow(server: RunningServer): void {
    this.#current = server;
    if (this.#exit !== undefined) server[this.#exit]();
    void server.ready.then(this.#resolveReady);
    server.ended
      .then((end) => (end.kind === "removed" && this.#rejoin ? this.#rejoin.afterRemoval(server.member) : end))
      .then((end) => (end.kind === "failed" ? this.#open(end.error) : this.#resolveEnded(end)))
      .catch((error: unknown) => this.#resolveEnded({ kind: "failed", error: withDenialAdvice(error, this.#config) }));
  }

  #end(exit: Exit): void {
    this.#exit = exit;
    this.#exiting.abort();
    this.#current?.[exit]();
  }
}
