/** Gives each file of contrib/ to the program that will read it. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { LabCluster, spawnMember } from "@quorate/harness";
import { findOnPath, freePort, notInstalled, request, tempFolder } from "@quorate/testkit";
import { parse } from "yaml";
import { CHART, COMPOSE_FILE, CONTRIB, kubernetesObjects } from "./testing/containers.ts";
import { ControlPlane, skipWithoutKubernetes } from "./testing/control-plane.ts";

const ALERTS = join(CONTRIB, "prometheus/alerts.yaml");
const ALERT_TESTS = ["alerts", "outages", "long-outage"].map((name) => join(CONTRIB, `prometheus/${name}.test.yaml`));
/** The tests that run the chart do not set these values. */
const OTHER_VALUES = [
  "replicas=7,image.pullSecrets={pull},spread.zones=none,spread.nodes=none,podSecurityContext.runAsUser=1000680000",
  "nodeSelector.disk=ssd,tolerations[0].key=db,priorityClassName=high,serviceAccountName=db,podAnnotations.team=shop",
  "tls.enabled=true,tls.peers=false,tls.memberSecret=a,tls.rootSecret=b,auth.enabled=true,auth.passwordSecret=c",
  "audit.enabled=true,audit.output=volume,audit.strict=true,backup.extraArgs={--verify-interval=0}",
  "networkPolicy.enabled=true,networkPolicy.clients[0].podSelector.matchLabels.team=shop",
  "podLabels.team=shop,image.pullPolicy=Always,extraEnv[0].name=AWS_CA_BUNDLE,extraEnv[0].value=/ca/ca.crt",
  "extraVolumes[0].name=ca,extraVolumes[0].configMap.name=ca",
  "extraVolumeMounts[0].name=ca,extraVolumeMounts[0].mountPath=/ca",
];

type Rules = { readonly groups: readonly { readonly rules: readonly { alert?: string; expr: string }[] }[] };

function skipWithout(program: string, part: string): string | false {
  return findOnPath(program) === undefined && notInstalled(program, part);
}

function succeed(program: string, ...args: readonly string[]): { readonly stderr: string } {
  const result = spawnSync(program, args, { encoding: "utf8" });
  assert.equal(result.status, 0, result.stdout + result.stderr);
  return result;
}

describe("suites/contrib/validation", () => {
  it("kube-apiserver accepts every object, strictly and under the restricted pod security level", {
    skip: skipWithoutKubernetes(),
  }, async (t) => {
    const plane = await ControlPlane.start();
    t.after(() => plane.stop());
    const { stdout, stderr, exitCode } = await plane.helm(["template", "other", CHART, `--set=${OTHER_VALUES.join()}`]);
    assert.equal(exitCode, 0, stderr);
    for (const object of [...kubernetesObjects(), ...kubernetesObjects(stdout)]) await plane.apply(object);
  });

  it("docker-compose accepts the Compose file without a warning", {
    skip: skipWithout("docker-compose", "conda"),
  }, () => {
    assert.equal(succeed("docker-compose", "--file", COMPOSE_FILE, "config").stderr, "");
  });

  it("promtool accepts the alerts, and their tests pass", { skip: skipWithout("promtool", "system") }, () => {
    succeed("promtool", "check", "rules", ALERTS);
    succeed("promtool", "test", "rules", ...ALERT_TESTS);
  });

  it("every alert has a test, and names only series that a member or the backup reports", async (t) => {
    const noRules = join(tempFolder(), "rules.yaml");
    writeFileSync(noRules, "rules: []");
    const optional = ["--audit-log=-", `--audit-policy=${noRules}`, `--limits=${noRules}`];
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: optional });
    const replica = await cluster.place();
    const tls = ["--auto-tls", `--listen-client-urls=${replica.clientUrl},https://127.0.0.1:${await freePort()}`];
    await replica.serveFor(t, [`--join=${cluster.clientUrls[0]}`, "--replica", ...tls]);
    const ports = [cluster.members[0]!.place.clientPort, await freePort(), replica.place.clientPort];
    const flags = [`--endpoints=127.0.0.1:${ports[0]}`, `--listen-metrics=127.0.0.1:${ports[1]}`];
    const backup = spawnMember(
      ["backup", "run", `--to=${cluster.root}/backup`, "--verify-interval=500ms", ...flags],
      `${cluster.root}/backup.log`,
    );
    let metrics = "";
    try {
      await cluster.wait("a restore has been tested", () => backup.output().includes("Verified") || undefined);
      for (const port of ports) metrics += (await request(port, "GET", "/metrics")).body;
    } finally {
      await backup.stop("SIGKILL");
    }
    const tests = ALERT_TESTS.map((file) => readFileSync(file, "utf8")).join("");
    const missing: string[] = [];
    for (const { alert, expr } of (parse(readFileSync(ALERTS, "utf8")) as Rules).groups.flatMap(({ rules }) => rules)) {
      if (alert !== undefined) assert.match(tests, new RegExp(`alertname(: |=")${alert}\\b`), `${alert} has no test`);
      assert.match(expr, /quorate[_:]/, `${alert} would match etcd too`);
      // A healthy cluster has no series of alarms.
      const named = expr.match(/(quorate|etcd)_(?!debugging_server_alarms)\w+(\{\w+=".*?\})?/g) ?? [];
      // A name alone selects a whole family, which may have labels.
      const exists = (series: string): boolean => [`\n${series} `, `\n${series}{`].some((s) => metrics.includes(s));
      missing.push(...named.filter((series) => !exists(series)));
    }
    assert.deepEqual(missing, []);
  });
});
