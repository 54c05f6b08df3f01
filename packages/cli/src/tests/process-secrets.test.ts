/** No password of a flag, a variable, a file or a URL appears in what the programs log, serve or print. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { LabCluster, SERVER_MAIN, urlOf } from "@quorate/harness";
import { tempFolder } from "@quorate/testkit";
import { flagsIn } from "../migrate/http-info.ts";

const SECRET = "31415926";

describe("cli/process-secrets", () => {
  const root = tempFolder();
  const run = (...words) => {
    const { stdout, stderr } = spawnSync(process.execPath, [SERVER_MAIN, ...words], { cwd: root, encoding: "utf8" });
    return stdout + stderr;
  };
  const assertClean = (text, expected) => {
    assert.match(text, expected);
    assert.ok(!text.includes(SECRET), text);
  };

  for (const [where, options] of [
    ["flags", { flags: ["--discovery-password", `a ${SECRET}`, `-discovery-user=bob:${SECRET}`] }],
    [
      "variables",
      {
        program: ["env", `ETCD_DISCOVERY_PASSWORD=${SECRET}`, `ETCD_DISCOVERY_USER=bob:${SECRET}`].concat(
          process.execPath,
          SERVER_MAIN,
        ),
      },
    ],
  ]) {
    it(`shows no password of ${where} in the log, on the debug endpoints or in migrate check`, async (t) => {
      const flags = ["--enable-pprof", "--log-level=debug", ...(options.flags ?? [])];
      const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, ...options, flags });
      const [member] = cluster.members;
      const url = urlOf(member.place.clientPort);
      await member.logged("starting an etcd server");
      assertClean(member.log, /bob:xxxxx/);
      for (const path of ["vars", "pprof/cmdline"])
        assertClean(await (await fetch(`${url}/debug/${path}`)).text(), /--enable-pprof/);
      const report = run("migrate", "check", `--endpoints=${url}`);
      assertClean(report, /^etcd .*--log-level=debug$/m);
    });
  }

  it("drops the passwords that an etcd shows", () => {
    const cmdline = ["etcd", `--discovery-password=${SECRET}`, "--discovery-proxy", `http://a:${SECRET}@b`, "--name=m"];
    const expected = ["--discovery-password=xxxxx", "--discovery-proxy", "http://a:xxxxx@b", "--name=m"];
    assert.deepEqual(flagsIn(JSON.stringify({ cmdline }), "etcd"), expected);
  });

  it("escapes control characters in the errors of every command", () => {
    for (const command of ["snapshot", "export", "migrate", "gateway", "grpc-proxy"])
      assert.match(run(command, "--a\u001b[2J"), /--a\\u001b\[2J/, command);
  });

  it("repeats no password in a refusal", () => {
    assertClean(run(`---discovery-password=${SECRET}`), /bad flag syntax/);
    assertClean(run(`--advertise-client-urls=ftp://bob:${SECRET}@localhost:1`), /bob:xxxxx@/);
    assertClean(run("migrate", `--password=${SECRET}`, "check"), /unknown flag/);
    assertClean(run("migrate", `--auth-jwt-token=${SECRET}`, "check"), /unknown flag/);
    const stray = ["--auth-jwt-token", "Bearer", `eyJhbGci.eyJ1c2Vy.${SECRET}`];
    assertClean(run("migrate", "check", ...stray), /is not a flag/);
    assertClean(run(...stray, "user", "list"), /unknown command/);
    for (const value of [SECRET, `*${SECRET}`]) {
      writeFileSync(join(root, "etcd.yaml"), `discovery-config:\n  client:\n    auth:\n      password: ${value}\n`);
      assertClean(run("--config-file=etcd.yaml"), /etcd.yaml:4:.* quotes/);
    }
  });
});
