/** Runs control's history keeper on a member's data directory and peer port. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { resolve } from "node:path";
import type { EtcdServer } from "@quorate/api";
import { messageOf, type StartError, type Timers } from "@quorate/base";
import { HISTORY_HEADER, HistoryKeeper, isOpenToOtherHistories } from "@quorate/control";
import type { ClusterMember } from "@quorate/machine";
import type { DataDir } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { newHistoryId, writeHistoryRecord } from "../bootstrap/node-history-file.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";
import type { OpenedMember } from "./node-open-member.ts";

export type NodeHistoryDeps = {
  readonly server: EtcdServer & { readonly housekeeping: Pick<Timers, "every"> };
  readonly name: string;
  readonly dir: DataDir;
  readonly firstMembers: readonly ClusterMember[];
  readonly peerClient: PeerClient;
  readonly logger: StructuredLogger;
  readonly onOtherHistory: (refusal: StartError) => void;
};

export class NodeHistory {
  readonly keeper: HistoryKeeper;
  #saving: Promise<void> | undefined;

  constructor({ history, start }: OpenedMember, deps: NodeHistoryDeps) {
    const { server, name, dir, firstMembers, peerClient, logger } = deps;
    this.keeper = new HistoryKeeper(history, {
      ...{ server, name, firstMembers, logger },
      dataDir: resolve(dir.root),
      log: start.log,
      save: (record, done) => {
        this.#saving = writeHistoryRecord(dir, record).then(
          () => done(true),
          (error: unknown) => {
            logger.warn("cannot store the history ID yet", { error: messageOf(error) });
            done(false);
          },
        );
      },
      newId: newHistoryId,
      date: () => new Date().toISOString(),
      get: peerClient.get,
      timers: server.housekeeping,
      onRefused: deps.onOtherHistory,
    });
    peerClient.historyHeader = () => this.keeper.header;
  }

  /** Responds to the request of a member of another history. Returns false, and does nothing, for any other. */
  refuse({ url = "", headers }: IncomingMessage, response: ServerResponse): boolean {
    if (isOpenToOtherHistories(url) || this.keeper.admits(headers[HISTORY_HEADER]?.toString())) return false;
    response.on("error", () => response.destroy());
    response.writeHead(412, { "Content-Type": "text/plain; charset=utf-8", Connection: "close" });
    response.end("history mismatch\n");
    return true;
  }

  /** Resolves when nothing more is written to the directory. */
  async stop(): Promise<void> {
    this.keeper.stop();
    await this.#saving;
  }
}
