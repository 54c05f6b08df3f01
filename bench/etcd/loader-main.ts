/** The process of one load. Its arguments are the load's name and its job as JSON; it prints the result as JSON. */

import { fill, oneAtATime, put, putAtRate, scan, watch } from "./loads.ts";
import { fillObjects } from "./objects.ts";
import { compactBusy, compactOften, fillForCalls, saveSnapshot, timeCall } from "./workloads/call-loads.ts";
import { compactAgain, endure } from "./workloads/compaction-loads.ts";
import {
  fillListed,
  grantLeases,
  listAll,
  renewLeases,
  resumeWatchers,
  writeHistory,
} from "./workloads/deployed-loads.ts";
import { everydayLoad } from "./workloads/everyday-load.ts";
import { compactAtFullSpeed, kubernetesWrites, steadyState } from "./workloads/kubernetes-loads.ts";
import { watchAndList, writeSteadily } from "./workloads/replica-loads.ts";
import { changingTimeouts } from "./workloads/timeout-load.ts";

export type Loads = {
  readonly changingTimeouts: typeof changingTimeouts;
  readonly compactAgain: typeof compactAgain;
  readonly compactAtFullSpeed: typeof compactAtFullSpeed;
  readonly compactBusy: typeof compactBusy;
  readonly compactOften: typeof compactOften;
  readonly endure: typeof endure;
  readonly everydayLoad: typeof everydayLoad;
  readonly fill: typeof fill;
  readonly fillForCalls: typeof fillForCalls;
  readonly fillListed: typeof fillListed;
  readonly fillObjects: typeof fillObjects;
  readonly grantLeases: typeof grantLeases;
  readonly kubernetesWrites: typeof kubernetesWrites;
  readonly listAll: typeof listAll;
  readonly oneAtATime: typeof oneAtATime;
  readonly put: typeof put;
  readonly putAtRate: typeof putAtRate;
  readonly renewLeases: typeof renewLeases;
  readonly resumeWatchers: typeof resumeWatchers;
  readonly saveSnapshot: typeof saveSnapshot;
  readonly scan: typeof scan;
  readonly steadyState: typeof steadyState;
  readonly timeCall: typeof timeCall;
  readonly watch: typeof watch;
  readonly watchAndList: typeof watchAndList;
  readonly writeHistory: typeof writeHistory;
  readonly writeSteadily: typeof writeSteadily;
};

const loads: Loads = {
  changingTimeouts,
  compactAgain,
  compactAtFullSpeed,
  compactBusy,
  compactOften,
  endure,
  everydayLoad,
  fill,
  fillForCalls,
  fillListed,
  fillObjects,
  grantLeases,
  kubernetesWrites,
  listAll,
  oneAtATime,
  put,
  putAtRate,
  renewLeases,
  resumeWatchers,
  saveSnapshot,
  scan,
  steadyState,
  timeCall,
  watch,
  watchAndList,
  writeHistory,
  writeSteadily,
};
const [name, job] = process.argv.slice(2) as [keyof Loads, string];
const startedAt = performance.now();
const before = process.cpuUsage();
const result = await loads[name](JSON.parse(job));
const { user, system } = process.cpuUsage(before);
const cores = (user + system) / 1_000 / (performance.now() - startedAt);
process.stdout.write(JSON.stringify({ result, cores }), () => process.exit(0));
