/** Measures the single calls that backup jobs, operators and Kubernetes make, on a small and on a large store. */
import { dirname, join } from "node:path";
import { commandOutput } from "@quorate/testkit";
import type { Cluster } from "../cluster.ts";
import { runLoad } from "../loader.ts";
import { LARGE_CALLS, SMALL_CALLS, type TimedCall } from "../rows.ts";
import { type Turn, withFilledCluster } from "../turn.ts";
import { millisecondsOf } from "./connections.ts";

export function smallStoreCalls(turn: Turn): AsyncGenerator<void, void> {
  return withFilledCluster(turn, { members: 3 }, filler(turn, "small"), async ({ leaderPort: port }, round) => {
    await timeCalls(turn, port, SMALL_CALLS);
    if (turn.wants("compact-longest"))
      turn.record("compact-longest", (await runLoad(turn, "compactOften", { port })).longestMs);
    if (turn.wants("restore-small")) turn.record("restore-small", await timeRestore(turn, port, round));
  });
}

export function largeStoreCalls(turn: Turn): AsyncGenerator<void, void> {
  return withFilledCluster(turn, { members: 3 }, filler(turn, "large"), async (cluster) => {
    await cluster.caughtUp();
    await timeCalls(turn, cluster.leaderPort, LARGE_CALLS);
    if (!turn.wants("compact-busy", "compact-p99")) return;
    const { elapsedMs, p99Ms } = await runLoad(turn, "compactBusy", { port: cluster.leaderPort });
    turn.record("compact-busy", elapsedMs);
    turn.record("compact-p99", p99Ms);
  });
}

function filler(turn: Turn, size: "small" | "large"): (cluster: Cluster) => Promise<unknown> {
  return ({ leaderPort: port }) => runLoad(turn, "fillForCalls", { port, size });
}

async function timeCalls(turn: Turn, port: number, rows: readonly TimedCall[]): Promise<void> {
  for (const row of rows)
    if (turn.wants(row)) turn.record(row, (await runLoad(turn, "timeCall", { port, row })).meanMs);
}

/** Times the whole command. That of etcd is `etcdutl`, which must be beside the server. */
async function timeRestore(turn: Turn, port: number, round: number): Promise<number> {
  const { side, system, folder } = turn;
  const file = join(folder, "snapshot.db");
  await runLoad(turn, "saveSnapshot", { port, file });
  const command = side.startsWith("etcd") ? join(dirname(system.command), "etcdutl") : system.command;
  const args = [...system.args, "snapshot", "restore", file, "--data-dir", join(folder, `restored-${round}`)];
  return millisecondsOf(() => commandOutput(command, args));
}
