/** The history file of a simulated process. */
import { idToHex, type Prng, type StartError } from "@quorate/base";
import type { ControlPorts, HistoryRecord } from "@quorate/control";
import type { ClusterMember } from "@quorate/machine";
import type { MemberStart } from "@quorate/member";
import type { Process } from "./process.ts";

export type HistoryWorld = {
  readonly stored: () => HistoryRecord;
  readonly store: (record: HistoryRecord) => void;
  readonly firstMembers: () => readonly ClusterMember[];
  /** This process must exit. */
  readonly refused: (refusal: StartError) => void;
};

export type HistoryDeps = {
  readonly history: HistoryWorld;
  readonly log: MemberStart["log"];
  readonly random: Prng;
  /** The simulated wall clock. */
  readonly unixSeconds: () => number;
};

const MAX_SAVE_MS = 20;
const SAVE_FAILURE_CHANCE = 0.05;

export function historyPortOf({ host, clock: timers }: Process, deps: HistoryDeps): ControlPorts["history"] {
  const { history, log, unixSeconds } = deps;
  const random = deps.random.fork("history");
  return {
    ...{ name: idToHex(host.id), dataDir: "/data", firstMembers: history.firstMembers(), log },
    // A crash may come before or after the file is in place, and even a failed write may have replaced it.
    save: (record, done) =>
      void timers.after(random.below(MAX_SAVE_MS), () => {
        const isSaved = !random.chance(SAVE_FAILURE_CHANCE);
        if (isSaved || random.chance(0.5)) history.store(record);
        timers.after(random.below(MAX_SAVE_MS), () => done(isSaved));
      }),
    newId: () => BigInt(1 + random.below(2 ** 31)),
    date: () => String(unixSeconds()),
    onRefused: history.refused,
  };
}
