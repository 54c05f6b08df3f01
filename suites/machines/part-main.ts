/**
 * `part-main.ts PART MEDIA` runs one driver, in the namespaces that `main.ts` has made. Unlike the manual's own drivers,
 * it gets the blocks of several pages, with their real ports and addresses.
 */
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { examplesRunBy, findInstalled, manualBlocks, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import { writeBlocks, wrongOutput } from "../manual/run-page.ts";
import { runShell } from "../manual/shell.ts";

/** Under emulation on two slow cores, a part takes more than an hour. */
const LIMIT_SECONDS = 6_600;

const [part = "", MEDIA = ""] = process.argv.slice(2);
const folder = tempFolder();
const PAGES = join(folder, "pages");
const folderOf = (page: string): string => join(PAGES, basename(dirname(page)), basename(page, ".md"));

const blocks = manualBlocks().filter(({ isOutput }) => !isOutput);
for (const page of new Set(blocks.map((block) => block.page))) {
  mkdirSync(dirname(folderOf(page)), { recursive: true });
  writeBlocks(
    folderOf(page),
    blocks.filter((block) => block.page === page),
  );
}

const files = ["manual/prelude.sh", "machines/guests.bash", `machines/${part}.sh`];
const script = files.map((file) => readFileSync(join(ROOT, "suites", file), "utf8")).join("\n");
const programs = ["bin", "coredns/bin", "conda/bin"].flatMap((path) => findInstalled(path) ?? []);
const variables = { ROOT, PAGES, MEDIA, GUEST: findInstalled("guest")!, PAGE_SECONDS: String(LIMIT_SECONDS) };
const { code } = await runShell(script, folder, programs, { ...variables, BLOCKS: PAGES }, process.stdout);

const ran = blocks.filter(({ page, line }) => existsSync(join(folderOf(page), `${line}.ran`)));
const problems = ran.flatMap((block) =>
  wrongOutput(block, "", folderOf(block.page)).map((text) => `${block.page}:${text}`),
);
// No stand-in can run these blocks.
for (const { page, line } of part === "systemd" ? examplesRunBy("suites/machines/part-main.ts") : [])
  if (!ran.some((block) => block.page === page && block.line === line)) problems.push(`${page}:${line} did not run`);
if (code !== 0) problems.unshift(`the driver exited with code ${code}`);
for (const problem of problems) console.error(problem);
process.exitCode = problems.length === 0 ? 0 : 1;
