/**
 * Starts a member with each installer's settings: a manifest written for etcd must work unchanged. kubeadm's are in
 * node-kubeadm.test.ts.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { createLogger } from "@quorate/telemetry";
import { createCertificateAuthority, freePort, request, tempFolder, waitUntil } from "@quorate/testkit";
import { createConfigHost } from "../config/node-config-host.ts";
import { type Reading, readConfig } from "../config/read-config.ts";
import { startServer } from "../node-start-server.ts";

/** Where one member of a test is, and its certificates. */
type Place = {
  readonly client: number;
  readonly peer: number;
  readonly metrics: number;
  readonly data: string;
  readonly pki: string;
};

type Manifest = {
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly file?: string;
  /** What the member logs for these settings. */
  readonly told?: readonly string[];
  /** What else the installer does once the member runs. */
  readonly afterwards?: () => Promise<void>;
};

const MANIFESTS: Readonly<Record<string, (place: Place) => Manifest>> = {
  // Python writes its booleans in capitals; the proxy is named to be off.
  "kubespray's env file": ({ client, peer, metrics, data, pki }) => ({
    env: {
      ETCD_DATA_DIR: data,
      ETCD_NAME: "etcd1",
      ETCD_ADVERTISE_CLIENT_URLS: `https://127.0.0.1:${client}`,
      ETCD_INITIAL_ADVERTISE_PEER_URLS: `https://127.0.0.1:${peer}`,
      ETCD_INITIAL_CLUSTER_STATE: "new",
      ETCD_METRICS: "basic",
      ETCD_LISTEN_CLIENT_URLS: `https://127.0.0.1:${client}`,
      ETCD_LISTEN_METRICS_URLS: `http://127.0.0.1:${metrics}`,
      ETCD_ELECTION_TIMEOUT: "5000",
      ETCD_HEARTBEAT_INTERVAL: "250",
      ETCD_INITIAL_CLUSTER_TOKEN: "k8s_etcd",
      ETCD_LISTEN_PEER_URLS: `https://127.0.0.1:${peer}`,
      ETCD_PROXY: "off",
      ETCD_INITIAL_CLUSTER: `etcd1=https://127.0.0.1:${peer}`,
      ETCD_AUTO_COMPACTION_RETENTION: "8",
      ETCD_SNAPSHOT_COUNT: "100000",
      ETCD_ENABLE_V2: "true",
      ETCD_TRUSTED_CA_FILE: `${pki}/ca.crt`,
      ETCD_CERT_FILE: `${pki}/server.crt`,
      ETCD_KEY_FILE: `${pki}/server.key`,
      ETCD_CLIENT_CERT_AUTH: "true",
      ETCD_PEER_TRUSTED_CA_FILE: `${pki}/ca.crt`,
      ETCD_PEER_CERT_FILE: `${pki}/server.crt`,
      ETCD_PEER_KEY_FILE: `${pki}/server.key`,
      ETCD_PEER_CLIENT_CERT_AUTH: "True",
      ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK: "True",
      ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: "5s",
    },
    told: ["--enable-v2 has no effect: the v2 API is not served"],
  }),

  "OpenShift's environment": ({ client, peer, data }) => ({
    env: {
      ETCD_DATA_DIR: data,
      ETCD_ENABLE_PPROF: "true",
      ETCD_QUOTA_BACKEND_BYTES: "8589934592",
      ETCD_SOCKET_REUSE_ADDRESS: "true",
      ETCD_EXPERIMENTAL_MAX_LEARNERS: "1",
      ETCD_EXPERIMENTAL_WARNING_APPLY_DURATION: "200ms",
      ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: "5s",
      ETCD_CIPHER_SUITES: "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
      ETCD_TLS_MIN_VERSION: "TLS1.2",
      ETCD_LISTEN_PEER_URLS: `http://127.0.0.1:${peer}`,
      ETCD_LISTEN_CLIENT_URLS: `http://127.0.0.1:${client}`,
      ETCD_ADVERTISE_CLIENT_URLS: `http://127.0.0.1:${client}`,
    },
    told: [],
  }),

  // Written by Go: keys in its order, durations as nanoseconds, sections that are empty but for false.
  "the file of k3s": ({ client, peer, metrics, data, pki }) => ({
    file: `
advertise-client-urls: https://127.0.0.1:${client}
client-transport-security:
  cert-file: ${pki}/server.crt
  client-cert-auth: true
  key-file: ${pki}/server.key
  trusted-ca-file: ${pki}/ca.crt
data-dir: ${data}
election-timeout: 5000
experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
heartbeat-interval: 500
initial-advertise-peer-urls: https://127.0.0.1:${peer}
initial-cluster: node-5e7f=https://127.0.0.1:${peer}
initial-cluster-state: new
listen-client-urls: https://127.0.0.1:${client}
listen-metrics-urls: http://127.0.0.1:${metrics}
listen-peer-urls: https://127.0.0.1:${peer}
log-outputs:
- stderr
logger: zap
name: node-5e7f
peer-transport-security:
  cert-file: ${pki}/server.crt
  client-cert-auth: true
  key-file: ${pki}/server.key
  trusted-ca-file: ${pki}/ca.crt
snapshot-count: 10000
socket-options:
  reuse-address: true
  reuse-port: true
`,
    told: ["--socket-reuse-port has no effect: a member does not share its ports"],
  }),

  "Kubernetes' hack/lib/etcd.sh": ({ client, peer, data }) => ({
    flags: [
      ...["--advertise-client-urls", `http://127.0.0.1:${client}`],
      ...["--data-dir", data],
      ...["--listen-client-urls", `http://127.0.0.1:${client}`],
      "--log-level=warn",
      // The script uses the default port, which may be taken here.
      `--listen-peer-urls=http://127.0.0.1:${peer}`,
    ],
    // The script's last steps, with what curl says of a body.
    afterwards: async () => {
      await waitUntil("/health answers", 60_000, async () => {
        const reply = await request(client, "GET", "/health").catch(() => undefined);
        return reply?.status === 200 || undefined;
      });
      const body = '{"key": "X3Rlc3Q=", "value": ""}';
      const headers = { "content-type": "application/x-www-form-urlencoded" };
      const { status } = await request(client, "POST", "/v3/kv/put", { body, headers });
      assert.equal(status, 200);
    },
  }),

  "Kubernetes' integration tests": ({ client, data }) => ({
    flags: [
      ...["--data-dir", data],
      ...["--listen-client-urls", `http://127.0.0.1:${client}`],
      ...["--advertise-client-urls", "http://127.0.0.111:0"],
      ...["--listen-peer-urls", "http://127.0.0.1:0"],
      ...["-log-level", "warn"],
      ...["--quota-backend-bytes", "8589934592"],
    ],
  }),

  "the same tests when they ran etcd 3.4, with a wish for speed": ({ client, data }) => ({
    flags: [
      ...["--data-dir", data],
      ...["--listen-client-urls", `http://127.0.0.1:${client}`],
      ...["--advertise-client-urls", `http://127.0.0.1:${client}`],
      ...["--listen-peer-urls", "http://127.0.0.1:0"],
      ...["--log-package-levels", "*=NOTICE"],
      "--unsafe-no-fsync",
    ],
    told: [
      "--log-package-levels has no effect: all packages log at --log-level",
      "--unsafe-no-fsync has no effect: writes are always synced before they are acknowledged",
    ],
  }),

  // Every key of the sample that etcd ships, most of them empty, and some of features that are long gone.
  "etcd's sample file": ({ client, peer, data }) => ({
    file: `
# Of the v2 era.
enable-v2: true
discovery:
discovery-fallback: 'proxy'
discovery-proxy:
discovery-srv:
proxy: 'off'
proxy-failure-wait: 5000
proxy-read-timeout: 0

name: 'default'
data-dir: ${data}
wal-dir:
snapshot-count: 10000
heartbeat-interval: 100
election-timeout: 1000
quota-backend-bytes: 0
listen-peer-urls: http://localhost:${peer}
listen-client-urls: http://localhost:${client}
max-snapshots: 5
max-wals: 5
cors:
initial-advertise-peer-urls: http://localhost:2380
advertise-client-urls: http://localhost:${client}
initial-cluster:
initial-cluster-token: 'etcd-cluster'
initial-cluster-state: 'new'
strict-reconfig-check: false
enable-pprof: true
client-transport-security:
  cert-file:
  key-file:
  client-cert-auth: false
  trusted-ca-file:
  auto-tls: false
peer-transport-security:
  cert-file:
  key-file:
  client-cert-auth: false
  trusted-ca-file:
  auto-tls: false
self-signed-cert-validity: 1
log-level: debug
logger: zap
log-outputs: [stderr]
force-new-cluster: false
auto-compaction-mode: periodic
auto-compaction-retention: "1"
cipher-suites: [
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
]
tls-min-version: 'TLS1.2'
tls-max-version: 'TLS1.3'
`,
    told: [
      "--enable-v2 has no effect: the v2 API is not served",
      "--proxy-failure-wait has no effect: the v2 proxy is not part of Quorate",
      "the unknown key discovery-fallback in the configuration file has no effect",
    ],
  }),
};

