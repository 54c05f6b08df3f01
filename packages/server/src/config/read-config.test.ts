import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { textsOf } from "@quorate/flags";
import type { Config } from "./config.ts";
import { parseYaml } from "./file/node-yaml.ts";
import { type ConfigHost, type Reading, readConfig } from "./read-config.ts";

/** A machine with these files. */
function hostWith(files: Readonly<Record<string, string>> = {}): ConfigHost {
  const readFile = (path: string): string => {
    const text = files[path];
    if (text === undefined) throw new Error(`open ${path}: no such file or directory`);
    return text;
  };
  return {
    readFile,
    readBytes: (path) => new TextEncoder().encode(readFile(path)),
    parseYaml,
    readLimits: () => ({ value: { rules: [], notes: [] } }),
    defaultAddress: () => "10.1.2.3",
    build: { version: "9.9.9", node: "v20.19.0", os: "linux", arch: "amd64" },
  };
}

function read(argv: readonly string[], env: Record<string, string> = {}, files: Record<string, string> = {}): Reading {
  return readConfig(argv, env, hostWith(files));
}

function run(argv: readonly string[], env: Record<string, string> = {}, files: Record<string, string> = {}): Config {
  const reading = read(argv, env, files);
  assert.equal(reading.kind, "run", JSON.stringify(reading));
  return (reading as Extract<Reading, { kind: "run" }>).config;
}

/** The notices that are logged with the configuration. */
function warnings(argv: readonly string[], env: Record<string, string> = {}, files = {}): string[] {
  const reading = readConfig(argv, env, hostWith(files));
  assert.equal(reading.kind, "run", JSON.stringify(reading));
  if (reading.kind !== "run") return [];
  return reading.warnings.map(({ line, fields }) => `${line} ${JSON.stringify(fields)}`);
}

const LISTEN = ["--listen-client-urls", "http://127.0.0.1:1", "--advertise-client-urls", "http://127.0.0.1:1"];
const PEM = { "c.pem": "CERT", "k.pem": "KEY", "ca.pem": "CA" };

