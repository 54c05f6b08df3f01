/**
 * Implements --rejoin-token (docs/adr/0019). Once the member has a leader, it saves the current token in
 * `member/rejoin.json`. An operator lets a removed member return by restarting it with a different token. The member
 * then moves its data aside, and joins the cluster on its next start.
 */
import { existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import { messageOf, StartError } from "@quorate/base";
import { confirmRemoval, type RemovedMember } from "@quorate/control";
import { replaceFile } from "@quorate/files";
import { createNodeDisk, type DataDir, lockDataDir } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import type { JoinConfig } from "../config/config.ts";
import type { ServerEnd } from "../running-server.ts";
import { withJoinRuntime } from "./node-joining.ts";

export class Rejoin {
  readonly #root: string;
  readonly #join: JoinConfig;
  readonly #logger: StructuredLogger;
  readonly #record: { readonly path: string; readonly text: string };
  /** The write of `rejoin.json`. It is undefined until this process has seen a leader. */
  #recording: Promise<void> | undefined;

  constructor({ root }: DataDir, join: JoinConfig, logger: StructuredLogger) {
    this.#root = root;
    this.#join = join;
    this.#logger = logger;
    const text = `${JSON.stringify({ format: 1, token: join.rejoinToken })}\n`;
    this.#record = { path: `${root}/member/rejoin.json`, text };
  }

  /**
   * Saves the current --rejoin-token, so that this value can no longer trigger a rejoin. A member that has a leader is
   * still in the cluster. If the member is removed later, the operator must ask for a rejoin with a new token.
   */
  sawLeader(): void {
    this.#recording ??= replaceFile(this.#record.path, this.#record.text, 0o600).catch((error: unknown) =>
      this.#logger.warn("cannot record --rejoin-token", { error: messageOf(error) }),
    );
  }

  /**
   * Called when a removed member's server has closed. If --rejoin-token has changed, moves the data aside and reports a
   * failure, so that the supervisor restarts the process, which then joins again.
   */
  async afterRemoval(member: RemovedMember): Promise<ServerEnd> {
    const { path, text } = this.#record;
    await this.#recording;
    if (this.#recording !== undefined || (existsSync(path) && readFileSync(path, "utf8") === text))
      return { kind: "removed" };
    const lock = await lockDataDir(this.#root);
    try {
      const doubt = await withJoinRuntime<string | undefined>(
        this.#join,
        { logger: this.#logger },
        ({ call }) => new Promise((done) => confirmRemoval(member, call, done)),
      );
      if (doubt !== undefined) return failure(`cannot confirm that this member was removed: ${doubt}`);
      const aside = `${this.#root}/member.removed`;
      rmSync(aside, { recursive: true, force: true });
      renameSync(`${this.#root}/member`, aside);
      createNodeDisk().syncDir(this.#root);
      return failure(`this member was removed: its data is now in ${aside}, and its next start joins the cluster`);
    } finally {
      await lock.release();
    }
  }
}

function failure(message: string): ServerEnd {
  return { kind: "failed", error: new StartError("JoinFailed", message) };
}
