/** Follows docs/guides/migrate.md on three members of the reference while clients write. No write may be lost or wait long. */
import { join } from "node:path";
import type { Part, PartResult } from "../common/part.ts";
import { ROOT } from "../common/root.ts";
import { type Frame, runPage } from "./run-page.ts";

const PAGE = join(ROOT, "docs/guides/migrate.md");
const LOAD = join(import.meta.dirname, "migration-load-main.js");

/** If the load fails, so does the page. It uses the ports of the page's members, and allows for a busy machine. */
const UNDER_LOAD: Frame = {
  before: `export ETCDCTL_COMMAND_TIMEOUT=30s ETCDCTL_DIAL_TIMEOUT=30s
'${process.execPath}' '${LOAD}' 2379 12379 22379 32379 > load.log 2>&1 &
load=$!`,
  after: 'kill "$load" && wait "$load" || { cat load.log; exit 1; }\ntail -n 1 load.log',
};

export async function testMigration({ reference }: Pick<Part, "reference">): Promise<PartResult> {
  const { blocks, failure, output } = await runPage(PAGE, reference.etcdctl, [], UNDER_LOAD);
  const failures = failure === undefined ? [] : [{ short: "docs/guides/migrate.md fails", whole: failure }];
  const note = failure === undefined ? `; while members changed: ${output.trimEnd().split("\n").at(-1)}` : "";
  return { count: blocks, unit: "blocks", failures, note };
}
