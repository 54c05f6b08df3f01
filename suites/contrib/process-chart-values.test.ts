/** Renders the chart without a cluster. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { VERSION } from "@quorate/base";
import { writeIn } from "@quorate/harness";
import { commandOutput, findProgram, notInstalled, tempFolder } from "@quorate/testkit";
import { parse } from "yaml";
import { CHART, kubernetesObjects } from "./testing/containers.ts";

const HELM = findProgram("helm");
const RECIPIENT = "age15m2ktdace9kel4g80nlz6c5ylg5kyntxzwrht3gu9455utchacjsfc99ku";

function render(settings: string, release = "shop", ...flags: string[]): Promise<string> {
  return commandOutput(HELM!, ["template", release, CHART, "--namespace=prod", `--set=${settings}`, ...flags]);
}

describe("suites/contrib/chart-values", { skip: HELM === undefined && notInstalled("helm", "conda") }, () => {
  it("passes helm lint, and has the product's version", async () => {
    await commandOutput(HELM!, ["lint", "--strict", CHART]);
    const { version, appVersion } = parse(readFileSync(join(CHART, "Chart.yaml"), "utf8"));
    assert.deepEqual([version, appVersion], [VERSION, VERSION]);
  });

  for (const [settings, reason] of [
    ["replicas=0", /replicas/],
    ["readReplicas=-1", /readReplicas/],
    ["readReplicas=1,extraArgs={--force-new-cluster}", /a cluster of its own/],
    ["replicaCount=3", /replicaCount/],
    ["limits.rules[0].name=a,limits.rules[0].max-kees=1", /max-kees/],
    ["auth.enabled=true,auth.passwordSecret=a", /needs tls.enabled/],
    ["tls.certManager.enabled=true", /tls.enabled is not set/],
    [`backup.url=s3://a/b,backup.encryptTo={${RECIPIENT}}`, /needs backup.identitySecret/],
    ["backup.restoreRequired=true", /needs backup.url/],
    ["networkPolicy.enabled=true,prometheus.podMonitor=true", /would block Prometheus/],
    ["extraArgs={--data-dir=/tmp}", /must not have --data-dir/],
    ["backup.encryptTo={age1yourpublickey}", /encryptTo/],
    ["backup.identitySecret=a", /does not encrypt/],
    ["networkPolicy.clients[0].namespaceSelector.matchLabel.a=b", /matchLabel/],
    ["networkPolicy.monitors[0].ipBlock.cidr=10.0.0.0/8,networkPolicy.monitors[0].ipBlock.exept={a}", /exept/],
    ["audit.policy.rules[0].action=dorp", /action/],
    ["audit.policy.rules[0].action=drop,audit.policy.rules[0].outcome={okay}", /okay/],
    ["tls.enabled=true,tls.certManager.enabled=true,tls.memberSecret=a,tls.rootSecret=a", /must differ/],
    ["resources.requests.memory=4Gi", /above its limit of 2Gi/],
    ["backup.resources.limits.cpu=0.05", /backup.resources.requests.cpu is 100m/],
    ["resources.limits.memory=4GB", /4GB/],
    ["podLabels.app\\.kubernetes\\.io/name=a", /podLabels must not/],
    ["extraEnv[0].name=DOMAIN", /extraEnv must not/],
    ["extraEnv[0].name=ETCD_WAL_DIR", /must not have ETCD_WAL_DIR/],
  ] as const) {
    it(`refuses ${settings}`, () =>
      assert.rejects(render(settings), ({ message }: Error) => reason.test(message.split(" exited with ")[1]!)));
  }

  for (const settings of [
    "resources.requests.memory=2048Mi,resources.limits.cpu=1,backup.resources.limits.cpu=0.1",
    "resources=null,backup.resources.requests=null,podLabels=null",
    "resources.requests.memory=4Gi,resources.limits.memory=null",
    "backup.enabled=false,backup.url=s3://a/b,backup.identitySecret=a",
    "audit.policy.rules[0].action=drop,audit.policy.rules[0].outcome={ok,denied}",
  ]) {
    it(`accepts ${settings}`, async () => assert.match(await render(settings), /kind: StatefulSet/));
  }

  it("labels every object, and passes settings on to the pods", async () => {
    const settings = [
      "tls.enabled=true,tls.certManager.enabled=true,networkPolicy.enabled=true,prometheus.alerts=true",
      "spread.zones=required,podLabels.team=a,image.pullPolicy=Never,extraEnv[0].name=AWS_CA_BUNDLE",
      "extraVolumes[0].name=extra,extraVolumeMounts[0].name=extra,extraVolumeMounts[0].mountPath=/extra",
    ];
    const text = await render(settings.join());
    for (const { metadata } of kubernetesObjects(text)) assert.match(JSON.stringify(metadata), /io\/instance":"shop"/);
    const counts = {
      "team: a": 3,
      "imagePullPolicy: Never": 3,
      "name: AWS_CA_BUNDLE": 2,
      "name: extra": 4,
      "minDomains: 3": 1,
      "ipAddresses: [127.0.0.1]": 1,
    };
    for (const [line, count] of Object.entries(counts)) assert.equal(text.split(line).length - 1, count, line);
  });

  it("tells voters and replicas the names of their Services, and those of allowedHosts", async () => {
    const text = await render("readReplicas=1,clusterDomain=k8s.example,allowedHosts={db.example}");
    const namesOf = (set) =>
      `$(POD).${set},${set}.$(NAMESPACE),${set}-client.$(NAMESPACE),$(POD).${set}.$(NAMESPACE),.svc.k8s.example,db.example`;
    assert.deepEqual(text.match(/(?<=name: ETCD_ALLOWED_HOSTS\s+value: ")[^"]+/g), [
      namesOf("shop-quorate"),
      namesOf("shop-quorate-replica"),
    ]);
  });

  it("has empty voters ask the backup's pod, unless there is none or they can read the backup", async () => {
    const asks = async (settings: string) => (await render(settings)).match(/(?<=value: )http:\S+/g);
    assert.deepEqual(await asks("readReplicas=1"), ["http://shop-quorate-backup.$(NAMESPACE).svc:2381"]);
    for (const settings of ["backup.enabled=false", "backup.url=s3://a/b", "recovery=restore,replicas=1"])
      assert.equal(await asks(settings), null, settings);
    const policy = kubernetesObjects(await render("networkPolicy.enabled=true")).find(
      ({ kind }) => kind === "NetworkPolicy",
    );
    assert.deepEqual(policy.spec.ingress.at(-1), {
      ports: [{ port: 2381 }],
      from: [{ podSelector: { matchLabels: { "app.kubernetes.io/name": "shop-quorate" } } }],
    });
  });

  it("leaves the user and the groups to OpenShift, unless they were chosen", async () => {
    const ids = async (settings: string, ...flags: string[]) => [
      ...new Set((await render(settings, "shop", ...flags)).match(/(runAsUser|runAsGroup|fsGroup): \d+/g)),
    ];
    const [api, fixed] = [
      "--api-versions=security.openshift.io/v1",
      ["fsGroup: 1000", "runAsGroup: 1000", "runAsUser: 1000"],
    ];
    assert.deepEqual([await ids("readReplicas=1", api), await ids("readReplicas=1")], [[], fixed]);
    assert.deepEqual([await ids("openShift=true"), await ids("openShift=false", api)], [[], fixed]);
    assert.deepEqual(await ids("podSecurityContext.runAsUser=1000680000", api), ["runAsUser: 1000680000"]);
  });

  it("keeps from Argo CD what it keeps from Helm", async () => {
    const kept = kubernetesObjects(await render("replicas=3"))
      .map((one) => JSON.stringify(one.metadata))
      .filter((one) => one.includes("resource-policy"));
    assert.deepEqual(
      kept.map((one) => one.includes('sync-options":"Prune=false,Delete=false')),
      [true, true],
    );
  });

  it("delays the voters' readiness on every version, so that a ready pod is also available", async () => {
    const waits = async (settings: string, version: string) =>
      (await render(settings, "shop", `--kube-version=${version}`)).match(/(minReady|initialDelay)Seconds: \d+/g);
    for (const version of ["1.33.4-gke.1", "1.34.0", "1.37.1"])
      assert.deepEqual(await waits("readReplicas=1", version), ["initialDelaySeconds: 30"]);
    assert.deepEqual(await waits("minReadySeconds=45", "1.37.1"), ["initialDelaySeconds: 45"]);
    assert.equal(await waits("replicas=1", "1.33.4"), null);
  });

  it("shares no name with another release, and runs only the image's entry point", async () => {
    const text = await render("tls.enabled=true,tls.certManager.enabled=true,auth.enabled=true,auth.passwordSecret=a");
    for (const { metadata } of kubernetesObjects(text)) assert.match(metadata.name, /^shop-quorate/);
    assert.doesNotMatch(text, /(?<!shop-)quorate-|io\/name: quorate|\b(command|lifecycle|initContainers):/);
    await assert.rejects(render("replicas=3", "a.b"), /choose another release name/);
  });

  it("adds read replicas without changing the voters' objects, or letting them restore", async () => {
    const settings = [
      "backup.url=s3://a/b,backup.restoreRequired=true,prometheus.podMonitor=true",
      "networkPolicy.enabled=true,networkPolicy.monitors[0].ipBlock.cidr=10.0.0.0/8",
    ].join();
    const before = kubernetesObjects(await render(settings)).map((one) => JSON.stringify(one));
    const after = kubernetesObjects(await render(`${settings},readReplicas=2`));
    const changed = after.filter((one) => !before.includes(JSON.stringify(one)));
    assert.deepEqual(changed.map(({ kind, metadata }) => `${kind} ${metadata.name}`).sort(), [
      "Job shop-quorate-rollback-replicas",
      "NetworkPolicy shop-quorate",
      "PodDisruptionBudget shop-quorate-replica",
      "PodMonitor shop-quorate",
      "Service shop-quorate-replica",
      "Service shop-quorate-replica-client",
      "StatefulSet shop-quorate-replica",
    ]);
    const replicas = JSON.stringify(changed.filter(({ metadata }) => metadata.name.includes("replica")));
    assert.doesNotMatch(replicas, /restore|bucket|identity|io\/name":"shop-quorate"/i);
  });

  const skip = findProgram("promtool") === undefined && notInstalled("promtool", "system");
  it("has alerts that another release neither fires nor hides", { skip }, async () => {
    const folder = tempFolder();
    const rule = kubernetesObjects(await render("prometheus.alerts=true,readReplicas=2")).find(
      ({ kind }) => kind === "PrometheusRule",
    );
    const rules = JSON.stringify(rule!.spec);
    const names = rules.match(/"alert":"\w+"/g) ?? [];
    assert.deepEqual(names, [...new Set(names)]);
    assert.doesNotMatch(rules, /\b(quorate|etcd)[_:]\w+\b(?!\{namespace=\\"prod\\",job=)/);
    const voter = { series: 'quorate_server_is_replica{namespace="prod",job="shop-quorate"}', values: "0x20" };
    const series = [
      'quorate_server_stalled{namespace="prod",job="shop-quorate",cause="read"}',
      'quorate_server_stalled{namespace="prod",job="other",cause="commit"}',
      'quorate_backup_age_seconds{namespace="test",job="shop-quorate-backup"}',
      'quorate_memory_level{namespace="prod",job="other"}',
      'etcd_server_is_leader{namespace="prod",job="other"}',
      'etcd_server_has_leader{namespace="prod",job="shop-quorate"}',
      'quorate_event_loop_delay_seconds{namespace="prod",job="shop-quorate",quantile="0.99"}',
      'etcd_server_has_leader{namespace="prod",job="shop-quorate-replica"}',
      'etcd_mvcc_db_total_size_in_bytes{namespace="prod",job="shop-quorate"}',
      'etcd_server_quota_backend_bytes{namespace="prod",job="shop-quorate"}',
      'etcd_debugging_server_alarms{namespace="prod",job="shop-quorate",alarm_type="NOSPACE"}',
    ];
    const firing = [
      "BackupMissing",
      "NoLeader",
      "MemberDown",
      "ReplicaDown",
      "EventLoopSlow",
      "QuotaFillingUp",
      "Alarm",
      "MemberStalled",
    ];
    const exp_samples = firing.map((name) => ({
      labels: `{alertname="Quorate${name}"}`,
      value: 1,
    }));
    const test = {
      interval: "1m",
      input_series: [voter, ...series.map((one) => ({ series: one, values: "1+0x20" }))],
      promql_expr_test: [{ expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: "15m", exp_samples }],
    };
    const file = { rule_files: [writeIn(folder, "rules.yaml", rules)], tests: [test] };
    await commandOutput(findProgram("promtool")!, [
      "test",
      "rules",
      writeIn(folder, "test.yaml", JSON.stringify(file)),
    ]);
    assert.doesNotMatch(await render("prometheus.alerts=true,backup.enabled=false"), /QuorateBackup/);
  });
});
