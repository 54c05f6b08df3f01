/** Takes a cluster from the manifest of 0.6.0 to the generated one and to Helm, and restarts it in every way. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { examplesRunBy, notInstalled } from "@quorate/testkit";
import { type ChartLab, inChartLab, SHORT_WAIT, STATEFUL_SET } from "./testing/chart-lab.ts";
import { CACHE_SECONDS } from "./testing/cluster-dns.ts";
import { CHART, KUBERNETES_FILE, kubernetesObjects } from "./testing/containers.ts";
import { pathOf } from "./testing/control-plane.ts";
import { RELEASED } from "./testing/pod-runner.ts";

const OWN_FLAG = "--quota-backend-bytes=4294967296";
const [SAVE] = examplesRunBy("suites/contrib/process-chart-restore.test.ts");
const [FORCE, RETURN] = examplesRunBy("suites/contrib/process-chart-restarts.test.ts");

const skip = RELEASED === undefined && notInstalled("release 0.6.0", "releases");
await inChartLab(
  { main: import.meta.filename, name: "chart-restarts", behaviour: "upgrades, restarts and loses no write", skip },
  run,
);

async function run(lab: ChartLab): Promise<void> {
  const { plane, runner } = lab;
  const old = readFileSync(join(RELEASED!, "contrib/kubernetes.yaml"), "utf8");
  for (const object of kubernetesObjects(old.replaceAll("quorate:0.6.0", "quorate:released")))
    await plane.apply(object);
  const founders = await lab.check("0.6.0", 3);
  const unchanged = async (step: string): Promise<void> => assert.deepEqual(await lab.check(step, 3), founders);
  const install = (...flags: string[]) =>
    lab.helm("install", "quorate", CHART, SHORT_WAIT, "--server-side=false", ...flags);
  const uninstall = async (): Promise<void> => {
    await lab.helm("uninstall", "quorate");
    await lab.wait("all pods are gone", () => runner.pods.size === 0);
  };
  await assert.rejects(install("--take-ownership", "--set=tls.enabled=true"), /set tls.peers=false/);
  const current = readFileSync(KUBERNETES_FILE, "utf8").replace(/(?<=initialDelaySeconds: )30/, `${CACHE_SECONDS}`);
  for (const object of kubernetesObjects(current)) await plane.apply(object);
  await unchanged("a rolling upgrade");
  await install("--take-ownership");

  runner.held.add("quorate-0");
  await lab.deletePods([0, 1, 2], "crashed");
  await lab.wait("two are back", () => [1, 2].every((n) => runner.find(`quorate-${n}`)?.state === "Ready"));
  await assert.rejects(lab.upgrade("replicas=1"), /pre-upgrade hooks failed/);
  assert.match(runner.find("quorate-shrink")!.starts[0]!.output(), /quorate-0 would stay, but is not a healthy/);
  await plane.send("DELETE", `${pathOf("Job", "batch/v1")}/quorate-shrink`, { propagationPolicy: "Background" });
  runner.held.clear();
  await unchanged("all pods deleted, and a refused shrink");

  await uninstall();
  await assert.rejects(install("--set=replicas=1"), /belong to 3 members/);
  await assert.rejects(install("--set=tls.enabled=true"), /set tls.peers=false/);
  runner.setDomain("corp.example");
  await install(`--set=extraArgs={${OWN_FLAG}}`);
  await unchanged("kept volumes in another domain");
  await lab.backedUp();

  await assert.rejects(lab.upgrade("storage.size=20Gi"), /--cascade=orphan/);
  await plane.send("DELETE", STATEFUL_SET, { propagationPolicy: "Orphan" });
  await lab.wait("the StatefulSet is gone", async () => (await plane.send("GET", STATEFUL_SET)) === undefined);
  await lab.upgrade("storage.size=20Gi");
  await unchanged("larger volumes");

  // Only the leader is sure to have every acknowledged write, so the survivor catches up first.
  await lab.stopWriting();
  await lab.withClient("quorate-0.quorate", (db) => db.count());
  const lastFlags = () => runner.find("quorate-0")!.container.args.slice(-2);
  await plane.shell(SAVE!.text + FORCE!.text);
  const forced = await lab.check("a lost quorum", 3);
  assert.deepEqual(lastFlags(), ["--force-new-cluster", OWN_FLAG]);
  await plane.shell(RETURN!.text);
  assert.deepEqual(await lab.check("without the flag", 3), forced);
  assert.deepEqual(lastFlags(), ["--auto-compaction-retention=1h", OWN_FLAG]);
}
