/**
 * `npm run bench -- dashboard [--view NAME --clusters N --seconds N]`: what an open dashboard costs the load of the row
 * put3. The load never pauses, and short windows with and without the dashboard alternate, so that both suffer alike
 * from a growing store and a noisy machine.
 */
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { connectWithFetch } from "@quorate/client";
import { LabClient, urlOf } from "@quorate/harness";
import { DashboardService } from "@quorate/proto";
import { findChromium, NO_CHROMIUM, removeFolder, tempFolder } from "@quorate/testkit";
import { Cluster, LARGE_QUOTA } from "./cluster.ts";
import { h2loadThroughput } from "./h2load.ts";
import { singlePut } from "./messages.ts";
import { statusOf } from "./queries.ts";
import { CONNECTIONS, PUT_PATH, STREAMS } from "./scenarios.ts";
import { findH2load, findSubject, PlainError } from "./systems.ts";
import { tableOf, type Window } from "./windows.ts";

/** A dashboard in one state. `during` keeps it so for a window. */
type Arm = { readonly name: string; readonly during: (ms: number) => Promise<unknown> };
/** The first arm is the baseline. */
type Dashboard = { readonly arms: readonly Arm[]; readonly windowMs: number; readonly close: () => Promise<void> };

const { values } = parseArgs({
  options: {
    view: { type: "string" },
    clusters: { type: "string", default: "4" },
    seconds: { type: "string", default: "48" },
    "warm-up": { type: "string", default: "6" },
  },
});
const [clusters, seconds, warmUpSeconds] = [Number(values.clusters), Number(values.seconds), Number(values["warm-up"])];
if (!(clusters >= 1 && seconds >= 8 && warmUpSeconds > 0)) throw new PlainError("it needs a cluster and 8 s at least");

/**
 * The requests of the Cluster and Raft views, without a browser, which would share the members' cores. The cost of ten
 * pages stands out from the noise, where that of one does not.
 */
async function simulatedPages(url: string): Promise<Dashboard> {
  const db = await connectWithFetch({ endpoints: url, sync: false });
  const polling = (name: string, pages: number): Arm => ({
    name,
    during: async (ms) => {
      for (let i = 0; i < pages; i++) await Promise.all([db.call(DashboardService.report, {}), delay(ms / pages)]);
    },
  });
  const arms = [{ name: "no page", during: delay }, polling("1 page", 1), polling("10 pages", 10)];
  return { arms, windowMs: 1_000, close: () => db.close() };
}

/** A view in Chromium, whose own work lowers the rate too. A page in a hidden tab makes no requests. */
async function pageInBrowser(url: string, view: string): Promise<Dashboard> {
  const program = findChromium();
  if (program === undefined) throw new PlainError(NO_CHROMIUM);
  const browser = await (await import("playwright-core")).chromium.launch(program);
  const page = await browser.newPage();
  await page.goto(`${url}/ui/#/${view}`);
  await page.getByRole("heading", { level: 1 }).waitFor();
  const showing = (name: string, state: "hidden" | "visible"): Arm => {
    const script = `Object.defineProperties(document, {
      hidden: { value: ${state === "hidden"}, configurable: true },
      visibilityState: { value: "${state}", configurable: true },
    }).dispatchEvent(new Event("visibilitychange"))`;
    return { name, during: (ms) => Promise.all([page.evaluate(script), delay(ms)]) };
  };
  const arms = [showing("hidden tab", "hidden"), showing(`${view} in Chromium`, "visible")];
  return { arms, windowMs: 2_000, close: () => browser.close() };
}

/** Adds one window for each arm to `windows`, as often as there is time. */
async function alternate(cluster: Cluster, client: LabClient, dashboard: Dashboard, windows: Map<string, Window[]>) {
  const { arms, windowMs } = dashboard;
  const sample = async (): Promise<Window> => {
    const puts = (await statusOf(client)).header?.revision ?? 0;
    return { puts, seconds: performance.now() / 1_000, cpuSeconds: cluster.cpuSeconds() };
  };
  let last = await sample();
  const endSeconds = last.seconds + seconds;
  for (let round = 0; ; round++) {
    const measured: [string, Window][] = [];
    // Forwards and backwards in turn, so that a trend favours no arm.
    for (const { name, during } of round % 2 === 0 ? arms : arms.toReversed()) {
      await during(windowMs);
      const [from, to] = [last, await sample()];
      const cpuSeconds = to.cpuSeconds - from.cpuSeconds;
      measured.push([name, { puts: to.puts - from.puts, seconds: to.seconds - from.seconds, cpuSeconds }]);
      last = to;
    }
    // The load may have ended during this round.
    if (last.seconds > endSeconds + 1) return client.close();
    for (const [name, window] of measured) windows.set(name, [...(windows.get(name) ?? []), window]);
    if (last.seconds + (arms.length * windowMs) / 1_000 > endSeconds + 1) return client.close();
  }
}

async function measureCluster(windows: Map<string, Window[]>): Promise<void> {
  const [folder, h2load] = [tempFolder(), findH2load()];
  const cluster = await Cluster.start({ system: findSubject(), members: 3, folder, flags: LARGE_QUOTA });
  let dashboard: Dashboard | undefined;
  try {
    const port = cluster.leaderPort;
    dashboard = await (values.view === undefined
      ? simulatedPages(urlOf(port))
      : pageInBrowser(urlOf(port), values.view));
    // Connected now, because it would wait behind the load's connections.
    const client = new LabClient(port);
    await statusOf(client);
    const shape = { path: PUT_PATH, request: singlePut(), connections: CONNECTIONS, streams: STREAMS };
    const load = h2loadThroughput({ h2load, folder, port, ...shape, warmUpSeconds, seconds: seconds + 2 });
    const warmedUp = dashboard.arms[1]!.during(1_000).then(() => delay(Math.max(0, warmUpSeconds - 1) * 1_000));
    await Promise.all([load, warmedUp.then(() => alternate(cluster, client, dashboard!, windows))]);
    if (!(await cluster.isLeaderTheSame())) process.stderr.write("note: the leader changed; run this again\n");
  } finally {
    await dashboard?.close();
    await cluster.kill();
    removeFolder(folder);
  }
}

const windows = new Map<string, Window[]>();
for (let i = 0; i < clusters; i++) await measureCluster(windows);
process.stdout.write(`Node.js ${process.versions.node}, ${tableOf("dashboard", windows).join("\n")}\n`);
