/** Flags that start etcd 3.7 must start a member. If etcd's binary is available, it is started with them too. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { describe, it } from "node:test";
import { ETCD_RELEASES, LabCluster, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import type { Config } from "./config.ts";
import { flagNamed } from "./flags.ts";
import { createConfigHost } from "./node-config-host.ts";
import { readConfig } from "./read-config.ts";

/** A flag or a line of the file; a part of the configuration, and its value; the warning. */
type Case = readonly [given: string, part: (config: Config) => unknown, value: unknown, warning?: RegExp];

const SUITES = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_3DES_EDE_CBC_SHA";

const FLAG_CASES: readonly Case[] = [
  ["--v2-deprecation=write-only-skip-check", ({ name }) => name, "default", /v2-deprecation has no effect/],
  ["--feature-gates=AllAlpha=true", (c) => c.featureGates.LeaseCheckpointPersist, true, /SetMemberLocalAddr has no/],
  ["--log-format=", (c) => c.log.format, "json"],
  ["--metrics=all", (c) => c.metrics, "basic", /--metrics is "all"/],
  ["--backend-bbolt-freelist-type=hashmap", ({ name }) => name, "default", /freelist-type has no effect/],
  ["--grpc-keepalive-interval=-1s", (c) => c.grpcKeepaliveIntervalMs, 0, /is negative/],
  ["--backend-batch-limit=-1", (c) => c.backendBatchLimit, 10_000, /is negative/],
  ["--max-txn-ops=0", (c) => c.maxTxnOps, 0],
  ["--max-concurrent-streams=0", (c) => c.maxConcurrentStreams, 0xffff_ffff],
  ["--snapshot-catchup-entries=0", (c) => c.snapshotCatchupEntries, 5_000],
  ["--warning-unary-request-duration=0", (c) => c.warningUnaryRequestDurationMs, 300],
  ["--distributed-tracing-sampling-rate=-1", (c) => c.tracing, undefined],
  ["--auto-compaction-mode=revision --auto-compaction-retention=5m", (c) => c.autoCompaction.mode, "off", /is off/],
  [`--peer-auto-tls --cipher-suites=${SUITES}`, (c) => c.peerTls?.ciphers, "ECDHE-RSA-AES128-GCM-SHA256", /3DES/],
];

/** These need a journal, or ports of their own. */
const UNSTARTED_CASES: readonly Case[] = [
  ["--log-outputs=systemd/journal", (c) => c.log.outputs, ["stderr"], /using stderr/],
  ["--listen-client-http-urls=http://127.0.0.1:1", (c) => c.listenClientHttpUrls.length, 1],
];

const FILE_CASES: readonly Case[] = [
  ["log-format: ''", (c) => c.log.format, "json"],
  ["experimental-snapshot-catch-up-entries: 7", (c) => c.snapshotCatchupEntries, 7],
  ["metrics: ''", (c) => c.metrics, "basic"],
  ["initial-cluster-state: ''", (c) => c.initialClusterState, "new"],
  ["v2-deprecation: ''", ({ name }) => name, "default"],
  ["self-signed-cert-validity: 0\npeer-transport-security: {auto-tls: true}", (c) => c.peerTls?.own?.validYears, 1],
];

function check([, part, value, warning]: Case, argv: readonly string[], file = ""): void {
  const host = { ...createConfigHost("0.0.0"), readBytes: () => new TextEncoder().encode(file) };
  const reading = readConfig(argv, {}, host);
  assert.ok(reading.kind === "run", JSON.stringify(reading));
  assert.deepEqual(part(reading.config), value);
  if (warning !== undefined) assert.match(reading.warnings.map(({ line }) => line).join("\n"), warning);
}

describe("server/config, what starts etcd 3.7", () => {
  for (const one of [...FLAG_CASES, ...UNSTARTED_CASES]) it(`accepts ${one[0]}`, () => check(one, one[0].split(" ")));
  for (const one of FILE_CASES) it(`accepts the file ${one[0]}`, () => check(one, ["--config-file=f"], one[0]));

  const flags = FLAG_CASES.flatMap(([given]) => given.split(" "));
  const { program, skip } = ETCD_RELEASES.at(-1)!;
  for (const [who, options, skipped] of [
    ["a member", { mode: "inside" }, false],
    ["etcd", { mode: "spawned", program }, skip],
  ] as const) {
    it(`${who} serves with all of these flags`, { skip: skipped }, async (t) => {
      const cluster = await LabCluster.startFor(t, { ...options, size: 1, flags });
      const { header } = await cluster.members[0]!.client.ok(KVService.put, put("a", "1"));
      assert.equal(header?.revision, 2);
    });
  }

  for (const { minor, program, skip } of ETCD_RELEASES) {
    it(`knows every flag in the help of etcd ${minor}`, { skip }, () => {
      const { stdout } = spawnSync(program[0]!, ["--help"], { encoding: "utf8" });
      const names = Array.from(stdout.matchAll(/^ {2}--([\w-]+)/gm), ([, name]) => name!);
      assert.ok(names.length > 80);
      assert.deepEqual(
        names.filter((name) => flagNamed(name) === undefined),
        [],
      );
    });
  }
});
