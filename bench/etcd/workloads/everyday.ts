/** Three members with default flags on an ordinary day, on this disk or with slow syncs. */
import { assert } from "@quorate/base";
import { runLoad } from "../loader.ts";
import { MIB } from "../process-figures.ts";
import type { EverydayPrefix, RowName } from "../rows.ts";
import { type Turn, withCluster } from "../turn.ts";

export function everyday(turn: Turn): Promise<void> {
  return measure(turn, "");
}

export function everydayWithSlowSyncs(turn: Turn): Promise<void> {
  const { disk, system } = turn;
  assert(disk.slowSync !== undefined, "these rows are left out without the wrapper");
  const [command, ...args] = disk.slowSync;
  const wrapped = { ...system, command, args: [...args, system.command, ...system.args] };
  return measure({ ...turn, system: wrapped }, "slow-");
}

function measure(turn: Turn, prefix: EverydayPrefix): Promise<void> {
  const { scale, disk, wants } = turn;
  const record = (row: RowName, value: number | undefined): void => {
    if (value !== undefined && wants(row)) turn.record(row, value);
  };
  return withCluster(turn, { members: 3 }, async (cluster) => {
    const { load, quiet } = await runLoad(turn, "everydayLoad", {
      port: cluster.leaderPort,
      otherPorts: cluster.followerPorts,
      pids: cluster.pids,
      statsFile: disk.statsFile,
      warmUpSeconds: scale.everydayWarmUpSeconds,
      loadSeconds: scale.loadSeconds,
      quietSeconds: wants(`${prefix}quiet-cpu`, `${prefix}quiet-disk`) ? scale.quietSeconds : 0,
    });
    record(`${prefix}load-cpu`, load.cpuSeconds);
    record(`${prefix}load-disk`, inMib(load.writtenBytes));
    record(`${prefix}load-anon`, load.anonymousMb);
    record(`${prefix}load-p99`, load.p99Ms);
    record(`${prefix}quiet-cpu`, quiet.cpuSeconds);
    record(`${prefix}quiet-disk`, inMib(quiet.writtenBytes));
    turn.log(`    under load: ${load.writes} writes, p50 ${load.p50Ms.toFixed(1)} ms`);
  });
}

function inMib(bytes: number | undefined): number | undefined {
  return bytes === undefined ? undefined : bytes / MIB;
}
