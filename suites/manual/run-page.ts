/**
 * Runs the code blocks of a page through one of its drivers, with free ports in place of the page's.
 * "```sh" is run, and "```sh TOOL,TOOL" only if those tools are selected. "```console" is run too, and must print the
 * output that it shows. "```js FILE", in any language, is written to that file.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import {
  type CodeBlock,
  codeBlocksOf,
  findEtcdProgram,
  freePort,
  freePortRange,
  removeFolder,
  startS3,
  tempFolder,
} from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import type { Driver } from "./drivers.ts";
import { runShell } from "./shell.ts";
import { missingLines, parseTranscript } from "./transcript.ts";

export type PageRun = {
  /** These are the first lines of the blocks that the driver has run. */
  readonly ran: readonly number[];
  /** This is empty if every command succeeded and printed what the page shows. */
  readonly problems: readonly string[];
  readonly output: string;
};

/** The pages use these ports: 2379 to 2381, and the same with a leading digit. */
const PORTS = /\b[1-5]?23(?:79|80|81)\b/g;
/** This many lines fit into the runner's summary of a failure. */
const END_LINES = 15;

export function isForShell({ language, name, runBy, isOutput }: CodeBlock): boolean {
  return runBy === undefined && !isOutput && (language === "sh" || language === "console" || name !== undefined);
}

/** Returns the blocks that the page's drivers must run, which excludes those that need other tools than `tools`. */
export function shellBlocksOf(page: string, tools: readonly string[]): CodeBlock[] {
  const blocks = codeBlocksOf(readFileSync(join(ROOT, page), "utf8")).filter(isForShell);
  return blocks.filter((block) => toolsOf(block).every((tool) => tools.includes(tool)));
}

export async function runPage(driver: Driver, tools: readonly string[] = []): Promise<PageRun> {
  const blocks = shellBlocksOf(driver.page, tools);
  const folder = tempFolder();
  const s3 = driver.needs.includes("bucket") ? await startS3() : undefined;
  try {
    const [BLOCKS, PAGE] = [join(folder, "blocks"), join(ROOT, driver.page)];
    const script = await prepare(driver, blocks, BLOCKS);
    const etcdctl = driver.needs.includes("etcd") ? findEtcdProgram("etcdctl") : undefined;
    const DEV_PORT = String(await freePortRange(6));
    const variables = { ...(s3 && { ...s3.env, BUCKET: s3.url }), BLOCKS, PAGE, ROOT, DEV_PORT };
    const { code, output } = await runShell(script, folder, etcdctl === undefined ? [] : [dirname(etcdctl)], variables);
    const ran = blocks.filter(({ line }) => existsSync(join(BLOCKS, `${line}.ran`)));
    const problems = ran.flatMap((block) => wrongOutput(block, output, BLOCKS).map((text) => `${driver.page}:${text}`));
    if (code !== 0) problems.unshift(`the driver ${driver.name} exited with code ${code}:\n${endOf(output)}`);
    return { ran: ran.map(({ line }) => line), problems, output };
  } finally {
    await s3?.stop();
    removeFolder(folder);
  }
}

/** Returns the last lines that a failed driver printed before the logs. They end with the command at which it stopped. */
function endOf(output: string): string {
  const lines = output.split("\n");
  const stop = lines.findLastIndex((line) => line.includes("--- stopped at: "));
  return lines
    .slice(0, stop + 1 || undefined)
    .slice(-END_LINES)
    .join("\n");
}

/** Writes each block to the new `folder` as a script, with an index of their headings. */
export function writeBlocks(folder: string, blocks: readonly CodeBlock[], edit = (text: string): string => text): void {
  mkdirSync(folder);
  for (const block of blocks) writeFileSync(join(folder, `${block.line}.sh`), edit(scriptOf(block)));
  writeFileSync(join(folder, "index"), blocks.map(({ line, heading }) => `${line}\t${heading}\n`).join(""));
}

/** Writes the blocks with free ports, and returns the main script. */
async function prepare(driver: Driver, blocks: readonly CodeBlock[], folder: string): Promise<string> {
  const main = `${readFileSync(join(ROOT, "suites/manual/prelude.sh"), "utf8")}\n${driver.script}`;
  const ports = new Map<string, number>();
  const baseBlocks = driver.basePage === undefined ? [] : shellBlocksOf(driver.basePage, []);
  const allText = [main, ...[...blocks, ...baseBlocks].map(({ text }) => text)].join("\n");
  for (const port of new Set(allText.match(PORTS))) ports.set(port, await freePort());
  const onFreePorts = (text: string): string => text.replace(PORTS, (port) => String(ports.get(port)));
  writeBlocks(folder, blocks, onFreePorts);
  writeBlocks(join(folder, "base"), baseBlocks, onFreePorts);
  return onFreePorts(main);
}

function toolsOf({ language, name }: CodeBlock): string[] {
  return language === "sh" || language === "console" ? (name?.split(",") ?? []) : [];
}

function scriptOf({ language, name = "", text }: CodeBlock): string {
  if (language === "sh") return text;
  if (language === "console") return parseTranscript(text).commands;
  return `mkdir -p ${dirname(name)}\ncat > ${name} <<'END-OF-FILE'\n${text}END-OF-FILE\n`;
}

/** A block prints between two marks in `output`, or to its log if it runs in the background. */
export function wrongOutput({ language, line, text }: CodeBlock, output: string, folder: string): string[] {
  if (language !== "console") return [];
  const log = join(folder, `${line}.log`);
  const parts = output
    .split(`--- line ${line}\n`)
    .slice(1)
    .map((part) => part.split(/--- (?:end|line \d+)\n/)[0]);
  const printed = [...parts, existsSync(log) ? stripVTControlCharacters(readFileSync(log, "utf8")) : ""].join("\n");
  return missingLines(parseTranscript(text).shown, printed).map((shown) => `${line} did not print: ${shown}`);
}
