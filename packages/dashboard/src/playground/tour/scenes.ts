/** Records the tour's opening scenes. For each of "term", "quorum" and "log", it captures three states of the model. */
import { assert } from "@quorate/base";
import { Cluster } from "../model/cluster.ts";
import { MEMBER_IDS, type MemberId } from "../model/settings.ts";
import { type ClusterState, leadersOf } from "../model/state.ts";

export const SCENES = ["term", "quorum", "log"] as const;
export type Scene = (typeof SCENES)[number];

/** One picture of a scene. `member` is the member that its caption names. */
export type Panel = { readonly state: ClusterState; readonly member: MemberId };

/** With this seed only one member campaigns in each election. */
const SEED = 2;
const LONGEST_SCENE_MS = 3_000;
/** This is long enough for every reachable member to store a put. */
const REPLICATION_MS = 40;

export function recordScene(scene: Scene): Panel[] {
  const cluster = new Cluster(SEED);
  cluster.campaign(1);
  runUntil(cluster, (state) => allHaveApplied(state, 1));
  return [...{ term, quorum, log }[scene](cluster)];
}

function* term(cluster: Cluster): Generator<Panel> {
  yield { state: cluster.state(), member: 1 };
  cluster.stop(1);
  const asking = runUntil(cluster, ({ members }) => members.some((m) => m.role === "candidate" && !m.isSyncing));
  const member = asking.members.find(({ role }) => role === "candidate")!.id;
  // Advance a little, so that the picture shows the vote requests in flight.
  cluster.advance(4);
  yield { state: cluster.state(), member };
  runUntil(cluster, (state) => leadersOf(state).length > 0);
  cluster.restart(1);
  yield { state: runUntil(cluster, (state) => allHaveApplied(state, 2)), member };
}

function* quorum(cluster: Cluster): Generator<Panel> {
  for (const id of [4, 5]) cluster.stop(id);
  cluster.put(1, "x", "1");
  yield { state: runUntil(cluster, (state) => allHaveApplied(state, 2)), member: 1 };
  cluster.stop(3);
  cluster.put(1, "y", "2");
  cluster.advance(REPLICATION_MS);
  yield { state: cluster.state(), member: 1 };
  cluster.restart(3);
  yield { state: runUntil(cluster, (state) => allHaveApplied(state, 3)), member: 3 };
}

function* log(cluster: Cluster): Generator<Panel> {
  const isolate = (isCut: boolean): void => {
    for (const peer of MEMBER_IDS) cluster.setLink(1, peer, isCut);
  };
  cluster.put(1, "x", "1");
  yield { state: runUntil(cluster, (state) => allHaveApplied(state, 2)), member: 1 };
  isolate(true);
  cluster.put(1, "x", "2");
  const member = leadersOf(runUntil(cluster, (state) => (leadersOf(state)[0]?.term ?? 0) > 1))[0]!.id;
  cluster.put(member, "x", "3");
  yield {
    state: runUntil(cluster, (state) => allHaveApplied({ ...state, members: state.members.slice(1) }, 4)),
    member,
  };
  isolate(false);
  yield { state: runUntil(cluster, (state) => allHaveApplied(state, 4)), member };
}

/** Tells whether every running member has applied the index, and no message is left in flight. */
function allHaveApplied({ members, packets }: ClusterState, index: number): boolean {
  return packets.length === 0 && members.every(({ role, applied }) => role === "stopped" || applied === index);
}

function runUntil(cluster: Cluster, isReached: (state: ClusterState) => boolean): ClusterState {
  while (!isReached(cluster.state())) assert(cluster.runNext(LONGEST_SCENE_MS), "the scene reaches its next moment");
  return cluster.state();
}
