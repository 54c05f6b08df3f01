/** The part `manual`: every command of the pages for users, run as written, with the reference's etcdctl. */
import { spawnSync } from "node:child_process";
import { relative } from "node:path";
import { tempFolder } from "@quorate/testkit";
import type { Part, PartResult } from "../common/part.ts";
import { ROOT } from "../common/root.ts";
import { testMigration } from "./node-migrate.ts";
import { PAGES, runPage } from "./run-page.ts";

/** The download that each tool needs, tried first: a tool cannot be tested without its registry. */
const TOOLS: Readonly<Record<string, readonly string[]>> = {
  go: ["mod", "download", "go.etcd.io/etcd/client/v3@v3.5.30"],
  grpcurl: ["-version"],
  python3: ["-m", "pip", "download", "--quiet", "--no-deps", "etcd-sdk-python==0.0.7"],
};
/** They download and compile for minutes. */
const SLOW_TOOLS = ["mvn", "cargo", "protoc"];

export async function testPages({ reference, isPatient, isQuick }: Part): Promise<PartResult> {
  const cwd = tempFolder();
  const wanted = isQuick ? [] : Object.keys(TOOLS);
  const ready = wanted.filter((tool) => spawnSync(tool, TOOLS[tool], { cwd }).status === 0);
  const tools = isPatient ? [...ready, ...SLOW_TOOLS] : ready;
  let count = 0;
  const failures: { short: string; whole: string }[] = [];
  const leftOut: string[] = [];
  for (const page of PAGES) {
    const run = await runPage(page, reference.etcdctl, tools);
    count += run.blocks;
    leftOut.push(...run.leftOut);
    if (run.failure !== undefined) failures.push({ short: `${relative(ROOT, page)} fails`, whole: run.failure });
  }
  const migration = isQuick ? { count: 0, failures: [], note: "" } : await testMigration({ reference });
  if (isQuick) leftOut.push("docs/guides/migrate.md");
  const missing = leftOut.length === 0 ? "" : `; left out: ${leftOut.join(", ")}`;
  return {
    count: count + migration.count,
    unit: "blocks of the manual",
    failures: [...failures, ...migration.failures],
    note: `${migration.note ?? ""}${missing}`,
  };
}
