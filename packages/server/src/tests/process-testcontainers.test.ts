/**
 * A member starts with the command lines of Testcontainers' etcd modules, and accepts a put as soon as the module stops
 * waiting. Those command lines have fixed ports, so the file runs itself again in a network namespace.
 */
import assert from "node:assert/strict";
import { chmodSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { LabClient, LabMember, newPlace, put, SERVER_MAIN } from "@quorate/harness";
import { KVService, MaintenanceService } from "@quorate/proto";
import { request, runCommand, skipWithoutLinux, spawnLogged, tempFolder, waitUntil } from "@quorate/testkit";

const INSIDE = "--inside-namespace";
const NAMESPACE = ["--map-root-user", "--net", "sh", "-ec", 'ip link set lo up; exec "$@"', "sh"];
/** This is how long Testcontainers waits by default. */
const WITHIN_MS = 60_000;
const CLIENT_PORT = 2379;
const [CLIENTS, PEERS] = [`http://0.0.0.0:${CLIENT_PORT}`, "http://0.0.0.0:2380"];

type Module = {
  readonly name: string;
  /** `volume` stands for /data.etcd, a mounted folder in which everyone may write. */
  readonly flags: (volume: string) => string[];
  readonly env?: NodeJS.ProcessEnv;
  readonly isReady: (log: string) => boolean | Promise<boolean>;
};

const MODULES: readonly Module[] = [
  {
    name: "@testcontainers/etcd 12.1.0",
    flags: () => [
      ...["--name", "etcd-test", "--initial-advertise-peer-urls", PEERS, "--advertise-client-urls", CLIENTS],
      ...["--listen-peer-urls", PEERS, "--listen-client-urls", CLIENTS],
    ],
    isReady: (log) => log.includes('"status":"SERVING"'),
  },
  {
    name: "testcontainers-go 0.43.0",
    flags: () => ["--name=default", `--listen-client-urls=${CLIENTS}`, `--advertise-client-urls=${CLIENTS}`],
    // This module waits for nothing. etcd's Go client connects again until the port is open, and then sends its call.
    isReady: async () => (await statusOf("/version")) !== undefined,
  },
  {
    name: "jetcd-launcher 0.8.6",
    flags: (volume) => [
      ...["--name", "etcd0", "--advertise-client-urls", CLIENTS, "--listen-client-urls", CLIENTS],
      ...["--data-dir", volume],
    ],
    env: { ETCD_LOG_LEVEL: "info", ETCD_LOGGER: "zap" },
    isReady: async () => (await statusOf("/health")) === 200,
  },
];

if (process.argv.includes(INSIDE)) describe("in a network namespace", testModules);
else {
  describe("server/process-testcontainers", () => {
    const skip = skipWithoutLinux("unshare and ip", ["unshare", ...NAMESPACE, "true"]);
    it("serves when each module stops waiting", { skip }, async () => {
      const { NODE_TEST_CONTEXT: _, ...env } = process.env;
      const args = [...NAMESPACE, process.execPath, import.meta.filename, INSIDE];
      const { exitCode, stdout, stderr } = await runCommand("unshare", args, { env, timeoutMs: 0 });
      assert.equal(exitCode, 0, stdout + stderr);
    });

    it("logs the status of the gRPC health service with etcd's fields, also around a defragmentation", async (t) => {
      const member = new LabMember(await newPlace(tempFolder(), "one"), "inside");
      await member.serveFor(t, ["--feature-gates=StopGRPCServiceOnDefrag=true"]);
      await member.logged("ready to serve client requests");
      await member.client.ok(MaintenanceService.defragment, {});
      await member.stop();
      const entries = member.log
        .split("\n")
        .filter((line) => line.includes('"msg":"grpc service status changed"'))
        .map((line) => JSON.parse(line))
        .map(({ level, service, status, reason }) => [level, service, status, reason]);
      const serving = ["info", "", "SERVING", undefined];
      assert.deepEqual(entries, [serving, ["warn", "", "NOT_SERVING", "defrag is active"], serving]);
    });
  });
}

function testModules(): void {
  for (const { name, flags, env, isReady } of MODULES) {
    it(name, async (t) => {
      const [cwd, volume] = [tempFolder(), tempFolder()];
      chmodSync(volume, 0o777);
      // As in the image, the program is a link with etcd's name, and a variable sets its version.
      symlinkSync(SERVER_MAIN, join(cwd, "etcd"));
      const options = { cwd, env: { ...process.env, QUORATE_DEFAULT_ADVERTISE_VERSION: "3.6.14", ...env } };
      const { child, output, stop } = spawnLogged([process.execPath, "etcd", ...flags(volume)], `${cwd}/log`, options);
      t.after(() => stop("SIGKILL"));
      await waitUntil(`${name} stops waiting`, WITHIN_MS, async () => {
        assert.equal(child.exitCode, null, output());
        return (await isReady(output())) || undefined;
      });
      await LabClient.with(CLIENT_PORT, (client) => client.ok(KVService.put, put("a", "1")));
    });
  }
}

/** Returns undefined while the port is closed. */
async function statusOf(path: string): Promise<number | undefined> {
  return (await request(CLIENT_PORT, "GET", path).catch(() => undefined))?.status;
}
