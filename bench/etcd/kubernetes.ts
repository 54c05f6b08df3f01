/** Three members under the loads that imitate Kubernetes. */
import { Cluster, LARGE_QUOTA } from "./cluster.ts";
import { runLoad } from "./loader.ts";
import { type LoadTurn, noteLeader, record, type Turn } from "./scenarios.ts";

const CONNECTIONS = 10;
const WRITTEN = { objects: 10_000, valueBytes: [2_000, 2_000], watchers: 1 } as const;

export async function kubernetes(turn: Turn): Promise<void> {
  const cluster = await Cluster.start({ ...turn, members: 3, flags: LARGE_QUOTA });
  try {
    const { perSecond, cpuMicros } = await kubernetesLoad(turn, cluster);
    record(turn, "kube", perSecond);
    record(turn, "kubecpu", cpuMicros);
    await noteLeader(turn, cluster);
  } finally {
    await cluster.kill();
  }
}

/** Returns the rate of writes, and the CPU of all members per write. */
export async function kubernetesLoad(
  turn: LoadTurn,
  cluster: Cluster,
): Promise<{ perSecond: number; cpuMicros: number }> {
  const { warmUpSeconds, seconds } = turn.scale;
  const job = { port: cluster.leaderPort, connections: CONNECTIONS, ...WRITTEN, warmUpSeconds, seconds };
  const before = cluster.cpuSeconds();
  const { perSecond, writes } = await runLoad(turn, "kubernetesWrites", job);
  return { perSecond, cpuMicros: ((cluster.cpuSeconds() - before) * 1e6) / writes };
}
