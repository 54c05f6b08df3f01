import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { ETCD_RELEASES, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import { commandsOf, stagesOf } from "./dockerfile.ts";

const COMMAND = join(ROOT, "bin/quorate");
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const help = spawnSync(COMMAND, ["--help"], { encoding: "utf8" }).stdout;
const isFlag = (flag: string): boolean => new RegExp(`${flag}\\b`).test(help);

const noVerify = skipWithoutLinux("systemd", ["systemd-analyze", "--version"]);

describe("suites/install/node-services", () => {
  const folder = tempFolder();

  it("has a systemd unit whose variables are those of flags, and whose command is the package's", () => {
    const unit = read("contrib/quorate.service");
    const variables = [...unit.matchAll(/^Environment=ETCD_([A-Z_]+)=/gm)].map(([, name]) => name ?? "");
    assert.ok(variables.length > 0);
    for (const name of variables) assert.ok(isFlag(`--${name.toLowerCase().replaceAll("_", "-")}`), name);
    assert.match(unit, /^ExecStart=quorate$/m);
    const { bin } = JSON.parse(read("package.json")) as { bin: Record<string, string> };
    assert.ok(existsSync(join(ROOT, bin["quorate"] ?? "")));
  });

  it("has a unit with a real data directory, a place for the audit log, and a user that its header creates", () => {
    const unit = read("contrib/quorate.service");
    assert.doesNotMatch(unit, /^DynamicUser=/m);
    for (const line of [/^User=quorate$/m, /^# +useradd .* quorate$/m, /^LogsDirectory=/m, /^ProtectSystem=strict$/m])
      assert.match(unit, line);
  });

  it("has a unit that systemd takes without a word", { skip: noVerify }, () => {
    const path = join(folder, "quorate.service");
    // The command is not on the PATH of this machine's services.
    writeFileSync(path, read("contrib/quorate.service").replace("ExecStart=quorate", `ExecStart=${COMMAND}`));
    const { status, stdout, stderr } = spawnSync("systemd-analyze", ["verify", path], { encoding: "utf8" });
    const said = `${stdout}${stderr}`.split("\n").filter((line) => line.includes("quorate.service"));
    assert.deepEqual({ status, said }, { status: 0, said: [] });
  });

  it("has a Dockerfile that copies what is there and has defaults for flags that exist", () => {
    const stages = stagesOf(read("Dockerfile"));
    const [build, final] = [stages[0], stages.at(-1)];
    const copied = build.filter(({ name }) => name === "COPY").flatMap(({ text }) => text.split(" ").slice(0, -1));
    for (const path of copied) assert.ok(existsSync(join(ROOT, path)), path);
    assert.ok(commandsOf(build).includes("npm pack"));
    const defaults = read("Dockerfile").match(/(?<=QUORATE_DEFAULT_)\w+/g) ?? [];
    const flags = defaults.map((name) => `--${name.toLowerCase().replaceAll("_", "-")}`);
    assert.ok(flags.length > 0);
    for (const flag of flags) assert.ok(isFlag(flag), flag);
    assert.ok(final.some(({ name, text }) => name === "USER" && text === "1000:1000"));
  });

  it("publishes the ports of containers only on loopback", () => {
    const files = ["Dockerfile", "README.md", ...globSync(["docs/**/*.md", "contrib/compose.yaml"], { cwd: ROOT })];
    const published = /(?:docker run .*(?:--publish|-p)[ =]|ports: \[")([^\s"]+)/g;
    const ports = files.flatMap((file) => [...read(file).matchAll(published)].map(([, port]) => `${file} ${port}`));
    assert.ok(ports.length > 0);
    for (const port of ports) assert.match(port, / 127\.0\.0\.1:/);
  });

  it("has a target of the Dockerfile for each release of etcd", () => {
    for (const { minor, claim } of ETCD_RELEASES)
      assert.ok(
        read("Dockerfile").includes(`AS etcd-${minor}\nENV QUORATE_DEFAULT_ADVERTISE_VERSION=${claim}\n`),
        minor,
      );
  });
});
