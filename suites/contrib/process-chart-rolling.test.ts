/**
 * Upgrades the chart with its default wait, while names are cached for as long as in Kubernetes.
 * Runs alone: it limits the longest time between two writes.
 */
import assert from "node:assert/strict";
import { type ChartLab, inChartLab, SHORT_WAIT } from "./testing/chart-lab.ts";
import { CHART } from "./testing/containers.ts";

const MAX_PAUSE_MS = 3_000;

const behaviour = "keeps its quorum through a rolling upgrade behind a DNS cache of 30 s";
await inChartLab({ main: import.meta.filename, name: "chart-rolling", behaviour }, run);

async function run(lab: ChartLab): Promise<void> {
  await lab.helm("install", "quorate", CHART, SHORT_WAIT, "--set=backup.enabled=false");
  const founders = await lab.check("installed", 3);
  // The leader restarts last, so the others can become ready through it without reaching each other.
  await lab.exec("quorate-0", "move-leader", "quorate-0");
  lab.runner.dns.cacheSeconds = 30;
  const startMs = performance.now();
  await lab.helm("upgrade", "quorate", CHART, "--reset-values", "--set=backup.enabled=false");
  await lab.plane.shell("kubectl rollout status statefulset/quorate --timeout 5m");
  // The check reads each member by its name, and would wait another 30 s for the last one.
  lab.runner.dns.flush();
  assert.deepEqual(await lab.check("a rolling upgrade", 3), founders);
  const pauseMs = Math.round(lab.longestPauseMs(startMs));
  console.log(`the longest time between two writes was ${pauseMs} ms`);
  assert.ok(pauseMs <= MAX_PAUSE_MS);
}
