/** Runs the installed command `quorate` for tests: with pipes, or on a pseudo-terminal. */
import { type ChildProcessWithoutNullStreams, spawn, spawnSync } from "node:child_process";
import { join } from "node:path";
import { shellWord } from "@quorate/flags";
import { endWithTest, tempFolder, until } from "@quorate/testkit";

export const INSTALLED: string = join(import.meta.dirname, "../../../../bin/installed.cjs");
const { PATH, NODE_COMPILE_CACHE } = process.env;
/** Commands get both Node's compile cache and our code cache below HOME, so they start as they do for a user. */
const INHERITED = { PATH, NODE_COMPILE_CACHE, HOME: tempFolder() };

export type Ended = { readonly code: number | null; readonly out: string; readonly err: string };
type Environment = Readonly<Record<string, string>>;

export class Running {
  readonly child: ChildProcessWithoutNullStreams;
  readonly ended: Promise<Ended>;
  readonly #out: Buffer[] = [];
  readonly #err: Buffer[] = [];

  constructor([program = "", ...args]: readonly string[], env: Environment) {
    // The child gets its own session, so that it cannot reach the terminal of the person who runs the tests.
    this.child = spawn(program, args, { env: { ...INHERITED, ...env }, detached: true });
    endWithTest(this.child);
    this.child.stdout.on("data", (chunk: Buffer) => this.#out.push(chunk));
    this.child.stderr.on("data", (chunk: Buffer) => this.#err.push(chunk));
    this.child.stdin.on("error", () => {});
    this.ended = new Promise((resolve) => this.child.on("close", (code) => resolve({ code, ...this.#texts() })));
  }

  get bytes(): Buffer {
    return Buffer.concat(this.#out);
  }

  /** Waits until either output matches. */
  shows(pattern: RegExp): Promise<void> {
    const both = (): string => Object.values(this.#texts()).join("");
    return until(
      () => pattern.test(both()),
      () => `${pattern} in ${JSON.stringify(both())}`,
    );
  }

  /** Waits for a prompt, and types. */
  async answer(prompt: RegExp, keys: string): Promise<Ended> {
    await this.shows(prompt);
    this.child.stdin.write(keys);
    return this.ended;
  }

  stop(signal: NodeJS.Signals): Promise<Ended> {
    this.child.kill(signal);
    return this.ended;
  }

  #texts(): Omit<Ended, "code"> {
    return { out: this.bytes.toString(), err: Buffer.concat(this.#err).toString() };
  }
}

/** The command, with the given ETCDCTL_* variables and no others. */
export class Ctl {
  readonly #env: Environment;

  constructor(env: Environment) {
    this.#env = env;
  }

  with(env: Environment): Ctl {
    return new Ctl({ ...this.#env, ...env });
  }

  start(...words: string[]): Running {
    return new Running([process.execPath, INSTALLED, ...words], this.#env);
  }

  run(...words: string[]): Promise<Ended> {
    return this.pipe("", ...words);
  }

  pipe(input: string | Uint8Array, ...words: string[]): Promise<Ended> {
    const running = this.start(...words);
    running.child.stdin.end(input);
    return running.ended;
  }

  /** Runs the command on a pseudo-terminal. Both of its output streams then appear in `out`. */
  onTerminal(...words: string[]): Running {
    const line = [process.execPath, INSTALLED, ...words].map(shellWord).join(" ");
    return new Running(["script", "-qefc", `exec ${line}`, "/dev/null"], { ...this.#env, SHELL: "/bin/sh" });
  }
}

export function skipWithoutTerminal(): string | false {
  const { stdout } = spawnSync("script", ["--version"], { encoding: "utf8" });
  return /util-linux/.test(stdout) ? false : "util-linux's script is not on the PATH";
}
