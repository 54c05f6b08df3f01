/** The server's history keeper in a simulated process. */
import { idToHex, type Prng, type StartError, silentLogger } from "@quorate/base";
import { HistoryKeeper, type HistoryRecord } from "@quorate/control";
import type { ClusterMember } from "@quorate/machine";
import type { MemberStart } from "@quorate/member";
import { type PeerClient, peerGetOf } from "./peer-request.ts";
import type { SimServer } from "./process.ts";

export type HistoryWorld = {
  readonly stored: () => HistoryRecord;
  readonly store: (record: HistoryRecord) => void;
  readonly firstMembers: () => readonly ClusterMember[];
  /** This process must exit. */
  readonly refused: (refusal: StartError) => void;
};

type HistoryDeps = PeerClient & {
  readonly history: HistoryWorld;
  readonly log: MemberStart["log"];
  readonly random: Prng;
  readonly unixSeconds: () => number;
};

const MAX_SAVE_MS = 20;
const SAVE_FAILURE_CHANCE = 0.05;

export function historyKeeperOf(server: SimServer, deps: HistoryDeps): HistoryKeeper {
  const { history, log, unixSeconds } = deps;
  const { memberId, clusterId, timers } = server;
  const random = deps.random.fork("history");
  const firstMembers = history.firstMembers();
  const members = (): ClusterMember[] => [...server.machine.parts.cluster.list(), ...firstMembers];
  return new HistoryKeeper(history.stored(), {
    ...{ server, firstMembers, log, timers },
    name: idToHex(memberId),
    dataDir: "/data",
    // A crash may come before or after the file is in place, and even a failed write may have replaced it.
    save: (record, done) =>
      void timers.after(random.below(MAX_SAVE_MS), () => {
        const isSaved = !random.chance(SAVE_FAILURE_CHANCE);
        if (isSaved || random.chance(0.5)) history.store(record);
        timers.after(random.below(MAX_SAVE_MS), () => done(isSaved));
      }),
    newId: () => BigInt(1 + random.below(2 ** 31)),
    date: () => String(unixSeconds()),
    get: peerGetOf(clusterId, members, deps),
    logger: silentLogger,
    onRefused: history.refused,
  });
}