describe("server/config/read-config, accepted settings", () => {
  it("has etcd's defaults, and enables corruption checks", () => {
    const config = run([]);
    assert.deepEqual(
      { ...config, initialCluster: [...config.initialCluster].map(([name, urls]) => [name, textsOf(urls)]) },
      {
        name: "default",
        dataDir: "default.etcd",
        walDir: undefined,
        snapshotCount: 10_000,
        snapshotCatchupEntries: 5_000,
        heartbeatIntervalMs: 100,
        electionTimeoutMs: 1_000,
        initialElectionTickAdvance: true,
        listenPeerUrls: [{ text: "http://localhost:2380", secure: false, host: "localhost", port: 2380 }],
        listenClientUrls: [{ text: "http://localhost:2379", secure: false, host: "localhost", port: 2379 }],
        listenClientHttpUrls: [],
        listenMetricsUrls: [],
        maxSnapshots: 5,
        maxWals: 5,
        quotaBackendBytes: 2 * 1024 * 1024 * 1024,
        backendBatchIntervalMs: 100,
        backendDeferMs: 10_000,
        backendBatchLimit: 10_000,
        maxTxnOps: 128,
        maxRequestBytes: 1_572_864,
        maxConcurrentStreams: 0xffff_ffff,
        grpcKeepaliveMinTimeMs: 5_000,
        grpcKeepaliveIntervalMs: 7_200_000,
        grpcKeepaliveTimeoutMs: 20_000,
        raftReadTimeoutMs: 5_000,
        raftWriteTimeoutMs: 5_000,
        featureGates: {
          StopGRPCServiceOnDefrag: false,
          InitialCorruptCheck: true,
          CompactHashCheck: true,
          TxnModeWriteWithSharedBuffer: true,
          LeaseCheckpoint: false,
          LeaseCheckpointPersist: false,
          SetMemberLocalAddr: false,
          FastLeaseKeepAlive: true,
          PriorityRequest: false,
        },
        initialAdvertisePeerUrls: [{ text: "http://localhost:2380", secure: false, host: "localhost", port: 2380 }],
        initialCluster: [["default", ["http://localhost:2380"]]],
        initialClusterState: "new",
        initialClusterToken: "etcd-cluster",
        advertiseClientUrls: [{ text: "http://localhost:2379", secure: false, host: "localhost", port: 2379 }],
        strictReconfigCheck: true,
        preVote: true,
        autoCompaction: { mode: "off" },
        clientTls: undefined,
        peerTls: undefined,
        cors: [],
        allowedHosts: [],
        hostWhitelist: ["*"],
        metrics: "basic",
        auth: { token: { kind: "simple" }, takesCommonNames: false, bcryptCost: 10, tokenTtlMs: 300_000 },
        enableGrpcGateway: true,
        dashboard: "on",
        etcdCopy: "stop",
        enablePprof: false,
        log: { level: "info", format: "json", outputs: ["stderr"] },
        warningUnaryRequestDurationMs: 300,
        warningApplyDurationMs: 100,
        compactionBatchLimit: 1_000,
        compactionSleepIntervalMs: 10,
        corruptCheckTimeMs: 0,
        compactHashCheckTimeMs: 60_000,
        initialCorruptCheck: "quick",
        watchProgressNotifyIntervalMs: 600_000,
        bootstrapDefragThresholdMegabytes: 0,
        autoDefrag: true,
        autoLeaderTransfer: true,
        leaderPriority: 0,
        autoDisarmNospace: true,
        autoRepair: "all",
        memoryLimitBytes: 0,
        peerSkipClientSanVerification: false,
        maxLearners: 1,
        forceNewCluster: false,
        forceNewClusterIgnoreQuorum: false,
        forceNewClusterKeepRevisions: false,
        limits: undefined,
        memoryMlock: false,
        backendBboltFreelistType: "map",
        socketReusePort: false,
        socketReuseAddress: false,
        discoverySrv: "",
        discoverySrvName: "",
        autoCompactionMode: "periodic",
        autoCompactionRetention: "0",
        downgradeCheckTimeMs: 5_000,
        unsafeNoFsync: false,
        hasGivenPeerUrls: false,
        advertiseVersion: undefined,
      },
    );
  });

  for (const [argv, field, value] of [
    [["-name", "a"], "name", "a"],
    [["--name=a"], "name", "a"],
    [["--data-dir", "x", "--data-dir=a=b"], "dataDir", "a=b"],
    [["--name", "x", "--"], "name", "x"],
    [["--name", "m1"], "dataDir", "m1.etcd"],
    [["--data-dir", "d", "--name", "m1"], "dataDir", "d"],
    [["--wal-dir", "w"], "walDir", "w"],
    [["--pre-vote=false"], "preVote", false],
    [["--pre-vote=F"], "preVote", false],
    [["--force-new-cluster"], "forceNewCluster", true],
    [["--force-new-cluster=0"], "forceNewCluster", false],
    [["--snapshot-count", "0x10"], "snapshotCount", 16],
    [["--snapshot-count", "0"], "snapshotCount", 10_000],
    [["--max-wals", "0"], "maxWals", Number.POSITIVE_INFINITY],
    [["--max-snapshots=0"], "maxSnapshots", Number.POSITIVE_INFINITY],
    [["--quota-backend-bytes", "-1"], "quotaBackendBytes", Number.POSITIVE_INFINITY],
    [["--quota-backend-bytes", "100"], "quotaBackendBytes", 100],
    [["--backend-batch-interval", "5ms"], "backendBatchIntervalMs", 5],
    [["--backend-batch-interval", "100ms"], "backendDeferMs", undefined],
    [["--etcd-copy", "continuous"], "backendDeferMs", undefined],
    [["--backend-batch-limit", "7"], "backendBatchLimit", 7],
    [["--grpc-keepalive-interval", "0s"], "grpcKeepaliveIntervalMs", 0],
    [["--raft-read-timeout", "1s"], "raftReadTimeoutMs", 5_000],
    [["--raft-write-timeout", "1m"], "raftWriteTimeoutMs", 60_000],
    [["--max-concurrent-streams", "4294967295"], "maxConcurrentStreams", 0xffff_ffff],
    [["--heartbeat-interval", "10", "--election-timeout", "50"], "electionTimeoutMs", 50],
    [["--election-timeout", "50000"], "electionTimeoutMs", 50_000],
    [["--initial-cluster-state", "existing"], "initialClusterState", "existing"],
    [["--auto-compaction-retention", "2"], "autoCompaction", { mode: "periodic", retentionMs: 7_200_000 }],
    [["--auto-compaction-retention", "5m"], "autoCompaction", { mode: "periodic", retentionMs: 300_000 }],
    [
      ["--auto-compaction-mode=revision", "--auto-compaction-retention", "1000"],
      "autoCompaction",
      { mode: "revision", retentionRevisions: 1000 },
    ],
    [["--auto-compaction-mode=revision"], "autoCompaction", { mode: "off" }],
    [["--watch-progress-notify-interval", "1ms"], "watchProgressNotifyIntervalMs", 100],
    [["--experimental-watch-progress-notify-interval", "1s"], "watchProgressNotifyIntervalMs", 1_000],
    [["--experimental-compaction-batch-limit", "10"], "compactionBatchLimit", 10],
    [["--cors", "http://b:1,http://a:1"], "cors", ["http://a:1", "http://b:1"]],
    [["--cors="], "cors", []],
    [["--cors", "loopback,http://a"], "cors", ["http://a", "loopback"]],
    [["--allowed-hosts", "db.example, .corp.example,"], "allowedHosts", ["db.example", ".corp.example"]],
    [["--host-whitelist", "a,b,a"], "hostWhitelist", ["a", "b"]],
    [["--host-whitelist="], "hostWhitelist", []],
    [["--metrics", "extensive"], "metrics", "extensive"],
    [
      ["--log-outputs", "stdout,f.log", "--log-level=debug", "--log-format", "console"],
      "log",
      { level: "debug", format: "console", outputs: ["stdout", "f.log"] },
    ],
    [["--advertise-version", "3.6.14"], "advertiseVersion", "3.6.14"],
    [["--snapshot-count", "10_000"], "snapshotCount", 10_000],
    [["--snapshot-count", "18446744073709551615"], "snapshotCount", Number.MAX_SAFE_INTEGER],
    [["--quota-backend-bytes", "9223372036854775807"], "quotaBackendBytes", Number.POSITIVE_INFINITY],
    [["--auto-compaction-retention="], "autoCompaction", { mode: "off" }],
    [["--name", " a\r"], "name", "a"],
    [["--data-dir", '"d"'], "dataDir", '"d"'],
    [["--name", '"a"'], "dataDir", '"a".etcd'],
    [["--log-level", "WARN"], "log", { level: "warn", format: "json", outputs: ["stderr"] }],
    [["--log-outputs", "stderr, f.log"], "log", { level: "info", format: "json", outputs: ["stderr", "f.log"] }],
    [['--initial-cluster-state="Existing"\r'], "initialClusterState", "existing"],
    [["--auto-compaction-retention", '"1h"'], "autoCompaction", { mode: "periodic", retentionMs: 3_600_000 }],
    [
      ["--socket-reuse-address", "--enable-grpc-gateway=true", "--proxy", "off", "--enable-v2=false"],
      "name",
      "default",
    ],
    [
      ["--auth-token", "simple", "--bcrypt-cost=4", "--auth-token-ttl=1"],
      "auth",
      { token: { kind: "simple" }, takesCommonNames: false, bcryptCost: 4, tokenTtlMs: 1_000 },
    ],
    [
      ["--bcrypt-cost=32", "--auth-token-ttl=0"],
      "auth",
      { token: { kind: "simple" }, takesCommonNames: false, bcryptCost: 10, tokenTtlMs: 300_000 },
    ],
    [["--snapshot", "--force=3", "-v", "--name", "z"], "name", "z"],
  ] as const) {
    it(`accepts ${argv.join(" ")}`, () => {
      assert.deepEqual(run(argv)[field], value);
    });
  }

  it("enables implemented gates, and accepts 3.5's flags for them", () => {
    const gates = run(["--feature-gates", "LeaseCheckpoint=true, PriorityRequest=1,FastLeaseKeepAlive=false"]);
    assert.equal(gates.featureGates.LeaseCheckpoint, true);
    assert.equal(gates.featureGates.PriorityRequest, true);
    assert.equal(gates.featureGates.FastLeaseKeepAlive, false);
    assert.equal(run(["--feature-gates", "AllBeta=false"]).featureGates.FastLeaseKeepAlive, false);
    const alpha = "AllAlpha=true,SetMemberLocalAddr=false";
    assert.equal(run(["--feature-gates", alpha]).featureGates.LeaseCheckpointPersist, true);
    for (const [flags, extent] of [
      [["--experimental-initial-corrupt-check=true"], "full"],
      [["--feature-gates", "InitialCorruptCheck=true"], "full"],
      [["--experimental-initial-corrupt-check=false"], "off"],
      [["--feature-gates", "AllAlpha=false"], "off"],
      [["--feature-gates", "CompactHashCheck=false"], "quick"],
    ] as const) {
      assert.equal(run(flags).initialCorruptCheck, extent);
    }
    assert.equal(run(["--experimental-compact-hash-check-enabled=false"]).featureGates.CompactHashCheck, false);
    assert.equal(run(["--experimental-stop-grpc-service-on-defrag"]).featureGates.StopGRPCServiceOnDefrag, true);
  });

  it("leaves a divergence to the alarm if etcd's checks are enabled, unless repairs are asked for", () => {
    for (const [flags, mode] of [
      [["--auto-repair=false"], "off"],
      [["--corrupt-check-time=1m"], "damage"],
      [["--experimental-initial-corrupt-check"], "damage"],
      [["--feature-gates=CompactHashCheck=true"], "damage"],
      [["--feature-gates=InitialCorruptCheck=false"], "all"],
      [["--corrupt-check-time=1m", "--auto-repair"], "all"],
    ] as const) {
      assert.equal(run([...flags]).autoRepair, mode);
    }
  });

  it("sorts sets of URLs and keeps several URLs of a member", () => {
    const config = run([
      "--initial-cluster",
      "b=http://x:2,a=http://y:1,b=http://x:1",
      "--listen-peer-urls",
      "http://127.0.0.1:3,http://127.0.0.1:2",
    ]);
    assert.deepEqual(
      [...config.initialCluster].map(([name, urls]) => [name, textsOf(urls)]),
      [
        ["b", ["http://x:1", "http://x:2"]],
        ["a", ["http://y:1"]],
      ],
    );
    assert.deepEqual(textsOf(config.listenPeerUrls), ["http://127.0.0.1:2", "http://127.0.0.1:3"]);
    assert.equal(run(["--initial-cluster", ""]).initialCluster.size, 0);
    assert.deepEqual(run(["--listen-peer-urls", "http://[::1]:7"]).listenPeerUrls[0]?.host, "::1");
  });

  it("lists itself under its name, with the address of the default route where it listens on all", () => {
    const named = run(["--name", "m", "--initial-advertise-peer-urls", "http://a:1,http://b:1"]);
    assert.deepEqual(textsOf(named.initialCluster.get("m") ?? []), ["http://a:1", "http://b:1"]);
    const all = run(["--name", "m", "--listen-peer-urls", "http://0.0.0.0:7"]);
    assert.deepEqual(textsOf(all.initialAdvertisePeerUrls), ["http://10.1.2.3:7"]);
    assert.deepEqual(textsOf(all.initialCluster.get("m") ?? []), ["http://10.1.2.3:7"]);
    const own = run(["--listen-peer-urls", "http://0.0.0.0:7", "--initial-advertise-peer-urls", "http://h:7"]);
    assert.deepEqual(textsOf(own.initialAdvertisePeerUrls), ["http://h:7"]);
  });

  it("leaves the list of members to a discovery service, whose token makes the ids", () => {
    const service = (...flags: string[]) => {
      const config = run(["--discovery-token=t", "--discovery-endpoints=a:1,https://b:2,http://c:3", ...flags]);
      assert.ok(config.discovery?.kind === "service");
      assert.deepEqual([config.initialCluster.size, config.initialClusterToken], [0, "t"]);
      const { endpoints, user, password } = config.discovery;
      return [...textsOf(endpoints), user, password];
    };
    assert.deepEqual(service(), ["http://a:1", "https://b:2", "http://c:3", "", ""]);
    const asked = ["--discovery-insecure-transport=false", "--discovery-cacert=ca.pem"];
    for (const flag of asked) assert.deepEqual(service(flag)[0], "https://a:1", flag);
    assert.deepEqual(service("--discovery-user=me:a:b").slice(-2), ["me", "a:b"]);
    assert.deepEqual(service("--discovery-user=me:a", "--discovery-password=b").slice(-2), ["me:a", "b"]);
  });

  it("reads certificates only where something is https", () => {
    const pair = ["--cert-file=c.pem", "--key-file=k.pem"];
    assert.equal(run(pair).clientTls, undefined);
    const secure = ["--listen-client-urls=https://127.0.0.1:1", "--advertise-client-urls=https://127.0.0.1:1", ...pair];
    const files = { cert: "c.pem", key: "k.pem", ca: "", clientCert: "", clientKey: "", crl: "" };
    const nothing = { ca: undefined, clientCert: undefined, clientKey: undefined, crl: undefined, own: undefined };
    const texts = { cert: "CERT", key: "KEY", ...nothing, allowedNames: [], allowedHostnames: [] };
    const plain = { ...texts, files, minVersion: "TLSv1.2", maxVersion: undefined, ciphers: undefined };
    assert.deepEqual(run(secure, {}, PEM).clientTls, { ...plain, clientCertAuth: false });
    assert.deepEqual(run([...secure, "--trusted-ca-file=ca.pem"], {}, PEM).clientTls, {
      ...plain,
      ca: "CA",
      files: { ...files, ca: "ca.pem" },
      clientCertAuth: true,
    });
    const peers = ["--listen-peer-urls=https://127.0.0.1:2", "--peer-cert-file=c.pem", "--peer-key-file=k.pem"];
    const suites = ["--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "--tls-max-version=TLS1.3"];
    assert.deepEqual(
      run([...peers, ...suites, "--peer-client-cert-auth", "--peer-trusted-ca-file=ca.pem"], {}, PEM).peerTls,
      {
        ...texts,
        ca: "CA",
        files: { ...files, ca: "ca.pem" },
        clientCertAuth: true,
        minVersion: "TLSv1.2",
        maxVersion: "TLSv1.3",
        ciphers: "ECDHE-RSA-AES128-GCM-SHA256",
      },
    );
  });

  it("makes certificates where none are given, for its own hosts", () => {
    const urls = ["--listen-client-urls=https://127.0.0.1:1", "--advertise-client-urls=https://a.example:1"];
    const made = run([...urls, "--auto-tls", "--data-dir=d", "--self-signed-cert-validity=2"]);
    assert.deepEqual(made.clientTls?.own, {
      folder: "d/fixtures/client",
      names: ["127.0.0.1", "a.example"],
      validYears: 2,
    });
    assert.equal(made.peerTls, undefined);
    const peers = run(["--peer-auto-tls"]).peerTls;
    assert.deepEqual(peers?.own, { folder: "default.etcd/fixtures/peer", names: ["localhost"], validYears: 1 });
    const ignored = "--peer-trusted-ca-file has no effect: --peer-auto-tls verifies no certificates {}";
    assert.ok(warnings(["--peer-auto-tls", "--peer-trusted-ca-file=ca.pem"]).includes(ignored));
    const given = [...urls, "--auto-tls", "--cert-file=c.pem", "--key-file=k.pem"];
    assert.equal(run(given, {}, PEM).clientTls?.own, undefined);
    assert.ok(warnings(given, {}, PEM).includes("ignoring client auto TLS since certs given {}"));
  });

  it("accepts lists of revoked certificates and of allowed names", () => {
    const pair = ["cert-file=c.pem", "key-file=k.pem", "trusted-ca-file=ca.pem"];
    const files = { ...PEM, "x.crl": "CRL" };
    const client = ["--listen-client-urls=https://127.0.0.1:1", "--advertise-client-urls=https://127.0.0.1:1"];
    const { clientTls, peerTls } = run(
      [
        ...client,
        ...pair.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]),
        "--client-crl-file=x.crl",
        "--client-cert-allowed-hostname=a.example,b.example",
        "--peer-crl-file=x.crl",
        "--peer-cert-allowed-cn=m1, m2",
      ],
      {},
      files,
    );
    assert.deepEqual([clientTls?.crl, clientTls?.allowedNames], ["CRL", []]);
    assert.deepEqual(clientTls?.allowedHostnames, ["a.example", "b.example"]);
    assert.deepEqual([peerTls?.crl, peerTls?.allowedNames, peerTls?.allowedHostnames], ["CRL", ["m1", "m2"], []]);
    const unasked = ["--peer-cert-file=c.pem", "--peer-key-file=k.pem", "--peer-crl-file=x.crl"];
    assert.ok(warnings(unasked, {}, files).some((line) => line.startsWith("--peer-crl-file does not apply")));
    const missing = read([...client, ...pair.map((flag) => `--${flag}`), "--client-crl-file=y.crl"], {}, files);
    const message = "--client-crl-file cannot be read: open y.crl: no such file or directory";
    assert.deepEqual(missing, { kind: "refuse", message, exitCode: 1 });
  });

  it("accepts unix sockets for every URL", () => {
    const config = run([
      "--listen-client-urls=unix://client.sock,unixs:///run/client.sock",
      "--advertise-client-urls=unix://client.sock",
      "--listen-peer-urls=unix://localhost:2380",
      "--initial-advertise-peer-urls=unix://localhost:2380",
      "--initial-cluster=default=unix://localhost:2380",
      "--auto-tls",
    ]);
    const nowhere = { host: "", port: 0 };
    assert.deepEqual(config.listenClientUrls, [
      { text: "unix://client.sock", secure: false, socket: "client.sock", ...nowhere },
      { text: "unixs:///run/client.sock", secure: true, socket: "/run/client.sock", ...nowhere },
    ]);
    assert.deepEqual(textsOf(config.initialAdvertisePeerUrls), ["unix://localhost:2380"]);
  });

  it("rotates a log file by etcd's defaults, or as configured", () => {
    const flags = ["--enable-log-rotation", "--log-outputs=stderr,f"];
    const endless = { maxAgeMs: Number.POSITIVE_INFINITY, maxBackups: Number.POSITIVE_INFINITY };
    const defaults = { maxBytes: 100 * 1024 * 1024, ...endless, isLocalTime: false, compresses: false };
    assert.deepEqual(run(flags).log.rotation, defaults);
    assert.deepEqual(run([...flags, "--log-rotation-config-json=null"]).log.rotation, defaults);
    const json = '{"MaxSize": 1, "maxage": 2, "maxbackups": 3, "localtime": true, "compress": true, "filename": null}';
    assert.deepEqual(run([...flags, `--log-rotation-config-json=${json}`]).log.rotation, {
      maxBytes: 1024 * 1024,
      maxAgeMs: 2 * 86_400_000,
      maxBackups: 3,
      isLocalTime: true,
      compresses: true,
    });
  });

  it("names suites that HTTP/2 cannot use, and refuses a list of nothing else where clients use https", () => {
    const weak = "TLS_RSA_WITH_AES_128_CBC_SHA";
    const good = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";
    const urls = ["--listen-client-urls=https://127.0.0.1:1", "--advertise-client-urls=https://127.0.0.1:1"];
    const read = (suites: string, more: readonly string[] = urls) =>
      readConfig([...more, "--cert-file=c.pem", "--key-file=k.pem", `--cipher-suites=${suites}`], {}, hostWith(PEM));
    const refused = read(weak);
    assert.match(
      refused.kind === "refuse" ? refused.message : "",
      new RegExp(`no suite that HTTP/2 can use: ${weak} `),
    );
    const warned = read(`${weak},${good}`);
    assert.match(JSON.stringify(warned.kind === "run" && warned.warnings), new RegExp(`HTTP/2 cannot use.*${weak}"`));
    assert.equal(read(good).kind, "run");
    assert.equal(read(weak, []).kind, "run");
  });

  for (const argv of [
    ["--unsafe-no-fsync"],
    ["--experimental-memory-mlock"],
    ["--socket-reuse-port"],
    ["--downgrade-check-time", "1s"],
    ["--log-package-levels", "*=NOTICE"],
  ]) {
    it(`accepts ${argv.join(" ")}, and says that it has no effect`, () => {
      const told = warnings(["--name=a", "--data-dir=d", ...argv]);
      assert.equal(told.length, 1);
      assert.match(told[0] ?? "", /^--[a-z0-9-]+ has no effect: \w/);
    });
  }

  it("warns where etcd does", () => {
    const old = "is deprecated in 3.5 and will be decommissioned in 3.6.";
    const told = warnings(["--name=a", "--data-dir=d", "--enable-v2", "--proxy=off", "--proxy-read-timeout=5"]);
    assert.deepEqual(
      told.map((line) => line.replace(" {}", "")),
      [
        `--enable-v2 ${old}`,
        "--enable-v2 has no effect: the v2 API is not served",
        `--proxy ${old}`,
        `--proxy-read-timeout ${old}`,
        "--proxy-read-timeout has no effect: the v2 proxy is not part of Quorate",
      ],
    );
    assert.match(warnings(["--snapshot"])[0] ?? "", /^flag is no longer supported - ignoring .*"snapshot"/);
    assert.match(warnings(["--max-request-bytes", "10485761"]).join(), /exceeded recommended request limit/);
    assert.doesNotMatch(warnings(["--max-request-bytes", "10485760"]).join(), /exceeded/);
    assert.match(warnings(["--quota-backend-bytes", "9000000000"]).join(), /quota exceeds the maximum value/);
    assert.match(warnings(["--cert-file", "x"]).join(), /ignoring key and cert files .*http:\/\/localhost:2379/);
    const verifying = ["cert-file=c.pem", "key-file=k.pem", "trusted-ca-file=ca.pem", "client-cert-auth"];
    const mixed = [
      ...verifying.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]),
      ...["--listen-client-http-urls=https://127.0.0.1:1", "--listen-peer-urls=https://127.0.0.1:2,http://127.0.0.1:3"],
    ];
    assert.match(
      warnings(mixed, {}, PEM).join(),
      /scheme is http or unix while --client-cert-auth is enabled; ignoring client cert auth for this URL .*"client-url"/,
    );
    assert.match(
      warnings(mixed, {}, PEM).join(),
      /scheme is HTTP while --peer-client-cert-auth is enabled; ignoring client cert auth for this URL .*"peer-url"/,
    );
    assert.deepEqual(warnings(["--name", "a", "--data-dir", "d"]), []);
  });
});

