/**
 * `npm run suite -- newcomer` types the commands of the README and of Getting started in this checkout, on this Node.
 * CI runs it between .ci/first-build and the README's `npm test`. Only the ports
 * and the data directory differ from the pages, so that it cannot write to a developer's own cluster.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { environment, freePortRange, manualBlocks, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import { runUntilServing } from "../install/manual-setup.ts";
import { allDrivers } from "./drivers.ts";
import { expectToPass } from "./testing/page-tests.ts";

const PAGES = ["README.md", "docs/guides/getting-started.md"];

// Exit explicitly, so that the exit handlers end the pages' processes.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => process.exit(1));

for (const page of PAGES) {
  const ran = await expectToPass(allDrivers().find((driver) => driver.page === page)!);
  for (const { line, text } of manualBlocks().filter((block) => block.page === page && !ran.includes(block.line))) {
    assert.match(text, /^npm /, `${page}:${line} is not run as it is printed`);
    if (!text.includes("npm test")) await runInCheckout(text);
  }
  console.log(`${page} works on Node ${process.version}`);
}

async function runInCheckout(commands: string): Promise<void> {
  const folder = tempFolder();
  const script = commands.replace("npm start", `npm start -- "$DATA" --port ${await freePortRange(6)}`);
  const env = { ...environment(process.execPath), DATA: join(folder, "data") };
  const output = await runUntilServing(script, { cwd: ROOT, env }, join(folder, "log"));
  assert.doesNotMatch(output, /building Quorate/, `${commands.trim()} built again, although nothing had changed`);
}
