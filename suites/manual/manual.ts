/** The part `manual`: the first programs for other languages, which download their client libraries. */
import { spawnSync } from "node:child_process";
import { findOnPath, tempFolder } from "@quorate/testkit";
import type { Part, PartResult } from "../common/part.ts";
import { allDrivers } from "./drivers.ts";
import { runPage } from "./run-page.ts";

/** The download that each tool needs, tried first: a tool cannot be tested without its registry. */
const TOOLS: Readonly<Record<string, readonly string[]>> = {
  go: ["mod", "download", "go.etcd.io/etcd/client/v3@v3.5.30"],
  grpcurl: ["-version"],
  python3: ["-m", "pip", "download", "--quiet", "--no-deps", "etcd-sdk-python==0.0.7"],
};
/** They download and compile for minutes. */
const SLOW_TOOLS = ["mvn", "cargo", "protoc"];

export async function testLanguages({ isPatient }: Part): Promise<PartResult> {
  const cwd = tempFolder();
  const ready = Object.keys(TOOLS).filter((tool) => spawnSync(tool, TOOLS[tool], { cwd }).status === 0);
  const tools = [...ready, ...SLOW_TOOLS.filter((tool) => isPatient && findOnPath(tool) !== undefined)];
  const driver = allDrivers().find(({ name }) => name === "guides/languages")!;
  const { ran, problems, output } = await runPage(driver, tools);
  const leftOut = [...Object.keys(TOOLS), ...SLOW_TOOLS].filter((tool) => !tools.includes(tool));
  return {
    count: ran.length,
    unit: "blocks of the manual",
    failures: problems.map((problem) => ({ short: problem, whole: `${problem}\n${output}` })),
    note: leftOut.length === 0 ? "" : `; left out: ${leftOut.join(", ")}`,
  };
}