describe("server/config/read-config, sources", () => {
  it("reads flags from the environment, and ignores empty variables", () => {
    const config = run([], { ETCD_NAME: "e", ETCD_PRE_VOTE: "false", ETCD_DATA_DIR: "", PATH: "/bin" });
    assert.deepEqual([config.name, config.preVote, config.dataDir], ["e", false, "e.etcd"]);
    assert.equal(run([], { ETCD_EXPERIMENTAL_MAX_LEARNERS: "3" }).maxLearners, 3);
  });

  it("warns about unknown variables by name only, and about ETCD_VERSION", () => {
    const told = warnings(["--name=a", "--data-dir=d"], { ETCD_ROOT_PASSWORD: "secret", ETCD_VERSION: "v3" });
    assert.match(told.join("\n"), /^cannot set special environment variable .*ETCD_VERSION/);
    assert.match(told.join("\n"), /unrecognized environment variable .*ETCD_ROOT_PASSWORD/);
    assert.doesNotMatch(told.join("\n"), /secret/);
    assert.deepEqual(warnings(["--name=a", "--data-dir=d"], { ETCD_UNSUPPORTED_ARCH: "arm" }), []);
  });

  for (const [argv, env, message] of [
    [["--name", "a"], { ETCD_NAME: "b" }, /^conflicting environment variable is shadowed .*: ETCD_NAME$/],
    [[], { ETCD_SNAPSHOT_COUNT: "x" }, /^invalid value "x" for ETCD_SNAPSHOT_COUNT: parse error$/],
    [[], { ETCD_INITIAL_CLUSTER_STATE: "x" }, /^invalid value "x" for ETCD_INITIAL_CLUSTER_STATE: invalid value$/],
    [[], { ETCD_LISTEN_CLIENT_URLS: "x" }, /^invalid value "x" for ETCD_LISTEN_CLIENT_URLS: URL scheme must be http/],
    [[], { ETCD_FEATURE_GATES: "X=true" }, /unrecognized feature gate: X$/],
    [[], { ETCD_LISTEN_CLIENT_URLS: "http://127.0.0.1:1" }, /^--advertise-client-urls is required/],
  ] as const) {
    it(`refuses ${argv.join(" ")} with ${JSON.stringify(env)}`, () => {
      const reading = readConfig(argv, env, hostWith());
      assert.equal(reading.kind, "refuse");
      if (reading.kind !== "refuse") return;
      assert.match(reading.message, message);
      assert.equal(reading.exitCode, 1);
    });
  }

  const FILE = `
name: file
heartbeat-interval: 50
election-timeout: 500
pre-vote: false
quota-backend-bytes: -1
grpc-keepalive-min-time: 1000000000
listen-client-urls: http://127.0.0.1:1,http://127.0.0.1:2
listen-peer-urls: https://127.0.0.1:3
log-outputs: [stdout]
auto-compaction-retention: "5m"
feature-gates: LeaseCheckpoint=true
experimental-max-learners: 2
peer-transport-security:
  cert-file: c.pem
  key-file: k.pem
  trusted-ca-file: ca.pem
  client-cert-auth: true
socket-options:
  reuse-address: true
`;

  it("ignores flags and the environment if a file is given", () => {
    const config = run(
      ["--config-file", "f.yml", "--name", "flag"],
      { ETCD_DATA_DIR: "env" },
      { "f.yml": FILE, ...PEM },
    );
    assert.equal(config.name, "file");
    assert.equal(config.dataDir, "file.etcd");
    assert.deepEqual([config.heartbeatIntervalMs, config.electionTimeoutMs], [50, 500]);
    assert.equal(config.preVote, false);
    assert.equal(config.quotaBackendBytes, Number.POSITIVE_INFINITY);
    assert.equal(config.grpcKeepaliveMinTimeMs, 1_000);
    assert.deepEqual(textsOf(config.listenClientUrls), ["http://127.0.0.1:1", "http://127.0.0.1:2"]);
    assert.deepEqual(config.log.outputs, ["stdout"]);
    assert.deepEqual(config.autoCompaction, { mode: "periodic", retentionMs: 300_000 });
    assert.equal(config.featureGates.LeaseCheckpoint, true);
    assert.equal(config.maxLearners, 2);
    assert.equal(config.peerTls?.clientCertAuth, true);
    assert.deepEqual([...config.initialCluster.keys()], ["file"]);
  });

  it("accepts JSON, an empty file, and the file's name from the environment", () => {
    assert.equal(run([], { ETCD_CONFIG_FILE: "f" }, { f: '{"name": "j"}' }).name, "j");
    assert.equal(run(["--config-file=f"], {}, { f: "# nothing\n" }).name, "default");
  });

  it("warns about unknown keys", () => {
    const text = "name: a\ndata-dir: d\nnmae: b\nsocket-options: {x: 1}\nraft-read-timeout: 5\n";
    const told = warnings(["--config-file=f"], {}, { f: text }).join("\n");
    for (const key of ["nmae", "socket-options.x", "raft-read-timeout"]) {
      assert.match(told, new RegExp(`^the unknown key ${key} in the configuration file has no effect`, "m"));
    }
  });

  for (const [text, message] of [
    [undefined, /^the configuration file cannot be read: open f: no such file or directory$/],
    ["foo: [", /^f:1:7: invalid YAML or JSON: /],
    ["just text", /^f:1:1: the file must be a map of keys$/],
    ["[1]", /^f:1:1: the file must be a map of keys$/],
    ["# a member\nname: 3", /^f:2:7: name must be a string, so quote it: "3"$/],
    ["heartbeat-interval: x", /^f:1:21: heartbeat-interval must be an integer, not "x"$/],
    ["heartbeat-interval: 1.5", /must be an integer, not 1.5$/],
    ["heartbeat-interval: -1", /^f:1:21: heartbeat-interval is invalid: parse error$/],
    ["grpc-keepalive-min-time: 5s", /must be an integer number of nanoseconds, not "5s"$/],
    ["pre-vote: 'yes'", /must be true or false, not "yes"$/],
    ["log-outputs: [a,\n  1]", /^f:2:3: log-outputs must be a string, so quote it: "1"$/],
    ["name: [a]", /^f:1:7: name must be a string, not a list$/],
    ["client-transport-security: yes", /^f:1:28: client-transport-security must be a section$/],
    [
      "listen-client-urls: foo",
      /^f:1:21: listen-client-urls is invalid: URL scheme must be http, https, unix, or unixs: foo$/,
    ],
    ["initial-cluster-state: foo", /unexpected clusterState "foo"$/],
    ["feature-gates: A=true", /unrecognized feature gate: A$/],
    ["heartbeat-interval: 0", /^--heartbeat-interval must be >0 \(set to 0ms\)$/],
    ["discovery-config: {token: t, client: {endpoints: [a]}}", /^--discovery-endpoints: URL address does not have/],
    ["discovery: http://a/b", /^--discovery is not supported: the v2 discovery service /],
  ] as const) {
    it(`refuses the file ${JSON.stringify(text)}`, () => {
      const reading = readConfig(["--config-file", "f"], {}, hostWith(text === undefined ? {} : { f: text }));
      assert.equal(reading.kind, "refuse", JSON.stringify(reading));
      if (reading.kind !== "refuse") return;
      assert.match(reading.message, message);
      assert.equal(reading.exitCode, 1);
    });
  }
});

