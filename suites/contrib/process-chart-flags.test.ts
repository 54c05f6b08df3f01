/** Renders files of values. The chart must refuse them, or the member's own parser must accept what it has rendered. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { VERSION } from "@quorate/base";
import { writeIn } from "@quorate/harness";
import { createConfigHost, FLAGS, readConfig } from "@quorate/server";
import { notInstalled, runCommand, tempFolder } from "@quorate/testkit";
import { CHART, kubernetesObjects, NAMESPACE } from "./testing/containers.ts";
import { HELM } from "./testing/control-plane.ts";
import { commandOf } from "./testing/pods.ts";

const args = (...extraArgs: string[]) => ({ extraArgs });
const env = (name: string, value: string) => ({ extraEnv: [{ name, value }] });
const limit = (rule: object) => ({ limits: { rules: [{ name: "a", ...rule }] } });
const audit = (rule: object) => ({ audit: { enabled: true, policy: { rules: [{ action: "drop", ...rule }] } } });

const CHART_FLAGS = /^(name|initial-(cluster|advertise-peer-urls)|listen-.*|replace|replica)$/;
const DEFAULTS = FLAGS.filter(({ name, initial }) => initial !== "" && !CHART_FLAGS.test(name));

const ACCEPTED: readonly object[] = [
  { autoCompactionRetention: 1_000_000, ...args("--auto-compaction-mode=revision") },
  { autoCompactionRetention: "1.5h30m", minReadySeconds: 1_000_000, readReplicas: 1 },
  args(...DEFAULTS.map(({ name, initial }) => `--${name}=${initial}`)),
  args("--enable-pprof", "--experimental-max-learners=2", "--feature-gates=LeaseCheckpoint=true", "--log-level=WARN"),
  args("--listen-client-urls=http://[::]:2379", "--heartbeat-interval=500", "--election-timeout=2500"),
  { ...env("QUOTA", "4294967296"), ...args("--quota-backend-bytes=$(QUOTA)") },
  env("ETCD_QUOTA_BACKEND_BYTES", "4294967296"),
  env("ETCD_AUTO_COMPACTION_RETENTION", ""),
  env("ETCD_RESTORE_FROM", "/mnt/backup"),
  args("--restore-from=/mnt/backup"),
  { ...env("ETCD_CLIENT_CERT_AUTH", "False"), ...args("--peer-crl-file=") },
  { backup: { url: "s3://a/b", extraArgs: ["--dial-timeout=5s"] }, readReplicas: 1, ...args("--restore-history=a") },
  { recovery: "restore", replicas: 1 },
  { recovery: "force-new-cluster" },
  limit({ prefix: "", "max-keys": 1_000_000, "max-bytes": "10 MiB" }),
  limit({ address: ["10.0.0.0/8", "::1"], "calls-per-second": 0.5, "bytes-per-second": "5MB/s", burst: "2s" }),
  audit({ method: ["put, Auth.*", "/etcdserverpb.KV/Txn"] }),
];

const REFUSED: readonly (readonly [object, RegExp])[] = [
  [{ autoCompactionRetention: "1.2.3h" }, /autoCompactionRetention/],
  [args("--auto-compaction-mode=revision"), /number of revisions/],
  [env("ETCD_AUTO_COMPACTION_MODE", "revision"), /number of revisions/],
  [{ autoCompactionRetention: "08" }, /autoCompactionRetention/],
  [env("ETCD_AUTO_COMPACTION_RETENTION", "2h"), /conflicts with --auto-compaction-retention/],
  [{ replicas: 1, readReplicas: 1, ...env("ETCD_JOIN", "a:2379") }, /conflicts with --join/],
  [{ ...env("ETCD_EXPERIMENTAL_MAX_LEARNERS", "2"), ...args("--max-learners=2") }, /conflicts with --max-learners/],
  [{ backup: { url: "s3://a/b" }, ...args("--restore-from=/a") }, /conflicts with --restore-from/],
  [args("--rejoin-token=a"), /conflicts with --rejoin-token/],
  [env("ETCDCTL_ENDPOINTS", "a:2379"), /ETCDCTL_ENDPOINTS twice/],
  [env("ETCD_QUOTA_BACKEND_BYTES", "8e+09"), /invalid value/],
  [args("--quota-backend-bytes=8Gi"), /invalid value/],
  [args("--quota-backend-bytes"), /needs a value/],
  [args("--quota-backend-bytes 1"), /no flag/],
  [args("--version"), /no flag/],
  [args("--log-level=verbose"), /invalid value/],
  [args("--feature-gates=Fast=true"), /invalid value/],
  [args("--cors=example.com"), /invalid value/],
  [args("--enable-log-rotation"), /needs --log-outputs/],
  [args("--client-cert-auth"), /needs --trusted-ca-file/],
  [env("ETCD_CLIENT_CRL_FILE", "/crl"), /needs --trusted-ca-file/],
  [args("--peer-cert-allowed-cn=a"), /needs TLS for peers/],
  [args("--client-cert-auth", "--trusted-ca-file=/ca"), /needs an https URL/],
  [args("--peer-client-cert-auth", "--peer-trusted-ca-file=/ca"), /needs an https URL/],
  [args("--proxy=on"), /invalid value/],
  [args("--heartbeat-interval=500"), /five times/],
  [args("--discovery-srv=example.com"), /must not have/],
  [args("--replica"), /use readReplicas/],
  [args("--audit-strict"), /needs --audit-log/],
  [args("--listen-metrics-urls=http://0.0.0.0:9090"), /port 2381/],
  [{ extraVolumes: [{ name: "data", emptyDir: {} }] }, /data twice/],
  [{ extraVolumeMounts: [{ name: "ca", mountPath: "/ca" }] }, /no volume ca/],
  [{ extraVolumes: [{ name: "a" }], extraVolumeMounts: [{ name: "a", mountPath: "/var/lib/quorate" }] }, /twice/],
  [{ podSecurityContext: { runAsUser: 0 } }, /runAsNonRoot/],
  [{ resources: { requests: { memory: "512m" }, limits: { memory: "512m" } } }, /too little/],
  [{ storage: { size: "10Mi" } }, /too little/],
  [{ image: { repository: "example.com:5000/quorate:1" } }, /repository/],
  [{ tls: { enabled: true, certManager: { enabled: true, issuerRef: { kind: "Issuer" } } } }, /name/],
  [{ backup: { retention: "0s" } }, /retention/],
  [{ backup: { retention: "100000d" } }, /retention/],
  [{ backup: { extraArgs: ["--retain=1h"] } }, /no flag/],
  [{ backup: { extraArgs: ["--snapshot-interval=6"] } }, /invalid value/],
  [{ recovery: "restore" }, /replicas=1/],
  [{ recovery: "force-new-cluster", readReplicas: 1 }, /readReplicas=0/],
  [limit({}), /limits nothing/],
  [limit({ name: "team a", "calls-per-second": 1 }), /name/],
  [limit({ "calls-per-second": 0 }), /calls-per-second/],
  [limit({ "calls-per-second": 1, burst: 10 }), /burst/],
  [limit({ "calls-per-second": 1, address: "example.com" }), /address/],
  [limit({ "max-keys": 1 }), /one prefix/],
  [limit({ "max-keys": 1, prefix: "a", per: "user" }), /needs a rate/],
  [limit({ "max-bytes": "10Mb", prefix: "a" }), /max-bytes/],
  [{ limits: { rules: [1, 2].map((rate) => ({ name: "a", "calls-per-second": rate })) } }, /two rules/],
  [audit({ method: "Get" }), /no method/],
  [audit({ user: [] }), /user/],
];

/** Unlike --set, a file makes every number a float. */
function render(version: 3 | 4, values: object) {
  return runCommand(HELM[version]!, ["template", "quorate", CHART, "--values=-"], { stdin: JSON.stringify(values) });
}

