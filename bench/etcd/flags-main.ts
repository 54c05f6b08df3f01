/**
 * `npm run bench -- flags [--members N --clusters N --windows N] "PROGRAM [FLAG...]"...`: what a flag or a build costs
 * the load of the row put3, against the first one. A flag's `{dir}` is a folder of that cluster. All clusters run at
 * once, and the load moves between them in short windows, so that they suffer alike from a noisy machine.
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { removeFolder, tempFolder } from "@quorate/testkit";
import { Cluster, LARGE_QUOTA } from "./cluster.ts";
import { FULL } from "./scale.ts";
import { putLoad } from "./scenarios.ts";
import { findH2load, PlainError } from "./systems.ts";
import { tableOf, type Window } from "./windows.ts";

const WARM_UP_SECONDS = 4;
const WINDOW_SECONDS = 1;
const LEAD_IN_SECONDS = 0.2;

type Arm = { readonly name: string; readonly cluster: Cluster; readonly folder: string };

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    members: { type: "string", default: "3" },
    clusters: { type: "string", default: "4" },
    windows: { type: "string", default: "8" },
  },
});
if (positionals.length < 2)
  throw new PlainError('name two programs, such as bin/quorate "bin/quorate --dashboard=off"');
const h2load = findH2load();

async function start(name: string): Promise<Arm> {
  const folder = tempFolder();
  const [program = "", ...flags] = name.replaceAll("{dir}", folder).split(" ");
  const system = { name, command: process.execPath, args: [resolve(program)] };
  const options = { system, members: Number(values.members), folder, flags: [...LARGE_QUOTA, ...flags] };
  return { name, cluster: await Cluster.start(options), folder };
}

async function load({ cluster, folder }: Arm, seconds: number): Promise<Window> {
  const scale = { ...FULL, warmUpSeconds: LEAD_IN_SECONDS, seconds };
  const { perSecond, cpuMicros } = await putLoad({ scale, h2load, folder, log: () => {} }, cluster);
  const puts = perSecond * seconds;
  return { puts, seconds, cpuSeconds: (cpuMicros * puts) / 1e6 };
}

async function measure(windows: ReadonlyMap<string, Window[]>): Promise<void> {
  const arms: Arm[] = [];
  try {
    for (const name of positionals) arms.push(await start(name));
    for (const arm of arms) await load(arm, WARM_UP_SECONDS);
    for (let round = 0; round < Number(values.windows); round++) {
      // Forwards and backwards in turn, so that a trend favours no arm.
      for (const arm of round % 2 === 0 ? arms : arms.toReversed())
        windows.get(arm.name)?.push(await load(arm, WINDOW_SECONDS));
    }
  } finally {
    for (const { cluster, folder } of arms) {
      await cluster.kill();
      removeFolder(folder);
    }
  }
}

const windows = new Map(positionals.map((name): [string, Window[]] => [name, []]));
for (let i = 0; i < Number(values.clusters); i++) await measure(windows);
process.stdout.write(`Node.js ${process.versions.node}, ${tableOf("program", windows).join("\n")}\n`);
