/**
 * Python packages for the suites, in virtual environments below node_modules/.cache. Installs nothing on the system;
 * pip uses this machine's configured index.
 */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "@quorate/base";
import { commandOutput } from "@quorate/testkit";

const CACHE = join(import.meta.dirname, "../../../node_modules/.cache/clients-python");
const INSTALL_MS = 600_000;

/** The folder of an environment with these packages, created on first use; or the reason why there is none. */
export async function pythonWith(...packages: readonly string[]): Promise<{ readonly folder: string } | string> {
  const name = createHash("sha256").update(packages.join("\n")).digest("hex").slice(0, 16);
  const folder = join(CACHE, name);
  const whole = join(folder, "whole");
  if (existsSync(whole)) return { folder };
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const options = { cwd: CACHE, timeoutMs: INSTALL_MS };
  try {
    await commandOutput("python3", ["-m", "venv", folder], options);
    const args = ["install", "--quiet", "--disable-pip-version-check", ...packages];
    await commandOutput(join(folder, "bin/pip"), args, options);
  } catch (error) {
    return `no ${packages.join(", ")} for Python here (${messageOf(error).split("\n").at(-1)})`;
  }
  writeFileSync(whole, "");
  return { folder };
}

/** Creates the environment. Returns the reason if that fails. */
export async function preparePythonWith(packages: readonly string[]): Promise<string | undefined> {
  const found = await pythonWith(...packages);
  return typeof found === "string" ? found : undefined;
}