describe("server/config/read-config, what is printed and refused", () => {
  it("prints four lines for --version, whatever else is wrong", () => {
    assert.deepEqual(read(["--version", "--heartbeat-interval=0"]), {
      kind: "print",
      text: "etcd Version: 3.5.30\nGit SHA: none (Quorate 9.9.9)\nGo Version: none (Node.js v20.19.0)\nGo OS/Arch: linux/amd64\n",
    });
    assert.match(
      (read(["--version", "--advertise-version=3.6.1"]) as { text: string }).text,
      /^etcd Version: 3\.6\.1\n/,
    );
    assert.equal(read(["--version=false"]).kind, "run");
  });

  for (const argv of [["--help"], ["-h"], ["-help"], ["--name", "x", "--help"]]) {
    it(`prints every flag for ${argv.join(" ")}`, () => {
      const reading = read(argv);
      assert.equal(reading.kind, "print");
      if (reading.kind !== "print") return;
      assert.match(reading.text, /^Usage:/);
      for (const line of ["--name 'default'", "--listen-peer-urls 'http://localhost:2380'", "--advertise-version"]) {
        assert.ok(reading.text.includes(`\n  ${line}`), line);
      }
    });
  }

  for (const [argv, message] of [
    [["--nope"], "flag provided but not defined: -nope"],
    [["--datadir=a"], "flag provided but not defined: -datadir\nDid you mean --data-dir?"],
    [
      ["--endpoint", "a:1", "get", "k"],
      "flag provided but not defined: -endpoint\nDid you mean --endpoints? It is a flag of the client commands, such as get and put.",
    ],
    [["--name"], "flag needs an argument: -name"],
    [["---x"], "bad flag syntax: ---x"],
    [["-=x"], "bad flag syntax: -=x"],
    [["--version=x"], 'invalid boolean value "x" for -version: parse error'],
    [["--pre-vote=x"], 'invalid boolean value "x" for -pre-vote: parse error'],
    [["--snapshot-count", "x"], 'invalid value "x" for flag -snapshot-count: parse error'],
    [["--snapshot-count", "-1"], 'invalid value "-1" for flag -snapshot-count: parse error'],
    [
      ["--snapshot-count", "9".repeat(20)],
      `invalid value "${"9".repeat(20)}" for flag -snapshot-count: value out of range`,
    ],
    [
      ["--max-concurrent-streams", "4294967296"],
      'invalid value "4294967296" for flag -max-concurrent-streams: value out of range',
    ],
    [["--grpc-keepalive-min-time", "5"], 'invalid value "5" for flag -grpc-keepalive-min-time: parse error'],
    [["--initial-cluster-state", "x"], 'invalid value "x" for flag -initial-cluster-state: invalid value'],
    [
      ["--listen-client-urls", "foo"],
      'invalid value "foo" for flag -listen-client-urls: URL scheme must be http, https, unix, or unixs: foo',
    ],
    [
      ["--listen-client-urls", "http://127.0.0.1"],
      'invalid value "http://127.0.0.1" for flag -listen-client-urls: URL address does not have the form "host:port": http://127.0.0.1',
    ],
    [
      ["--listen-client-urls", "http://127.0.0.1:1/x"],
      'invalid value "http://127.0.0.1:1/x" for flag -listen-client-urls: URL must not contain a path: http://127.0.0.1:1/x',
    ],
    [
      ["--listen-client-urls", "http://127.0.0.1:abc"],
      'invalid value "http://127.0.0.1:abc" for flag -listen-client-urls: parse "http://127.0.0.1:abc": invalid port ":abc" after host',
    ],
    [
      ["--allowed-hosts", "http://db"],
      'invalid value "http://db" for flag -allowed-hosts: http://db is not a host name: leave out the scheme and the port, and write .DOMAIN for *.DOMAIN',
    ],
    [["--cors", "foo"], 'invalid value "foo" for flag -cors: URL scheme must be http, https, unix, or unixs: foo'],
    [["--feature-gates", "A=true"], 'invalid value "A=true" for flag -feature-gates: unrecognized feature gate: A'],
    [
      ["--feature-gates", "LeaseCheckpoint"],
      'invalid value "LeaseCheckpoint" for flag -feature-gates: missing bool value for LeaseCheckpoint',
    ],
    [["--log-level", "foo"], 'unrecognized level: "foo"'],
  ] as const) {
    it(`exits 2 for ${argv.join(" ")}`, () => {
      assert.deepEqual(read(argv), { kind: "refuse", message, exitCode: 2 });
    });
  }

  const https = "https://127.0.0.1:1";
  for (const [argv, message] of [
    [["x"], '"x" is not a valid flag'],
    [["--name", "a", "x"], '"x" is not a valid flag'],
    [["--", "--name"], '"--name" is not a valid flag'],
    [["gateway", "start"], '"gateway" is not part of this release'],
    [["--listen-client-urls", "http://foo:1"], "expected IP in URL for binding (http://foo:1)"],
    [["--listen-peer-urls", "http://:1"], "expected IP in URL for binding (http://:1)"],
    [["--listen-peer-urls", "http://1.2.3.256:1"], "expected IP in URL for binding (http://1.2.3.256:1)"],
    [["--listen-metrics-urls", "http://foo:1"], "expected IP in URL for binding (http://foo:1)"],
    [
      ["--listen-client-urls", "http://127.0.0.1:1"],
      "--advertise-client-urls is required when --listen-client-urls is set explicitly",
    ],
    [
      ["--initial-advertise-peer-urls", "http://:2"],
      '--initial-advertise-peer-urls "http://:2" must be "host:port" (unexpected empty host (http://:2))',
    ],
    [
      ["--advertise-client-urls", "http://:2"],
      '--advertise-client-urls "http://:2" must be in the format "host:port" (unexpected empty host (http://:2))',
    ],
    [
      ["--discovery-srv", "a", "--initial-cluster", "a=http://b:1"],
      'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"',
    ],
    [
      ["--discovery-srv", "a", "--discovery-token", "b"],
      'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"',
    ],
    [["--discovery-token", "b"], "both --discovery-token and --discovery-endpoints must be set"],
    [["--discovery-endpoints", "b"], "both --discovery-token and --discovery-endpoints must be set"],
    [
      ["--discovery-token", "t", "--discovery-endpoints", "b,"],
      "--discovery-endpoints must not contain empty endpoints",
    ],
    [
      ["--discovery-token", "../t", "--discovery-endpoints", "b:1"],
      '--discovery-token "../t" must not have empty parts, . or .. between slashes',
    ],
    [
      ["--discovery-token", "t", "--discovery-endpoints", "b:1", "--discovery-key", "k"],
      "--discovery-cert and --discovery-key must both be present[key: k, cert: ]",
    ],
    [
      ["--discovery-token", "t", "--discovery-endpoints", "unix://a.sock"],
      "--discovery-endpoints: not an address with a port: unix://a.sock",
    ],
    [["--heartbeat-interval", "0"], "--heartbeat-interval must be >0 (set to 0ms)"],
    [["--election-timeout", "0"], "--election-timeout must be >0 (set to 0ms)"],
    [
      ["--election-timeout", "499"],
      "--election-timeout[499ms] should be at least as 5 times as --heartbeat-interval[100ms]",
    ],
    [["--election-timeout", "50001"], "--election-timeout[50001ms] is too long, and should be set less than 50000ms"],
    [["--compact-hash-check-time", "0s"], "--compact-hash-check-time must be >0 (set to 0s)"],
    [["--auto-compaction-mode", ""], "undefined auto-compaction-mode"],
    [["--auto-compaction-mode", "foo"], 'unknown auto-compaction-mode "foo"'],
    [["--auto-compaction-retention", "foo"], 'error parsing CompactionRetention: time: invalid duration "foo"'],
    [["--auto-compaction-retention=-1"], 'error parsing CompactionRetention: time: invalid duration "-1"'],
    [
      ["--feature-gates", "LeaseCheckpointPersist=true"],
      "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
    ],
    [["--tls-min-version", "x"], 'unexpected TLS version "x" (must be one of: TLS1.2, TLS1.3)'],
    [["--tls-max-version", "TLS1.1"], 'unexpected TLS version "TLS1.1" (must be one of: TLS1.2, TLS1.3)'],
    [
      ["--tls-min-version", "TLS1.3", "--tls-max-version", "TLS1.2"],
      "min version (TLS1.3) is greater than max version (TLS1.2)",
    ],
    [
      ["--tls-min-version", "TLS1.3", "--cipher-suites", "TLS_RSA_WITH_AES_128_CBC_SHA"],
      "cipher suites cannot be configured when only TLS1.3 is enabled",
    ],
    [["--cipher-suites", "foo"], 'unexpected TLS cipher suite "foo"'],
    [
      ["--peer-cert-allowed-cn", "a", "--peer-cert-allowed-hostname", "b"],
      'AllowedCNs and AllowedHostnames are mutually exclusive (cns=["a"], hostnames=["b"])',
    ],
    [
      ["--listen-client-urls", https, "--advertise-client-urls", https],
      `TLS key/cert (--cert-file, --key-file) must be provided for client url ${https} with HTTPS scheme`,
    ],
    [
      ["--listen-client-urls", https, "--advertise-client-urls", https, "--cert-file", "a"],
      `TLS key/cert (--cert-file, --key-file) must be provided for client url ${https} with HTTPS scheme`,
    ],
    [
      ["--listen-metrics-urls", https],
      "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url",
    ],
    [
      ["--listen-peer-urls", https, "--peer-cert-file", "a"],
      "KeyFile and CertFile must both be present[key: , cert: a]",
    ],
    [
      ["--listen-peer-urls", https, "--peer-cert-file", "a", "--peer-key-file", "b"],
      "--peer-cert-file cannot be read: open a: no such file or directory",
    ],
    [["--logger", "foo"], 'unknown logger option "foo"'],
    [["--log-outputs", "default,stderr"], 'multi logoutput for "default" is not supported yet'],
    [["--log-outputs", ""], "--log-outputs names no output"],
    [["--log-format", "xml"], "unknown log format: xml, supported values json, console"],
    [["--enable-log-rotation"], "--log-outputs requires a single file path when --log-rotate-config-json is defined"],
    [
      ["--enable-log-rotation", "--log-outputs", "f,g"],
      "--log-outputs requires a single file path when --log-rotate-config-json is defined",
    ],
    [
      ["--enable-log-rotation", "--log-outputs", "f", "--log-rotation-config-json", "{"],
      "improperly formatted log rotation config: it is not JSON",
    ],
    [
      ["--enable-log-rotation", "--log-outputs", "f", "--log-rotation-config-json", '{"maxsize": "1"}'],
      "invalid log rotation config: maxsize must be a non-negative integer",
    ],
    [
      ["--enable-log-rotation", "--log-outputs", "f", "--log-rotation-config-json", '{"Compress": 1}'],
      "invalid log rotation config: compress must be true or false",
    ],
    [
      ["--enable-distributed-tracing", "--distributed-tracing-sampling-rate", "1000001"],
      "distributed tracing sampling rate must be between 0 and 1000000 (set to 1000001)",
    ],
    [
      ["--enable-v2", "--v2-deprecation=write-only"],
      "--enable-v2 and --v2-deprecation=write-only are mutually exclusive",
    ],
    [["--initial-cluster", "a"], 'error setting up initial cluster: "a" is not of the form name=url'],
    [["--initial-cluster", "a="], 'error setting up initial cluster: "a=" is not of the form name=url'],
    [["--advertise-version", "3.5"], '--advertise-version must be a version N.N.N, not "3.5"'],
    [["--advertise-version", "v3.5.1"], '--advertise-version must be a version N.N.N, not "v3.5.1"'],
    [["--advertise-version", "3.05.1"], '--advertise-version must be a version N.N.N, not "3.05.1"'],
    [["--max-request-bytes", "0"], "--max-request-bytes must be >0 (set to 0)"],
    [["--max-learners", "-1"], "--max-learners must not be negative"],
    [["--compact-hash-check-time", "-1s"], "--compact-hash-check-time must be >0 (set to -1s)"],
    [["--cipher-suites", "TLS_RSA_WITH_RC4_128_SHA"], 'unexpected TLS cipher suite "TLS_RSA_WITH_RC4_128_SHA"'],
  ] as const) {
    it(`exits 1 for ${argv.join(" ")}`, () => {
      assert.deepEqual(read(argv), { kind: "refuse", message, exitCode: 1 });
    });
  }

  for (const argv of [
    ["--discovery", "http://a/b"],
    ["--discovery-fallback", "proxy"],
    ["--proxy", "on"],
  ]) {
    it(`refuses ${argv.join(" ")}, which is not supported, with the reason`, () => {
      const reading = read([...LISTEN, ...argv]);
      assert.equal(reading.kind, "refuse", JSON.stringify(reading));
      if (reading.kind !== "refuse") return;
      assert.match(reading.message, /^--[a-z0-9-]+ .*is not supported: \w/);
      assert.equal(reading.exitCode, 1);
    });
  }
});

