/** The processes and folders that the suites create. None outlives this process, however it exits. */
import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { endWithTest } from "@quorate/testkit";

const folders = new Set<string>();

/** A new folder inside `parent`, removed at the latest when this process ends. */
export function makeFolder(parent: string): string {
  const folder = mkdtempSync(join(parent, "quorate-clients-"));
  folders.add(folder);
  return folder;
}

export function removeFolder(folder: string): void {
  // A process that was killed a moment ago may still be writing.
  rmSync(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 50 });
  folders.delete(folder);
}

/** Starts a process that is killed when this one exits. */
export function start(binary: string, args: readonly string[], options: SpawnOptions): ChildProcess {
  const child = spawn(binary, args, options);
  endWithTest(child);
  return child;
}

/** Removes the remaining folders at exit. The main file calls it once. */
export function cleanUpAtExit(): void {
  process.once("exit", () => {
    for (const folder of folders) removeFolder(folder);
  });
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(1));
}

/** The output and exit code of a finished process. */
export type Outcome = { readonly stdout: Uint8Array; readonly stderr: string; readonly exitCode: number };

export type RunOptions = {
  readonly cwd: string;
  readonly stdin?: string;
  readonly timeoutMs?: number;
  readonly env?: NodeJS.ProcessEnv;
};

const DEFAULT_TIMEOUT_MS = 30_000;
/** The exit code of a process that had to be killed: no program uses it. */
export const KILLED = 137;

/** A process whose output is collected while it runs. */
export class Running {
  readonly child: ChildProcess;
  readonly ended: Promise<Outcome>;
  #stdout: Uint8Array[] = [];
  #stderr: Uint8Array[] = [];
  #watchers = new Set<() => void>();

  constructor(binary: string, args: readonly string[], { cwd, stdin = "", timeoutMs, env }: RunOptions) {
    this.child = start(binary, args, { cwd, env, stdio: ["pipe", "pipe", "pipe"] });
    const { child } = this;
    child.stdin?.on("error", () => {});
    child.stdin?.end(stdin);
    const collect = (into: Uint8Array[]) => (chunk: Uint8Array) => {
      into.push(chunk);
      for (const look of this.#watchers) look();
    };
    child.stdout?.on("data", collect(this.#stdout));
    child.stderr?.on("data", collect(this.#stderr));
    const timer = setTimeout(() => child.kill("SIGKILL"), timeoutMs ?? DEFAULT_TIMEOUT_MS);
    this.ended = new Promise((resolve, reject) => {
      child.once("error", reject);
      child.once("close", (code) => {
        clearTimeout(timer);
        resolve({ stdout: Buffer.concat(this.#stdout), stderr: this.stderr, exitCode: code ?? KILLED });
        for (const look of this.#watchers) look();
      });
    });
  }

  get stdout(): string {
    return Buffer.concat(this.#stdout).toString("utf8");
  }

  get stderr(): string {
    return Buffer.concat(this.#stderr).toString("utf8");
  }

  /** Resolves with true once stdout contains `text` `times` times; with false on exit or at the deadline. */
  until(text: string, times: number, deadlineMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const done = (isThere: boolean): void => {
        this.#watchers.delete(look);
        clearTimeout(timer);
        resolve(isThere);
      };
      const look = (): void => {
        if (this.stdout.split(text).length > times) done(true);
        else if (this.child.exitCode !== null) done(false);
      };
      const timer = setTimeout(() => done(false), deadlineMs);
      this.#watchers.add(look);
      look();
    });
  }

  /** Interrupts it, as Ctrl-C does. */
  async interrupt(): Promise<Outcome> {
    this.child.kill("SIGINT");
    return this.ended;
  }
}

/** Runs a program until it exits. */
export function run(binary: string, args: readonly string[], options: RunOptions): Promise<Outcome> {
  return new Running(binary, args, options).ended;
}
