/** The packed tarball installed in an empty folder, three members, and worker processes that import it from there. */
import { type ChildProcess, fork } from "node:child_process";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LabCluster } from "@quorate/harness";
import { endWithTest, npm, ownToolchain, packBuilt, QUIETLY, tempFolder } from "@quorate/testkit";
import { ROOT } from "./root.ts";

const MAX_PROBLEMS_SHOWN = 20;

export class InstalledCluster {
  readonly folder: string = tempFolder();
  readonly #workers: ChildProcess[] = [];
  #cluster: LabCluster | undefined;

  /** @param program the command of the members, if it is not the installed one. */
  async start(flags: readonly string[] = [], program?: string): Promise<LabCluster> {
    this.#install();
    const command = [program ?? join(this.folder, "node_modules/.bin/quorate")];
    this.#cluster = await LabCluster.start({ mode: "spawned", size: 3, flags, program: command });
    return this.#cluster;
  }

  get endpoints(): string[] {
    return this.#cluster?.members.map(({ clientUrl }) => clientUrl) ?? [];
  }

  /** Runs a program of `suites` with the arguments `name`, the endpoints and `args`. It can import no workspace. */
  fork(program: string, name: string, ...args: string[]): ChildProcess {
    const options = { cwd: this.folder, execArgv: ["--expose-gc"] };
    const child = fork(join(this.folder, "suites", program), [name, this.endpoints.join(), ...args], options);
    endWithTest(child);
    this.#workers.push(child);
    return child;
  }

  async stop(): Promise<void> {
    for (const child of this.#workers) child.kill("SIGKILL");
    await this.#cluster?.stop();
  }

  #install(): void {
    const { folder } = this;
    const { tarball } = packBuilt(ownToolchain(), ROOT, folder);
    npm(ownToolchain(), ["install", "--prefix", folder, ...QUIETLY, tarball], folder);
    cpSync(join(ROOT, "suites"), join(folder, "suites"), { recursive: true });
    writeFileSync(join(folder, "suites/package.json"), '{ "type": "module" }');
  }
}

/** Prints the verdict, and sets the exit code. */
export function conclude(problems: readonly string[], success: string): void {
  console.log(problems.length === 0 ? success : `FAILED:\n${problems.slice(0, MAX_PROBLEMS_SHOWN).join("\n")}`);
  process.exitCode = problems.length === 0 ? 0 : 1;
}
