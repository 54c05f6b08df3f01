/** The process of one load. Its arguments are the load's name and its job as JSON; it prints the result as JSON. */
import { everydayLoad } from "./everyday-load.ts";
import { kubernetesWrites, steadyState } from "./kubernetes-loads.ts";
import { fill, oneAtATime, put, putAtRate, scan, watch } from "./loads.ts";

export type Loads = {
  readonly everydayLoad: typeof everydayLoad;
  readonly fill: typeof fill;
  readonly kubernetesWrites: typeof kubernetesWrites;
  readonly oneAtATime: typeof oneAtATime;
  readonly put: typeof put;
  readonly putAtRate: typeof putAtRate;
  readonly scan: typeof scan;
  readonly steadyState: typeof steadyState;
  readonly watch: typeof watch;
};

const loads: Loads = { everydayLoad, fill, kubernetesWrites, oneAtATime, put, putAtRate, scan, steadyState, watch };
const [name, job] = process.argv.slice(2) as [keyof Loads, string];
const startedAt = performance.now();
const before = process.cpuUsage();
const result = await loads[name](JSON.parse(job));
const { user, system } = process.cpuUsage(before);
const cores = (user + system) / 1_000 / (performance.now() - startedAt);
process.stdout.write(JSON.stringify({ result, cores }), () => process.exit(0));
