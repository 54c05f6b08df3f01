/** A failure in any kind of step of .ci/run must fail the whole run. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { runCommand, skipWithoutLinux } from "@quorate/testkit";
import { ROOT } from "../tidy/repository.ts";

describe(".ci/steps.sh", { skip: skipWithoutLinux("bash") }, () => {
  for (const [steps, code, continues] of [
    ["start a true; step b true; check c true; finish_started", 0, true],
    ["step a false", 1, false],
    ["start a false; finish_started", 1, false],
    ["check a false", 1, true],
    ["start a check b false; finish_started", 1, true],
  ])
    it(`exits with ${code} after ${steps}`, async () => {
      const script = `set -euo pipefail; source .ci/steps.sh; ${steps}; echo continued`;
      const { exitCode, stdout } = await runCommand("bash", ["-c", script], { cwd: ROOT });
      assert.deepEqual([exitCode, stdout.includes("continued")], [code, continues]);
    });

  it("ends with the last lines of a failed check", async () => {
    const script =
      "set -euo pipefail; source .ci/steps.sh; check a sh -c 'echo the cause >&2; false' | cat; check b true";
    const { stdout } = await runCommand("bash", ["-c", script], { cwd: ROOT });
    assert.match(stdout, /in all\n\n=== a\nthe cause\n$/);
  });

  it("saves the times of the steps that pass", async () => {
    const script = `set -euo pipefail; source .ci/steps.sh; times_file=$steps_folder/times
      check "a b" true; check c false; cat "$times_file" >&2`;
    assert.match((await runCommand("bash", ["-c", script], { cwd: ROOT })).stderr, /^\d+ \d+ a b\n$/);
  });

  it("refuses an unknown part of .ci/run before it runs a step", async () => {
    const { exitCode, stdout, stderr } = await runCommand(".ci/run", ["file"], { cwd: ROOT });
    assert.deepEqual([exitCode, stdout], [2, ""]);
    assert.match(stderr, /^there is no part file\nusage: /);
  });
});
