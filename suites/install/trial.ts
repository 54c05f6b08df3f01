/** What somebody does who has just installed the package: serve, write and read a key, use the libraries, compile against their types. */

import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { decodeUtf8 } from "@quorate/base";
import { get, initialCluster, LabMember, newPlace, put, urlOf } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { environment, type Toolchain } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";

const COMPILER = join(ROOT, "node_modules/typescript/bin/tsc");

/**
 * Starts a command `quorate` with data of its own, writes a key, gets the dashboard, reads the key, and stops the
 * member.
 * @returns what was read
 */
export async function serveOneKey(
  { node }: Toolchain,
  folder: string,
  command: string = join(folder, "node_modules/.bin/quorate"),
): Promise<string> {
  const place = await newPlace(folder, "default");
  const spawn = { cwd: folder, env: environment(node), shell: process.platform === "win32" };
  const member = new LabMember({ ...place, dataDir: join(folder, "data") }, "spawned", [command], { spawn });
  await member.start([initialCluster([place])]);
  try {
    await member.loggedReady();
    await member.client.ok(KVService.put, put("greeting", "hello, quorum"));
    const page = await fetch(`${urlOf(place.clientPort)}/ui/`);
    if (!page.ok) throw new Error(`it has no dashboard: ${await page.text()}`);
    const { kvs } = await member.client.ok(KVService.range, get("greeting"));
    return kvs.map(({ value }) => decodeUtf8(value)).join();
  } finally {
    await member.stop();
  }
}

/**
 * Runs the program that the raft library's page shows, with the library's installed name.
 * @returns what it printed
 */
export function runRaftExample({ node }: Toolchain, folder: string, name: string): string {
  const page = readFileSync(join(ROOT, "packages/raft/README.md"), "utf8");
  const program = /```js\n([\s\S]*?)```/.exec(page)?.[1] ?? "";
  writeFileSync(join(folder, "example.mjs"), program.replace("@quorate/raft", name));
  return execFileSync(node, ["example.mjs"], { cwd: folder, encoding: "utf8" });
}

/**
 * Runs the backup and restore that the guide to a replicated service shows.
 * @throws what it printed, where it fails.
 */
export function runReplicaExample({ node }: Toolchain, folder: string, name = "quorate/replicate"): void {
  const page = readFileSync(join(ROOT, "docs/guides/replicated-service.md"), "utf8");
  const program = /```js backup\.mjs\n([\s\S]*?)```/.exec(page)?.[1] ?? "no program";
  writeFileSync(join(folder, "backup.mjs"), program.replace("quorate/replicate", name));
  execFileSync(node, ["backup.mjs"], { cwd: folder, encoding: "utf8" });
}

/** Runs a member inside a program, and returns the response of its health endpoint. */
export function embedMember({ node }: Toolchain, folder: string): string {
  const program = `import { startMember } from "quorate";
    const member = await startMember();
    console.log(await (await fetch(member.clientUrl + "/health")).text());
    await member.close();`;
  writeFileSync(join(folder, "embed.mjs"), program);
  return execFileSync(node, ["embed.mjs"], { cwd: folder, encoding: "utf8" });
}

/** Compiles a program against the installed types, all of them checked, as each kind of project resolves them. Throws what the compiler says. */
export function compileAgainst(folder: string, program: string): void {
  writeFileSync(join(folder, "program.mts"), program);
  for (const [module, moduleResolution] of [
    ["nodenext", "nodenext"],
    ["esnext", "bundler"],
  ]) {
    const options = ["--module", module, "--moduleResolution", moduleResolution, "--target", "es2023"] as string[];
    const checks = ["--strict", "--noEmit", "--skipLibCheck", "false", "--types", ""];
    execFileSync(process.execPath, [COMPILER, ...options, ...checks, "program.mts"], { cwd: folder, encoding: "utf8" });
  }
}
