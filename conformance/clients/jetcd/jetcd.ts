/**
 * The part "jetcd": etcd's Java client uses all its features. The checks are in conformance/clients/jetcd; this file compiles
 * them, runs them on both servers, and compares the reports.
 */
import { cpSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf } from "@quorate/base";
import { makeFolder, type Outcome, removeFolder, run } from "../../common/children.ts";
import type { Part, PartResult } from "../../common/part.ts";
import { reportsOf, testPrograms } from "../program-reports.ts";

const SOURCE = join(import.meta.dirname, "../../../clients/jetcd");
/** Only a hang reaches it. */
const MAVEN_MS = 600_000;

export async function testJetcd(part: Part): Promise<PartResult> {
  const skip = (skipped: string): PartResult => ({ count: 0, unit: "checks", failures: [], skipped });
  if (!part.isPatient) return skip("Maven downloads and compiles for minutes; --slow runs it");
  const cwd = makeFolder(tmpdir());
  const maven = (...args: string[]): Promise<Outcome> =>
    run("mvn", ["--quiet", "--batch-mode", ...args], { cwd, timeoutMs: MAVEN_MS });
  try {
    cpSync(SOURCE, cwd, { recursive: true });
    const missing = await maven("dependency:resolve").then(faultOf, messageOf);
    if (missing !== undefined) return skip(`no Maven here, or no jetcd for it (${missing.split("\n")[0]})`);
    const fault = faultOf(await maven("compile"));
    if (fault !== undefined) throw new Error(`conformance/clients/jetcd does not compile: ${fault}`);
    return await testPrograms(part, async ({ endpoints }) =>
      reportsOf("jetcd", await maven("exec:java", "-Dexec.mainClass=Jetcd", `-Dexec.args=${endpoints}`)),
    );
  } finally {
    removeFolder(cwd);
  }
}

function faultOf({ exitCode, stdout, stderr }: Outcome): string | undefined {
  return exitCode === 0 ? undefined : `${Buffer.from(stdout).toString("utf8")}${stderr}`.trim();
}
