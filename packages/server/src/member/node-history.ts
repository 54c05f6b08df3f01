/**
 * Stores a member's history ID in a file, and refuses requests from peers that have a different ID. The history ID
 * changes with each restore or --force-new-cluster.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { messageOf } from "@quorate/base";
import { type ControlPorts, HISTORY_HEADER, type HistoryKeeper, isOpenToOtherHistories } from "@quorate/control";
import type { DataDir } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { writeHistoryRecord } from "../data-dir/node-history-file.ts";

export class HistoryFile {
  /** Resolves when the latest write of `history.json` has ended. It never rejects. */
  saving: Promise<void> | undefined;
  /** Whether that write has failed. */
  isFailing = false;
  readonly save: ControlPorts["history"]["save"];

  constructor(dir: DataDir, logger: StructuredLogger) {
    this.save = (record, done) => {
      this.saving = writeHistoryRecord(dir, record).then(
        () => {
          this.isFailing = false;
          done(true);
        },
        (error: unknown) => {
          logger.warn("cannot store the history ID yet", { error: messageOf(error) });
          this.isFailing = true;
          done(false);
        },
      );
    };
  }
}

/** If the peer's history ID conflicts with this member's, as after a restore, refuses its request and returns true. */
export function refuseOtherHistory(keeper: HistoryKeeper, request: IncomingMessage, response: ServerResponse): boolean {
  const { url = "", headers } = request;
  const header = headers[HISTORY_HEADER]?.toString();
  if (isOpenToOtherHistories(url) || keeper.admits(header)) return false;
  // The sender warns of a 412.
  const [status, text] = keeper.mayBeLate(header) ? [503, "the request has no history ID"] : [412, "history mismatch"];
  response.on("error", () => response.destroy());
  response.writeHead(status, { "Content-Type": "text/plain; charset=utf-8", Connection: "close" });
  response.end(`${text}\n`);
  return true;
}