describe("server/config/read-config, flags that etcd 3.7 deprecates", () => {
  it("warns of them in a flag, a variable and a file, even at their defaults", () => {
    const warning = /--max-snapshots is deprecated in 3\.6/;
    assert.match(warnings(["--max-snapshots=5"]).join(), warning);
    assert.match(warnings([], { ETCD_MAX_SNAPSHOTS: "5" }).join(), warning);
    assert.match(warnings(["--config-file=f"], {}, { f: "max-snapshots: 5" }).join(), warning);
    assert.match(warnings(["--v2-deprecation=write-only"]).join(), /--v2-deprecation is deprecated/);
    assert.doesNotMatch(warnings([]).join(), /deprecated/);
  });
});

describe("server/config/read-config, tracing", () => {
  const ON = ["--enable-distributed-tracing"];
  const at = (address: string): string[] => [...ON, `--distributed-tracing-address=${address}`];

  it("accepts gRPC's forms of an address", () => {
    const forms = {
      "a 1": ["a:1", "dns:///a:1", "dns:a:1", "dns://192.0.2.1:53/a:1", "passthrough:///a:1"],
      "a 443": ["a", "dns:///a"],
      "::1 443": ["::1", "[::1]", "dns:///[::1]:443"],
      "localhost 1": [":1"],
      "dns 1": ["dns:1"],
      "/run/a": ["unix:/run/a", "unix:///run/a"],
      "\0a": ["unix-abstract:a"],
    };
    for (const [expected, addresses] of Object.entries(forms))
      for (const address of addresses) {
        const { host, port, path } = run(at(address)).tracing.collector;
        assert.equal(path ?? `${host} ${port}`, expected, address);
      }
  });

  it("starts without tracing if the address or a certificate is unusable", () => {
    const addresses = ["http://a:1", "", "a:b", "unix://a/b"].map((address) => [at(address), {}]);
    for (const [argv, env] of [...addresses, [ON, { OTEL_EXPORTER_OTLP_CERTIFICATE: "missing" }]]) {
      assert.equal(run(argv, env).tracing, undefined);
      assert.match(warnings(argv, env).join(), /distributed tracing is off/);
    }
  });

  it("skips invalid headers and numbers without logging them", () => {
    const env = {
      OTEL_EXPORTER_OTLP_HEADERS: "general=1",
      OTEL_EXPORTER_OTLP_TRACES_HEADERS: "s3cret, A = b%20c= ,d=s3cret%,grpc-s3cret=1",
      OTEL_BSP_SCHEDULE_DELAY: "1s",
      OTEL_BSP_MAX_QUEUE_SIZE: "7",
      OTEL_EXPORTER_OTLP_TIMEOUT: "250",
    };
    const { headers, everyMs, batchSize, timeoutMs } = run(ON, env).tracing;
    assert.deepEqual([[...headers.entries()], everyMs, batchSize, timeoutMs], [[["a", "b c="]], 5_000, 7, 250]);
    assert.equal(warnings(ON, env).filter((line) => line.includes("OTEL_")).length, 4);
    assert.doesNotMatch(warnings(ON, env).join(), /s3cret/);
  });
});

