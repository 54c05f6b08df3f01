/** Adds a learner to a cluster under test. */
import type { LabCluster, LabMember } from "@quorate/harness";
import { ClusterService } from "@quorate/proto";

/** Resolves once the learner has published its attributes. */
export async function startLearner(cluster: LabCluster): Promise<LabMember> {
  const { running } = cluster;
  for (const member of running) await member.logged("ready to serve client requests");
  const [leader, learner] = [await cluster.leader(), await cluster.place()];
  await leader.client.ok(ClusterService.memberAdd, { peerURLs: [learner.peerUrl], isLearner: true });
  await cluster.settled();
  await cluster.join(learner, running);
  await learner.logged("ready to serve client requests");
  return learner;
}
