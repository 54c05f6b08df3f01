/** Runs control's --join --replica in each replica's slot: when the run begins, and again after each removal. */
import { NO_REPLICA_SUPPORT } from "@quorate/api";
import { assert, messageOf, silentLogger, type Timers } from "@quorate/base";
import type { JoinDeps } from "@quorate/control";
import { MAX_LEARNERS } from "../member/open-state.ts";
import { EMPTY_DIRECTORY, PLAIN_FLAGS } from "../member/start-flags.ts";
import type { Slot } from "../plan/plan.ts";
import type { Cluster } from "../run/cluster.ts";
import type { Operator } from "../run/operator.ts";
import { callThrough } from "./call-through.ts";
import { versionResponseOf, violate } from "./checks.ts";
import { type Launched, launch } from "./launch.ts";

const POLL_MS = 500;
const PEER_REQUEST_MS = 5;
const FLAGS = { ...PLAIN_FLAGS, joinsAs: "replica" } as const;

/** Keeps a replica in the slot until the healing phase begins. */
export function superviseReplica(cluster: Cluster, operator: Operator, slot: Slot): void {
  const deps = joinDepsOf(cluster, operator);
  const joiner = {
    name: `m${slot + 1}`,
    peerUrls: [cluster.roster.peerUrl(slot)],
    isReplica: true,
    replaces: false,
    maxLearners: MAX_LEARNERS,
    learnerTimeoutMs: Number.POSITIVE_INFINITY,
    advertiseVersion: undefined,
  };
  const pollLater = (): void => void deps.timers.after(POLL_MS, poll);
  const admitted = (launched: Launched): void => {
    assert(typeof launched === "object", "a replica never starts a cluster");
    cluster.admit(slot, launched.id);
    pollLater();
  };
  const refused = (error: unknown): void => {
    if (isRefusedForOldMember(cluster, error)) pollLater();
    else violate(cluster, "C36 join refused", `${joiner.name}: ${messageOf(error)}`);
  };
  const poll = (): void => {
    if (cluster.roster.inSlot(slot) !== undefined || cluster.leader === undefined) pollLater();
    else launch({ flags: FLAGS, directory: EMPTY_DIRECTORY, joiner, deps, refused }, admitted);
  };
  pollLater();
}

function joinDepsOf(cluster: Cluster, operator: Operator): JoinDeps {
  const after: Timers["after"] = (ms, wake) => cluster.queue.after(ms, () => void (cluster.isHealing || wake()));
  return {
    now: () => cluster.queue.nowMs,
    timers: { after },
    logger: silentLogger,
    call: (method, request, done) =>
      callThrough(operator.connection(), { after }, cluster.slackMs)(method, request, done),
    askVersion: ({ id }, done) =>
      void after(PEER_REQUEST_MS, () => {
        const peer = cluster.roster.byId(id)?.running;
        done(peer?.clock.isPaused === false ? versionResponseOf(peer) : undefined);
      }),
  };
}

/** A replica must be refused beside a member of the old version, whether it joins or replaces another. */
export function isRefusedForOldMember(cluster: Cluster, error: unknown): boolean {
  return messageOf(error).includes(NO_REPLICA_SUPPORT) && cluster.corruption.hasMetEtcd;
}
