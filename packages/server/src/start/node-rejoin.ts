/**
 * Carries out --rejoin-token. It keeps the token in `member/rejoin.json`, and moves a removed member's data aside if
 * `RejoinToken` asks for that.
 */

import { renameSync, rmSync } from "node:fs";
import { messageOf, StartError } from "@quorate/base";
import { confirmRemoval, RejoinToken, type RemovedMember } from "@quorate/control";
import { createNodeDisk, type DataDir } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import type { JoinConfig } from "../config/config.ts";
import { lockMemberDir } from "../data-dir/node-member-lock.ts";
import { readRejoinRecord, rejoinRecordOf, writeRejoinRecord } from "../data-dir/node-rejoin-record.ts";
import type { ServerEnd } from "../running-server.ts";
import { withJoinRuntime } from "./node-joining.ts";

export class Rejoin {
  readonly #root: string;
  readonly #join: JoinConfig;
  readonly #logger: StructuredLogger;
  readonly #token: RejoinToken;
  /** The write of `rejoin.json`, once it has begun. It never rejects. */
  #recording: Promise<void> | undefined;

  constructor({ root }: DataDir, join: JoinConfig, logger: StructuredLogger) {
    this.#root = root;
    this.#join = join;
    this.#logger = logger;
    this.#token = new RejoinToken(rejoinRecordOf(join.rejoinToken), {
      read: () => readRejoinRecord(root),
      write: (text) => {
        this.#recording = writeRejoinRecord(root, text).catch((error: unknown) =>
          logger.warn("cannot record --rejoin-token", { error: messageOf(error) }),
        );
      },
    });
  }

  sawLeader(): void {
    this.#token.sawLeader();
  }

  /**
   * Called when a removed member's server has closed. If --rejoin-token has changed, moves the data aside and reports a
   * failure, so that the supervisor restarts the process, which then joins again.
   */
  async afterRemoval(member: RemovedMember): Promise<ServerEnd> {
    await this.#recording;
    if (!this.#token.asksForRejoin) return { kind: "removed" };
    const lock = await lockMemberDir(this.#root, "member");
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