describe("server/node-manifests", () => {
  const root = tempFolder();
  before(() => {
    const authority = createCertificateAuthority("cluster");
    const { cert, key } = authority.issue("server");
    writeFileSync(join(root, "ca.crt"), authority.ca);
    writeFileSync(join(root, "server.crt"), cert);
    writeFileSync(join(root, "server.key"), key);
  });

  const read = ({ flags = [], env = {}, file }: Manifest, dir: string): Reading => {
    const path = `${dir}.yml`;
    if (file !== undefined) writeFileSync(path, file);
    return readConfig(file === undefined ? flags : [`--config-file=${path}`], env, createConfigHost("0.0.0"));
  };

  for (const [i, [name, manifestAt]] of Object.entries(MANIFESTS).entries()) {
    it(`starts a member as ${name} does`, async (t) => {
      const data = join(root, `member-${i}`);
      const place = { client: await freePort(), peer: await freePort(), metrics: await freePort(), data, pki: root };
      const manifest = manifestAt(place);
      const reading = read(manifest, data);
      assert.ok(reading.kind === "run", JSON.stringify(reading));
      const told = reading.warnings.filter(({ level }) => level === "warn").map(({ line }) => line);
      for (const line of manifest.told ?? []) assert.ok(told.includes(line), `${line} is not among ${told.join("; ")}`);
      const lines: string[] = [];
      const sink = { write: (line: string) => void lines.push(line) };
      const logger = createLogger(reading.config.log, { sink, wallMs: Date.now });
      const server = await startServer(reading.config, { logger });
      t.after(() => {
        server.stop();
        return server.ended;
      });
      await waitUntil("the member serves", 60_000, () => server.member.raft.isPublished || undefined);
      await manifest.afterwards?.();
    });
  }
});
