/**
 * The part "jetcd": etcd's Java client uses all its features. The checks are in src/; this file compiles them,
 * runs them on both servers, and compares the reports.
 */
import { cpSync } from "node:fs";
import { messageOf } from "@quorate/base";
import { commandOutput, runCommand, tempFolder } from "@quorate/testkit";
import type { Part, PartResult } from "../../common/part.ts";
import { reportsOf, testPrograms } from "../program-reports.ts";

const SOURCE = import.meta.dirname;
/** Only a hang reaches it. */
const MAVEN_MS = 600_000;
const QUIET = ["--quiet", "--batch-mode"];

export async function testJetcd(part: Part): Promise<PartResult> {
  const skip = (skipped: string): PartResult => ({ count: 0, unit: "checks", failures: [], skipped });
  if (!part.isPatient) return skip("Maven downloads and compiles for minutes; --slow runs it");
  const options = { cwd: tempFolder(), timeoutMs: MAVEN_MS };
  cpSync(SOURCE, options.cwd, { recursive: true });
  const missing = await commandOutput("mvn", [...QUIET, "dependency:resolve"], options).then(() => "", messageOf);
  if (missing !== "") return skip(`no Maven here, or no jetcd for it (${missing.split("\n")[0]})`);
  await commandOutput("mvn", [...QUIET, "compile"], options);
  return testPrograms(part, async ({ endpoints }) => {
    const args = [...QUIET, "exec:java", "-Dexec.mainClass=Jetcd", `-Dexec.args=${endpoints}`];
    return reportsOf("jetcd", await runCommand("mvn", args, options));
  });
}
