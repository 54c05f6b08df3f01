/**
 * The part "kubernetes": the leader of three members is killed six times and stopped six times under a real
 * kube-apiserver. That must log no watch error, and a watch of one of its clients must stay open and deliver every
 * object once. Only the subject is run.
 */
import { createInterface } from "node:readline";
import { metricSum } from "@quorate/harness";
import { notInstalled, waitUntil } from "@quorate/testkit";
import { type Difference, differenceOf, type Part, type PartResult } from "../../common/part.ts";
import { System } from "../../common/system.ts";
import { findKubeApiserver, KubeApiserver } from "./kube-apiserver.ts";

const ROUNDS = 6;
const WITHIN_MS = 120_000;
const CONFIG_MAPS = "/api/v1/namespaces/kube-system/configmaps";
const LABEL = "leader-change";
/** What its etcd watchers, its caches and their reflectors log when a watch fails. */
const WATCH_ERROR =
  /no leader|watch chan error|watch ended with error|failed to watch|ListAndWatch error|Terminating all watchers/i;

export async function testKubernetes({ recipes }: Part): Promise<PartResult> {
  const unit = "leader changes";
  const binary = findKubeApiserver();
  const skipped = notInstalled("kube-apiserver", "conda");
  if (binary === undefined) return { count: 0, unit, failures: [], skipped };
  const system = new System(recipes[1], 3);
  let server: KubeApiserver | undefined;
  try {
    await system.startAll();
    server = await KubeApiserver.start(binary, system);
    const watchers = await countWatchers(system);
    const failures = await changeLeaders(system, server, watchers);
    return { count: 2 * ROUNDS, unit, failures, note: `; ${watchers} watchers` };
  } finally {
    await server?.kill();
    await system.stop();
  }
}

async function changeLeaders(system: System, server: KubeApiserver, watchers: number): Promise<Difference[]> {
  const logStart = server.log.length;
  const seen = await watchConfigMaps(server);
  const created: string[] = [];
  for (const signal of ["SIGKILL", "SIGTERM"] as const) {
    for (let round = 1; round <= ROUNDS; round++) {
      const leader = (await system.leader()).place;
      await system.terminate(leader.name, signal);
      const name = `${signal.toLowerCase()}-${round}`;
      await createConfigMap(server, name);
      created.push(`ADDED ${name}`);
      await system.restart(leader.name);
      const isBack = async (): Promise<true | undefined> => (await countWatchers(system)) >= watchers || undefined;
      await waitUntil(`all ${watchers} watchers are back`, WITHIN_MS, isBack);
    }
  }
  const isComplete = (): true | undefined => seen.length >= created.length || seen.includes("closed") || undefined;
  await waitUntil("the watch has delivered everything", WITHIN_MS, isComplete);
  const lines = server.log.slice(logStart).split("\n");
  const errors = lines.filter((line) => WATCH_ERROR.test(line));
  const checks = [
    [`${errors.length} watch errors in the log of kube-apiserver`, "", errors.slice(0, 20).join("\n")],
    ["the events of a client's watch", created.join("\n"), seen.join("\n")],
    ["members that exited by themselves", "", system.deaths()],
  ] as const;
  return checks.filter(([, a, b]) => a !== b).map(([what, a, b]) => differenceOf(what, a, b));
}

/** Returns a list that grows by a line for each event, and by "closed" when the watch ends. */
async function watchConfigMaps(server: KubeApiserver): Promise<readonly string[]> {
  const seen: string[] = [];
  const input = await server.open("GET", `${CONFIG_MAPS}?watch=true&resourceVersion=0&labelSelector=${LABEL}`);
  if (input.statusCode !== 200) throw new Error(`kube-apiserver refused the watch with ${input.statusCode}`);
  createInterface({ input })
    .on("line", (line) => {
      const { type, object } = JSON.parse(line) as { type: string; object: { metadata: { name?: string } } };
      seen.push(`${type} ${object.metadata.name}`);
    })
    .on("error", () => seen.push("closed"))
    .on("close", () => seen.push("closed"));
  return seen;
}

/** A write that was sent to the killed member has an unknown outcome, so it is repeated until the object exists. */
async function createConfigMap(server: KubeApiserver, name: string): Promise<void> {
  const body = { metadata: { name, labels: { [LABEL]: "" } } };
  await waitUntil(`${name} is created`, WITHIN_MS, async () => {
    const status = await server.statusOf("POST", CONFIG_MAPS, body);
    return status === 201 || status === 409 || undefined;
  });
}

async function countWatchers({ members }: System): Promise<number> {
  const counts = await Promise.all(members.map((member) => metricSum(member, "etcd_debugging_mvcc_watcher_total ")));
  return counts.reduce((sum, count) => sum + count);
}
