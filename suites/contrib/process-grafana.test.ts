/** Sends every query of the Grafana dashboard to a Prometheus that scrapes a cluster and its backup. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { it } from "node:test";
import { LabCluster, put, spawnMember } from "@quorate/harness";
import { AlarmAction, AlarmType, KVService, MaintenanceService } from "@quorate/proto";
import { findProgram, freePort, notInstalled, request, runCommand, spawnLogged, tempFolder } from "@quorate/testkit";
import { CONTRIB } from "./testing/containers.ts";

const { panels, templating } = JSON.parse(readFileSync(join(CONTRIB, "grafana/dashboard.json"), "utf8"));
const program = findProgram("prometheus");
/** Grafana assumes a scrape every 15 s, whatever Prometheus does, and takes four of those in the default window. */
const RATE_INTERVAL = "1m";

/** Returns a function that calls the API. Its result is undefined until Prometheus is ready. */
async function startPrometheus(t, folder, portsOfJobs) {
  const [config, port] = [join(folder, "prometheus.yaml"), await freePort()];
  const scrape_configs = Object.entries(portsOfJobs).map(([job_name, ports]) => ({
    job_name,
    static_configs: [{ targets: ports.map((target) => `127.0.0.1:${target}`) }],
  }));
  writeFileSync(config, JSON.stringify({ global: { scrape_interval: "1s" }, scrape_configs }));
  const flags = [
    `--config.file=${config}`,
    `--storage.tsdb.path=${folder}/tsdb`,
    `--web.listen-address=127.0.0.1:${port}`,
  ];
  const prometheus = spawnLogged([program, ...flags], join(folder, "prometheus.log"));
  t.after(() => prometheus.stop("SIGKILL"));
  return async (path, parameters) => {
    const reply = await request(port, "GET", `/api/v1/${path}?${new URLSearchParams(parameters)}`).catch(() => {});
    if (reply === undefined || reply.status === 503) return undefined;
    assert.equal(reply.status, 200, reply.body);
    return JSON.parse(reply.body).data;
  };
}

it("contrib/grafana: every panel has data, and shows an alarm, a dead member and a lost leader", {
  skip: program === undefined && notInstalled("prometheus", "system"),
}, async (t) => {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3 });
  const [first, second, last] = cluster.members;
  const replica = await cluster.place();
  const tls = ["--auto-tls", `--listen-client-urls=${replica.clientUrl},https://127.0.0.1:${await freePort()}`];
  await replica.serveFor(t, [`--join=${first.clientUrl}`, "--replica", ...tls]);
  const [folder, backupPort] = [tempFolder(), await freePort()];
  const flags = [`--to=${folder}/backup`, `--endpoints=${first.clientUrl}`, `--listen-metrics=127.0.0.1:${backupPort}`];
  const backup = spawnMember(["backup", "run", ...flags], `${folder}/backup.log`);
  t.after(() => backup.stop("SIGKILL"));
  const members = [...new Set([...cluster.members, replica])].map(({ place }) => place.clientPort);
  const api = await startPrometheus(t, folder, { members, saver: [backupPort] });

  // Grafana chooses "All" where a variable has it, and otherwise the first value.
  const variables = { __rate_interval: RATE_INTERVAL };
  const filled = (text) => text.replace(/\$(\w+)/g, (_, name) => variables[name] ?? assert.fail(`no variable ${name}`));
  for (const { name, query, allValue } of templating.list.filter(({ type }) => type === "query")) {
    const [, series, label] = /^label_values\((.*), (\w+)\)$/.exec(filled(query));
    variables[name] = await cluster.wait(`a value of ${name}`, async () => {
      const values = await api(`label/${label}/values`, { "match[]": series });
      return values && (allValue ?? values[0]);
    });
  }
  assert.deepEqual([variables.job, variables.backup], ["members", "saver"]);

  const seriesOf = async ({ expr }) => (await api("query", { query: filled(expr) })).result;
  for (const { title, targets = [] } of panels) {
    for (const target of targets) {
      const { metric } = await cluster.wait(`data in "${title}"`, async () => {
        await first.client.ok(KVService.put, put("key", "value"));
        return (await seriesOf(target)).find(({ value }) => Number.isFinite(Number(value[1])));
      });
      for (const [, label] of target.legendFormat.matchAll(/\{\{(\w+)\}\}/g)) assert.ok(label in metric, title);
    }
  }

  const shows = (name, wanted) =>
    cluster.wait(`"${name}" is ${wanted}`, async () => {
      const series = await seriesOf(panels.find(({ title }) => title === name).targets[0]);
      return series.map(({ value }) => value[1]).join() === wanted || undefined;
    });
  await Promise.all([shows("Leader", "1"), shows("Alarms", "0"), shows("Members down", "0")]);
  const alarm = { action: AlarmAction.ACTIVATE, memberID: 1n, alarm: AlarmType.CORRUPT };
  await first.client.ok(MaintenanceService.alarm, alarm);
  await last.kill();
  await Promise.all([shows("Alarms", "1"), shows("Members down", "1"), shows("Members with a leader", "3")]);

  // This panel shows the name of its series, so it is blank without one.
  const leader = panels.find(({ title }) => title === "Leader").targets[0];
  await second.kill();
  await shows("Leader", "0");
  assert.equal((await seriesOf(leader))[0].metric.instance, "No leader");
  variables.job = "unknown";
  assert.equal((await seriesOf(leader))[0].metric.instance, "no data");
});

it("contrib/grafana: every rate has data if Prometheus scrapes once a minute, which is its default", {
  skip: program === undefined && notInstalled("prometheus", "system"),
}, async () => {
  const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr)).join();
  const tests = [...queries.matchAll(/(\w+)\((\w+)\{[^}]*\}(\[.*?\])\)/g)].map(([, call, series, range]) => ({
    interval: "1m",
    input_series: [{ series, values: "0+1x10" }],
    promql_expr_test: [
      {
        expr: `count(${call}(${series}${range.replace("$__rate_interval", RATE_INTERVAL)}))`,
        eval_time: "9m30s",
        exp_samples: [{ labels: "{}", value: 1 }],
      },
    ],
  }));
  assert.equal(tests.length, queries.split("[").length - 1);
  const file = join(tempFolder(), "rates.yaml");
  writeFileSync(file, JSON.stringify({ tests }));
  const { exitCode, stdout, stderr } = await runCommand(findProgram("promtool"), ["test", "rules", file]);
  assert.equal(exitCode, 0, stdout + stderr);
});
