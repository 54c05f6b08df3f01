/**
 * docs/migrate.md as an operator follows it, on three members of the reference, while clients write to them. None of what they wrote may be lost, and
 * none of them may have to wait for long.
 */
import { join } from "node:path";
import { type Frame, ROOT, runPage } from "./manual.ts";
import type { Judgement, Part } from "./part.ts";

const PAGE = join(ROOT, "docs/migrate.md");
const LOAD = join(ROOT, "packages/harness/dist/migration-load-main.js");

/** The load ends well or fails the page. Its ports are those of the page's members. The answers of a busy machine take a while. */
const UNDER_LOAD: Frame = {
  before: `export ETCDCTL_COMMAND_TIMEOUT=30s ETCDCTL_DIAL_TIMEOUT=30s
'${process.execPath}' '${LOAD}' 2379 12379 22379 32379 > load.log 2>&1 &
load=$!`,
  after: 'kill "$load" && wait "$load" || { cat load.log; exit 1; }\ntail -n 1 load.log',
};

export async function judgeMigration({ reference }: Pick<Part, "reference">): Promise<Judgement> {
  const { blocks, failure, output } = await runPage(PAGE, reference.etcdctl, [], UNDER_LOAD);
  const failures = failure === undefined ? [] : [{ short: "docs/migrate.md fails", whole: failure }];
  const note = failure === undefined ? `; while members changed: ${output.trimEnd().split("\n").at(-1)}` : "";
  return { count: blocks, unit: "blocks", failures, note };
}
