/** Builds the archive, and uses it on a PATH that has no Node. */
import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { initialCluster, LabMember, newPlace } from "@quorate/harness";
import { examplesRunBy, findInstalled, runCommand, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import { run, runVisibly } from "./steps.ts";

const BUILDER = join(ROOT, "tools/archive-main.ts");

/** Unpacks it with the README's commands, and returns its folder. A quick run packs the tests' Node, if there is one. */
export async function buildArchive(isQuick: boolean): Promise<string> {
  const cwd = join(tempFolder(), "with space");
  const node = isQuick ? findInstalled("node-26/bin/node") : undefined;
  const file = await run(process.execPath, [BUILDER, "--out", cwd, ...(node === undefined ? [] : ["--node", node])]);
  await run("sha256sum", ["--check", `${file}.sha256`], { cwd });
  const { text } = examplesRunBy("suites/artifacts/archive.ts")[0]!;
  const script = `${text.trim().replaceAll("amd64", process.arch.replace("x64", "amd64"))} --version`;
  assert.match(await run("sh", ["-ec", script], { cwd, env: { PATH: pathWithoutNode() } }), /^etcd Version: 3\.5/);
  const folder = join(cwd, basename(file, ".tar.gz"));
  const licenses = readFileSync(join(folder, "THIRD-PARTY-LICENSES"), "utf8");
  const files = ["commander.LICENSE", "backup.LICENSE", "ui/licenses.txt", "LICENSE.rust-bcrypt"];
  for (const part of ["Node.js is licensed", "OpenLDAP", ...files])
    assert.ok(licenses.includes(part), `the licenses lack ${part}`);
  return folder;
}

/** Runs each command through a chain of links, with nothing else on the PATH. */
export async function tryLaunchers(archive: string): Promise<void> {
  const cwd = tempFolder();
  mkdirSync(join(cwd, "bin"));
  for (const name of ["quorate", "etcd", "etcdctl", "etcdutl"]) {
    symlinkSync(join(archive, name), join(cwd, `${name}-current`));
    symlinkSync(`../${name}-current`, join(cwd, "bin", name));
  }
  const place = await newPlace(cwd, "m1");
  const XDG_CACHE_HOME = tempFolder();
  const options = {
    cwd,
    env: { PATH: join(cwd, "bin"), XDG_CACHE_HOME, ETCDCTL_ENDPOINTS: `127.0.0.1:${place.clientPort}` },
  };
  const member = new LabMember(place, "spawned", ["etcd"], { spawn: options });
  await member.start([initialCluster([place])]);
  await member.ready();
  assert.equal(readFileSync(`/proc/${member.process.child.pid}/comm`, "utf8"), "etcd\n");
  assert.equal(await run("./etcdctl-current", ["put", "a b", "$1 *", "--command-timeout=1m"], options), "OK");
  assert.equal(await run("quorate", ["get", "a b", "--dial-timeout=1m", "--command-timeout=1m"], options), "$1 *");
  assert.deepEqual(await member.stop(), { code: null, signal: "SIGTERM" });
  assert.deepEqual(readdirSync(XDG_CACHE_HOME), [], "a program that accepts the archive's code cache saves none");
  assert.match(await run("etcdutl", ["hashkv", place.dataDir], options), /^\d+, 2, -1$/);
  copyFileSync(join(archive, "etcd"), join(cwd, "copy"));
  assert.match((await runCommand("./copy", ["--version"], options)).stderr, /link to it instead of copying/);
}

export function compareWithEtcd(archive: string): Promise<void> {
  const args = [join(import.meta.dirname, "../clients/main.ts"), "--quick", "--subject", join(archive, "etcd")];
  return runVisibly(process.execPath, args, { env: { ...process.env, PATH: pathWithoutNode() } });
}

/** This archive is only listed. The release workflow runs it, on a machine with that processor. */
export async function tryArmArchive(): Promise<void> {
  const file = await run(process.execPath, [BUILDER, "--out", tempFolder(), "--arch=arm64"]);
  const paths = await run("tar", ["-tzf", file]);
  assert.deepEqual([paths.includes("lmdb-linux-arm64"), paths.includes("lmdb-linux-x64")], [true, false]);
}

/** Returns a folder with links to the system's programs, except for Node. */
function pathWithoutNode(): string {
  const folder = tempFolder();
  for (const name of readdirSync("/usr/bin"))
    if (!name.startsWith("node")) symlinkSync(join("/usr/bin", name), join(folder, name));
  return folder;
}