function assertMembersStart(manifest: string): void {
  const objects = kubernetesObjects(manifest);
  const limits = writeIn(tempFolder(), "limits.yaml", objects.flatMap(({ data }) => data?.["limits.yaml"] ?? [])[0]!);
  const host = createConfigHost(VERSION);
  for (const { metadata, spec } of objects.filter(({ kind }) => kind === "StatefulSet")) {
    const pod = { name: `${metadata.name}-0`, namespace: NAMESPACE, uid: "uid" };
    const command = commandOf(spec.template!.spec, pod, () => undefined);
    const reading = readConfig(command.args, command.env, { ...host, readLimits: () => host.readLimits(limits) });
    assert.equal(reading.kind === "refuse" ? reading.message : reading.kind, "run");
  }
}

const skip = Object.values(HELM).includes(undefined) && notInstalled("Helm 3 or Helm 4", "conda");
describe("suites/contrib/chart-flags", { skip }, () => {
  for (const values of ACCEPTED) {
    it(`accepts ${JSON.stringify(values).slice(0, 120)}`, async () => {
      for (const version of [3, 4] as const) {
        const { stdout, stderr, exitCode } = await render(version, values);
        assert.equal(exitCode, 0, stderr);
        assert.doesNotMatch(stdout, /\de\+\d/);
        assertMembersStart(stdout);
      }
    });
  }

  for (const [values, reason] of REFUSED)
    it(`refuses ${JSON.stringify(values)}`, async () => assert.match((await render(4, values)).stderr, reason));
});
