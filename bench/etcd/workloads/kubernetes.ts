/** Three members under the loads that imitate Kubernetes. */
import { type Cluster, LARGE_QUOTA } from "../cluster.ts";
import { runLoad } from "../loader.ts";
import { MIB } from "../process-figures.ts";
import { type LoadTurn, type Turn, withCluster, withFilledCluster } from "../turn.ts";

const CONNECTIONS = 10;
const WRITTEN = { objects: 10_000, valueBytes: [2_000, 2_000], watchers: 1 } as const;
/** One watcher for each of three API servers. */
const STEADY = { valueBytes: [2_000, 20_000], watchers: 3 } as const;

export function kubernetes(turn: Turn): Promise<void> {
  return withCluster(turn, { members: 3, flags: LARGE_QUOTA }, async (cluster) => {
    const { perSecond, cpuMicros } = await kubernetesLoad(turn, cluster);
    turn.record("kube", perSecond);
    turn.record("kubecpu", cpuMicros);
  });
}

export function steady(turn: Turn): Promise<void> {
  return withCluster(turn, { members: 3, flags: LARGE_QUOTA }, async ({ leaderPort, leaderPid }) => {
    const { steadyObjects: objects, compactSeconds } = turn.scale;
    const job = { port: leaderPort, connections: CONNECTIONS, ...STEADY, objects, compactSeconds, leaderPid };
    const result = await runLoad(turn, "steadyState", job);
    turn.record("steady-p99", result.p99Ms);
    turn.record("steady-dbsize", result.dbSize / MIB);
    turn.record("steady-anon", result.anonymousMb);
  });
}

export function steadyRate(turn: Turn): AsyncGenerator<void, void> {
  const { steadyObjects: objects, compactSeconds } = turn.scale;
  const job = { connections: CONNECTIONS, ...STEADY, objects, compactSeconds };
  const fill = ({ leaderPort: port }: Cluster): Promise<unknown> => runLoad(turn, "fillObjects", { ...job, port });
  let history = 0;
  return withFilledCluster(turn, { members: 3, flags: LARGE_QUOTA }, fill, async ({ leaderPort: port }) => {
    const result = await runLoad(turn, "compactAtFullSpeed", { ...job, port, history });
    turn.record("steady-rate", result.perSecond);
    history = result.history;
  });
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
