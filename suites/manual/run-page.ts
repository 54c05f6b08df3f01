/**
 * Runs the commands of the manual: a page's blocks go in order through one shell in an empty folder. "```sh" is run;
 * "```sh TOOL,TOOL" is run if those tools are selected and installed; "```js FILE", in any language, is written to that
 * file. Only the ports are replaced, by free ones.
 */
import { spawn } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, dirname, join, relative } from "node:path";
import { type CodeBlock, codeBlocksOf, findOnPath, freePort, removeFolder, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";

type Block = { readonly line: number; readonly script: string; readonly tools: readonly string[] };

type Ended = { readonly code: number | null; readonly output: string };

export type PageRun = {
  readonly blocks: number;
  /** "docs/guides/languages.md:100 (go)" */
  readonly leftOut: readonly string[];
  /** Where it failed, with all output; undefined if every command succeeded. */
  readonly failure: string | undefined;
  readonly output: string;
};

/** Commands before and after those of a page; their ports are replaced in the same way. */
export type Frame = { readonly before: string; readonly after: string };

export const PAGES: readonly string[] = ["operate.md", "embed.md", "languages.md", "cli.md"].map((page) =>
  join(ROOT, "docs", page),
);
/** Ports as the pages name them. */
const PORTS = /\b(?:[123]?2379|[123]?2380)\b/g;
/** For a page that starts a member with default URLs: sets them explicitly, so that their ports are replaced too. */
const PLACES = `
export ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:2379 ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379
export ETCD_LISTEN_PEER_URLS=http://127.0.0.1:2380 ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:2380
export ETCD_INITIAL_CLUSTER=default=http://127.0.0.1:2380 ETCDCTL_ENDPOINTS=127.0.0.1:2379
`;
/** Ends a here-document; no program has such a line. */
const END = "END-OF-FILE";
const MARK = "--- line ";
/** Packages that a page's programs import, as if they were installed. */
const PACKAGES = { quorate: ROOT, etcd3: join(ROOT, "node_modules/etcd3") };

/** The tools' caches; with an empty home they would download and build everything again. */
const CACHES = {
  CARGO_HOME: join(homedir(), ".cargo"),
  GOPATH: join(homedir(), "go"),
  RUSTUP_HOME: join(homedir(), ".rustup"),
  XDG_CACHE_HOME: join(homedir(), ".cache"),
};

const NO_FRAME: Frame = { before: "", after: "" };

/** @param etcdctl its path. @param tools those whose blocks run; blocks of other or missing tools are skipped. */
export async function runPage(
  path: string,
  etcdctl: string,
  tools: readonly string[],
  { before, after }: Frame = NO_FRAME,
): Promise<PageRun> {
  const name = relative(ROOT, path);
  const all = blocksOf(readFileSync(path, "utf8"));
  const there = new Set(tools.filter((tool) => findOnPath(tool) !== undefined));
  const blocks = all.filter((block) => block.tools.every((tool) => there.has(tool)));
  const leftOut = all
    .filter((block) => !blocks.includes(block))
    .map((block) => `${name}:${block.line} (${block.tools.join(", ")})`);
  const script = [before, scriptOf(blocks), after].join("\n");
  const { code, output } = await runScript(script, [dirname(etcdctl)]);
  if (code === 0) return { blocks: blocks.length, leftOut, failure: undefined, output };
  const line = output.slice(output.lastIndexOf(MARK) + MARK.length).split("\n", 1)[0];
  return { blocks: blocks.length, leftOut, failure: `${name}:${line} ended with code ${code}\n${output}`, output };
}

/** A block that `runPage` runs, or writes to a file. */
export function isForShell({ language, name, runBy, isOutput }: CodeBlock): boolean {
  return runBy === undefined && !isOutput && (language === "sh" || name !== undefined);
}

function scriptOf(blocks: readonly Block[]): string {
  const script = blocks.map((block) => `echo '${MARK}${block.line}'\n${block.script}`).join("\n");
  return script.includes("--listen-client-urls") ? script : PLACES + script;
}

/**
 * Runs on free ports in a new folder `work`, next to the packages and an empty home. All are removed afterwards.
 * @param programs folders for the PATH.
 */
export async function runScript(script: string, programs: readonly string[] = []): Promise<Ended> {
  const folder = tempFolder();
  for (const name of ["work", "home", "node_modules"]) mkdirSync(join(folder, name));
  for (const [name, path] of Object.entries(PACKAGES)) symlinkSync(path, join(folder, "node_modules", name));
  try {
    return await runShell(await onFreePorts(script), folder, [join(ROOT, "bin"), ...programs]);
  } finally {
    removeFolder(folder);
  }
}

function blocksOf(page: string): Block[] {
  const blocks: Block[] = [];
  for (const { line, language, name, text } of codeBlocksOf(page).filter(isForShell)) {
    const write = `mkdir -p ${dirname(name ?? "")}\ncat > ${name} <<'${END}'\n${text}${END}\n`;
    if (language === "sh") blocks.push({ line, script: text, tools: name?.split(",") ?? [] });
    else blocks.push({ line, script: write, tools: [] });
  }
  return blocks;
}

async function onFreePorts(script: string): Promise<string> {
  const ports = new Map<string, number>();
  for (const port of new Set(script.match(PORTS))) ports.set(port, await freePort());
  return script.replace(PORTS, (port) => String(ports.get(port)));
}

/** The shell gets its own process group, so that its background jobs are killed with it. */
function runShell(script: string, folder: string, programs: readonly string[]): Promise<Ended> {
  const { PATH = "", ...rest } = process.env;
  const env = Object.fromEntries(Object.entries(rest).filter(([name]) => !name.startsWith("ETCD")));
  const shell = spawn("bash", ["-euo", "pipefail"], {
    cwd: join(folder, "work"),
    detached: true,
    env: { ...CACHES, ...env, HOME: join(folder, "home"), PATH: [...programs, PATH].join(delimiter) },
  });
  const endGroup = (): void => {
    if (shell.pid === undefined) return;
    try {
      process.kill(-shell.pid, "SIGKILL");
    } catch {
      // The whole group has exited.
    }
  };
  process.prependOnceListener("exit", endGroup);
  const output: Buffer[] = [];
  shell.stdout.on("data", (chunk: Buffer) => output.push(chunk));
  shell.stderr.on("data", (chunk: Buffer) => output.push(chunk));
  shell.stdin.end(script);
  return new Promise((resolve, reject) => {
    shell.once("error", reject);
    shell.once("exit", (code) => {
      endGroup();
      process.off("exit", endGroup);
      resolve({ code, output: Buffer.concat(output).toString("utf8") });
    });
  });
}
