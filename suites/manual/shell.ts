/** Runs a script as a reader of the manual would: in bash, on a terminal, in an empty folder, with `quorate` installed. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { ROOT } from "../common/root.ts";

export type Ended = { readonly code: number | null; readonly output: string };

/** A page's programs import these packages as if they were installed. */
const PACKAGES = { quorate: ROOT, etcd3: join(ROOT, "node_modules/etcd3") };
/** With an empty home, the tools would download and build everything again. */
const CACHES = {
  CARGO_HOME: join(homedir(), ".cargo"),
  GOPATH: join(homedir(), "go"),
  RUSTUP_HOME: join(homedir(), ".rustup"),
  XDG_CACHE_HOME: join(homedir(), ".cache"),
};
/** `script` provides the terminal. Its child leads a process group, which also contains all background jobs. */
const ON_TERMINAL = "echo $$ > ../group; stty cols 200 rows 50; exec bash -euo pipefail ../main.sh < /dev/null";

/**
 * Runs `script` in `folder/work`, and then kills what it has left running.
 * @param programs are folders that come first on the PATH.
 * @param echo gets the output as it comes.
 */
export async function runShell(
  script: string,
  folder: string,
  programs: readonly string[],
  variables: Readonly<Record<string, string>>,
  echo?: NodeJS.WritableStream,
): Promise<Ended> {
  for (const name of ["work", "home", "node_modules"]) mkdirSync(join(folder, name));
  for (const [name, path] of Object.entries(PACKAGES)) symlinkSync(path, join(folder, "node_modules", name));
  writeFileSync(join(folder, "main.sh"), script);
  const inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(ETCD|AWS_)/.test(name)));
  const PATH = [join(ROOT, "bin"), ...programs, inherited["PATH"]].join(delimiter);
  const shell = spawn("script", ["--quiet", "--return", "--command", ON_TERMINAL, "/dev/null"], {
    cwd: join(folder, "work"),
    env: { ...CACHES, ...inherited, ...variables, HOME: join(folder, "home"), PATH, SHELL: "/bin/sh", NO_COLOR: "1" },
  });
  const endGroup = (): void => killGroup(join(folder, "group"));
  process.prependOnceListener("exit", endGroup);
  const chunks: Buffer[] = [];
  for (const stream of [shell.stdout, shell.stderr]) stream.on("data", (chunk: Buffer) => chunks.push(chunk));
  if (echo !== undefined) shell.stdout.pipe(echo, { end: false });
  try {
    await once(shell, "close");
    const output = stripVTControlCharacters(Buffer.concat(chunks).toString("utf8")).replaceAll("\r\n", "\n");
    return { code: shell.exitCode, output };
  } finally {
    endGroup();
    process.off("exit", endGroup);
  }
}

function killGroup(idFile: string): void {
  const id = existsSync(idFile) ? Number(readFileSync(idFile, "utf8")) : 0;
  try {
    if (id > 0) process.kill(-id, "SIGKILL");
  } catch {
    // The whole group has exited.
  }
}
