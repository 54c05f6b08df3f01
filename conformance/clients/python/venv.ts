/**
 * Python packages for the suites, in virtual environments below node_modules/.cache. Installs nothing on the system;
 * pip uses this machine's configured index.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../common/children.ts";

const CACHE = join(import.meta.dirname, "../../../../node_modules/.cache/clients-python");
const INSTALL_MS = 600_000;

/** The folder of an environment with these packages, created on first use; or the reason why there is none. */
export async function pythonWith(...packages: readonly string[]): Promise<{ readonly folder: string } | string> {
  const name = createHash("sha256").update(packages.join("\n")).digest("hex").slice(0, 16);
  const folder = join(CACHE, name);
  const whole = join(folder, "whole");
  if (existsSync(whole)) return { folder };
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const steps: readonly (readonly [string, ...string[]])[] = [
    ["python3", "-m", "venv", folder],
    [join(folder, "bin/pip"), "install", "--quiet", "--disable-pip-version-check", ...packages],
  ];
  for (const [program, ...args] of steps) {
    const why = await fault(program, args);
    if (why !== undefined) return `no ${packages.join(", ")} for Python here (${why})`;
  }
  writeFileSync(whole, "");
  return { folder };
}

/** Creates the environment. Returns the reason if that fails. */
export async function preparePythonWith(packages: readonly string[]): Promise<string | undefined> {
  const found = await pythonWith(...packages);
  return typeof found === "string" ? found : undefined;
}

async function fault(program: string, args: readonly string[]): Promise<string | undefined> {
  try {
    const { exitCode, stderr } = await run(program, args, { cwd: CACHE, timeoutMs: INSTALL_MS });
    return exitCode === 0 ? undefined : (stderr.trim().split("\n").at(-1) ?? `exit code ${exitCode}`);
  } catch (error) {
    return String(error);
  }
}
