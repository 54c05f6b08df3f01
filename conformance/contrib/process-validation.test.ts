/** Gives each file of contrib/ to the program that will read it. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { describe, it } from "node:test";
import { LabCluster, spawnMember } from "@quorate/harness";
import { findOnPath, freePort, notInstalled, request, tempFolder } from "@quorate/testkit";
import { parse } from "yaml";
import { findKubeApiserver, KubeApiserver } from "../applications/kube-apiserver.ts";
import { COMPOSE_FILE, CONTRIB, kubernetesObjects, NAMESPACE } from "./testing/containers.ts";

const ALERTS = join(CONTRIB, "prometheus/alerts.yaml");
const ALERT_TESTS = join(CONTRIB, "prometheus/alerts.test.yaml");

type Rules = { readonly groups: readonly { readonly rules: readonly { alert: string; expr: string }[] }[] };

function skipWithout(program: string, part: string): string | false {
  return findOnPath(program) === undefined && notInstalled(program, part);
}

function succeed(program: string, ...args: readonly string[]): { readonly stderr: string } {
  const result = spawnSync(program, args, { encoding: "utf8" });
  assert.equal(result.status, 0, result.stdout + result.stderr);
  return result;
}

describe("conformance/contrib/validation", () => {
  const binary = findKubeApiserver();
  const skip = binary === undefined && notInstalled("kube-apiserver", "conda");
  it("kube-apiserver accepts every object, strictly and under the restricted pod security level", {
    skip,
  }, async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const server = await KubeApiserver.start(binary!, cluster);
    const create = async (path: string, object: object): Promise<void> => {
      const response = await server.open("POST", `${path}?fieldValidation=Strict`, object);
      const body = await text(response);
      assert.deepEqual([response.statusCode, response.headers.warning], [201, undefined], body);
    };
    try {
      const labels = { "pod-security.kubernetes.io/warn": "restricted" };
      await create("/api/v1/namespaces", { metadata: { name: NAMESPACE, labels } });
      for (const object of kubernetesObjects()) {
        const group = object.apiVersion === "v1" ? "api" : "apis";
        await create(`/${group}/${object.apiVersion}/namespaces/${NAMESPACE}/${object.kind.toLowerCase()}s`, object);
      }
    } finally {
      await server.kill();
    }
  });

  it("docker-compose accepts the Compose file without a warning", {
    skip: skipWithout("docker-compose", "conda"),
  }, () => {
    assert.equal(succeed("docker-compose", "--file", COMPOSE_FILE, "config").stderr, "");
  });

  it("promtool accepts the alerts, and their tests pass", { skip: skipWithout("promtool", "system") }, () => {
    succeed("promtool", "check", "rules", ALERTS);
    succeed("promtool", "test", "rules", ALERT_TESTS);
  });

  it("every alert has a test, and names only series that a member or the backup reports", async (t) => {
    const noRules = join(tempFolder(), "rules.yaml");
    writeFileSync(noRules, "rules: []");
    const optional = ["--audit-log=-", `--audit-policy=${noRules}`, `--limits=${noRules}`];
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: optional });
    const ports = [cluster.members[0]!.place.clientPort, await freePort()];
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
    const tests = readFileSync(ALERT_TESTS, "utf8");
    for (const { alert, expr } of (parse(readFileSync(ALERTS, "utf8")) as Rules).groups.flatMap(({ rules }) => rules)) {
      assert.ok(tests.includes(`alertname: ${alert}\n`), `${alert} has no test`);
      const named = expr.match(/quorate_\w+(\{.*?\})?/g) ?? [];
      assert.ok(named.length > 0, alert);
      // A name alone selects a whole family, which may have labels.
      const exists = (series: string): boolean => [`\n${series} `, `\n${series}{`].some((s) => metrics.includes(s));
      for (const series of named) assert.ok(exists(series), `${alert}: there is no ${series}`);
    }
  });
});