describe("server/config/read-config, an image's defaults", () => {
  const IMAGE = {
    QUORATE_DEFAULT_LISTEN_CLIENT_URLS: "http://0.0.0.0:2379",
    QUORATE_DEFAULT_ADVERTISE_CLIENT_URLS: "http://127.0.0.1:2379",
    QUORATE_DEFAULT_ADVERTISE_VERSION: "3.6.14",
  };
  const urlsOf = (config: Config): string =>
    textsOf([...config.listenClientUrls, ...config.advertiseClientUrls]).join();
  /** Returns the arguments of `read` that give a setting as a flag, as a variable and in a file. */
  const waysOf = (name: string, value: string) => [
    [[`--${name}=${value}`], IMAGE],
    [[], { ...IMAGE, [`ETCD_${name.toUpperCase().replaceAll("-", "_")}`]: value }],
    [["--config-file=f"], IMAGE, { f: `${name}: ${value}` }],
  ];

  it("keeps them beside other settings, and lets a flag, a variable or a file override each", () => {
    for (const way of waysOf("name", "a"))
      assert.equal(urlsOf(run(...way)), "http://0.0.0.0:2379,http://127.0.0.1:2379");
    for (const way of waysOf("advertise-client-urls", "http://a:1"))
      assert.equal(urlsOf(run(...way)), "http://0.0.0.0:2379,http://a:1");
    assert.equal(urlsOf(run(LISTEN, IMAGE)), "http://127.0.0.1:1,http://127.0.0.1:1");
  });

  it("opens no port without TLS for a user who has configured TLS", () => {
    for (const argv of [["--auto-tls"], ["--cert-file=c.pem", "--key-file=k.pem"]])
      assert.equal(urlsOf(run(argv, IMAGE, PEM)), "http://localhost:2379,http://localhost:2379");
  });

  it("prints the version that the member would report", () => {
    const versions = [[[], IMAGE], ...waysOf("advertise-version", "3.7.1")].map(([argv, ...rest]) => {
      const { advertiseVersion } = run(argv, ...rest);
      assert.equal(read(["--version", ...argv], ...rest).text.split("\n")[0], `etcd Version: ${advertiseVersion}`);
      return advertiseVersion;
    });
    assert.deepEqual(versions, ["3.6.14", "3.7.1", "3.7.1", "3.7.1"]);
    assert.match(read(["--version", "--config-file=missing"], IMAGE).text, /3\.6\.14/);
  });
});
