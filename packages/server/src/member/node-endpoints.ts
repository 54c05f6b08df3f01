/** Adapts a running member to the interface that the HTTP endpoints read. */

import {
  type Confirmed,
  type HashKvResult,
  hashKv,
  isPlainLearner,
  promoteMember,
  type Services,
  statusOf,
} from "@quorate/api";
import { idToHex } from "@quorate/base";
import { type EndpointSource, type HashedRevision, peerServerOf, type RaftStatus } from "@quorate/fronts";
import { memberBehavior, storageVersionOf } from "@quorate/machine";
import { NONE, progressStateName, StateType } from "@quorate/raft";
import type { ServerContext } from "../context.ts";
import type { Metrics } from "../observe/metrics/metrics.ts";
import { alarmsOf } from "../observe/metrics/node-sources.ts";
import type { NodeMember } from "./node-member-server.ts";

/**
 * The audit log records this as the source of a MemberPromote request that a follower has forwarded. The real client
 * appears in that follower's audit log.
 */
const PEER = { front: "peer", address: "", port: 0 } as const;

export function endpointSourceOf(
  server: NodeMember,
  services: Services,
  context: ServerContext,
): Omit<EndpointSource, "metricsText"> {
  const {
    metrics,
    process: { audit },
  } = context;
  const countPromotion = promotionCounter(metrics);
  const { reportsStorageVersion, reportsHashRevision } = memberBehavior(server.version);
  const cluster = (): NodeMember["machine"]["parts"]["cluster"] => server.machine.parts.cluster;
  return {
    ...peerServerOf(server, services.keeper),
    commandLine: process.argv,
    storageVersion: () => (reportsStorageVersion ? (storageVersionOf(cluster().version) ?? "unknown") : undefined),
    hasLeader: () => server.raft.lead !== NONE,
    afterElection: (done) => services.afterElection(done),
    isLearner: () => isPlainLearner(server),
    isCatchingUp: () => server.serving.isCatchingUp,
    isJoining: () => !server.isFirstMember && !cluster().members.has(server.memberId),
    alarms: () => alarmsOf(server),
    isRoomShort: () => server.isDiskLow || server.diskGuard.isAway,
    raftStatus: () => raftStatusOf(server),
    serializableRead: (done) => done(undefined),
    linearizableRead: (done) => server.confirmRead(done),
    promote: (id, _token, done) =>
      promoteMember(server, id, (code) => {
        if (code !== "NotLeader") countPromotion(code);
        audit?.recordOwn("Member.Promote", { target: idToHex(id) }, code && statusOf(code), PEER);
        done(code === undefined ? { kind: "promoted" } : { kind: "failed", code });
      }),
    hashKv: (revision, done) => {
      hashKv(
        server,
        revision,
        (answer) =>
          done(answer.kind === "failed" ? answer : { kind: "hashed", hashed: hashedOf(answer, reportsHashRevision) }),
        () => done({ kind: "failed", code: "Stopped" }),
      );
    },
    progressReportOn: (id) => server.links.peerAcks.reportOn(id),
    downgradeEnabled: (done) =>
      server.confirmRead((code) =>
        done(
          code === undefined
            ? { kind: "read", isEnabled: cluster().downgradeTo !== undefined }
            : { kind: "failed", code },
        ),
      ),
  };
}

/** Counts learner promotions; failures are labelled with the message that the client gets. */
export function promotionCounter({ server }: Metrics): Confirmed {
  return (failure) => {
    if (failure === undefined) server.learnerPromoteSuccesses++;
    else server.learnerPromoteFailures.increment(statusOf(failure).message);
  };
}

const STATE_NAMES: Readonly<Record<StateType, string>> = {
  [StateType.Follower]: "StateFollower",
  [StateType.Candidate]: "StateCandidate",
  [StateType.Leader]: "StateLeader",
  [StateType.PreCandidate]: "StatePreCandidate",
};

function raftStatusOf({ raft: member }: NodeMember): RaftStatus {
  const { id, hardState, lead, raftState, applied, progress, leadTransferee } = member.status();
  const peers = new Map<bigint, { match: number; next: number; state: string }>();
  for (const [peer, { match, next, state }] of progress)
    peers.set(peer, { match, next, state: progressStateName(state) });
  const { term, vote, commit } = hardState;
  return { id, term, vote, commit, lead, raftState: STATE_NAMES[raftState], applied, progress: peers, leadTransferee };
}

function hashedOf(answer: Extract<HashKvResult, { readonly kind: "hashed" }>, withRevision: boolean): HashedRevision {
  const { hash, compactRevision, currentRevision: revision, hashRevision } = answer;
  return { revision, hash, compactRevision, hashRevision: withRevision ? hashRevision : undefined };
}
