/** No test may fall between the shares, and the budget must notice growth. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { commandOutput, runCommand, skipWithoutLinux } from "@quorate/testkit";
import { isInLevel } from "../runner/test-levels.ts";
import { ROOT, readTexts } from "../tidy/repository.ts";
import { refresh } from "./durations.ts";
import { allJobs, FIXED_FILES, PARTS } from "./jobs.ts";
import { checkBudget, divide, SHARES, shareOfTree } from "./shares.ts";

const NUMBERS = Array.from({ length: SHARES }, (_, i) => i + 1);
const job = (name, isFixed = false) => ({ part: "alone", name, isFixed });
const minutes = (rows) => new Map(Object.entries(rows).map(([name, n]) => [name, { wallMs: n * 60_000, cpuMs: 0 }]));

/** Returns what the scripts of CI start for a share, and what they report as left out. */
async function dryRun(share) {
  const script = `set -euo pipefail; source .ci/steps.sh; source .ci/jobs.sh
    "$0" tools/ci/main.ts plan ${share} >"$plan"
    check() { if [[ $1 == *"test files" ]]; then printf 'started %s\\n' "\${@:4}"; else echo "started \${*:2}"; fi; }
    for part in ${PARTS.join(" ")}; do run_part $part; done; print_left_out`;
  const output = await commandOutput("bash", ["-c", script, process.execPath], { cwd: ROOT });
  const names = (pattern) => [...output.matchAll(pattern)].map((match) => match[1]).sort();
  return { started: names(/^started (?:\.\/)?(.+)/gm), leftOut: names(/^--share=\d+ \S+ (.+)/gm) };
}

describe("tools/ci/shares", () => {
  const jobs = allJobs();
  const names = jobs.map(({ name }) => name).sort();

  it("has every test file in npm test or in a job, and every part in .ci/run", () => {
    const others = [...readTexts(/\.test\.tsx?$/).keys()].filter((file) => !isInLevel(file, "sample"));
    assert.ok(others.length > 100);
    for (const file of others) assert.ok(names.includes(file), file);
    assert.ok(readFileSync(join(ROOT, ".ci/run"), "utf8").includes(`PARTS=(${PARTS.join(" ")})`));
  });

  it("starts a fixed job in every share, and each other job in one", { skip: skipWithoutLinux("bash") }, async () => {
    assert.deepEqual(await dryRun("all"), { started: names, leftOut: [] });
    const runs = [];
    for (const share of NUMBERS) runs.push(await dryRun(share));
    for (const { started, leftOut } of runs) assert.deepEqual([...started, ...leftOut].sort(), names);
    for (const { name, isFixed } of jobs)
      assert.equal(runs.filter(({ started }) => started.includes(name)).length, isFixed ? SHARES : 1, name);
  });

  it("notices when a fixed file is renamed", () => {
    for (const text of Object.values(FIXED_FILES).flat())
      assert.ok(
        names.some((name) => name.includes(text)),
        text,
      );
  });

  it("has a tree for every share, and refuses any other share", async () => {
    assert.deepEqual(
      new Set(NUMBERS.map((n) => shareOfTree(n.toString(16).padStart(2, "0").padStart(40, "f")))),
      new Set(NUMBERS),
    );
    const args = [join(import.meta.dirname, "main.ts"), "plan", `${SHARES + 1}`];
    const { exitCode, stderr } = await runCommand(process.execPath, args);
    assert.equal(exitCode, 2);
    assert.match(stderr, /^there is no share/);
  });

  it("balances the shares by duration", () => {
    const short = Array.from({ length: 3 * (SHARES - 1) }, (_, i) => job(`${i}`));
    const sizes = divide([...short, job("long")], minutes({ long: 1 })).map((share) => share.length);
    assert.deepEqual(sizes, [1, ...Array(SHARES - 1).fill(3)]);
  });

  it("exceeds the budget with a long fixed part, a long share, or many new files", () => {
    const some = [job("fixed", true), job("a"), job("b")];
    const isMet = (rows, more = []) =>
      checkBudget([...some, ...more], minutes({ fixed: 10, a: 15, b: 15, ...rows })).isMet;
    const many = Array.from({ length: 100 * SHARES }, (_, i) => job(`${i}`));
    assert.deepEqual([isMet({}), isMet({ fixed: 26 }), isMet({ b: 31 }), isMet({}, many)], [true, false, false, false]);
  });

  it("refreshes the table from a machine that is twice as fast", () => {
    const same = Array.from({ length: 10 }, (_, i) => `same-${i}`);
    const rows = (keys, wallMs, cpuMs) => keys.map((name) => [name, { wallMs, cpuMs }]);
    const table = new Map(rows([...same, "slower", "not run", "deleted"], 10_000, 4_000));
    const measured = new Map([...rows(same, 8_000, 2_000), ...rows(["slower", "new"], 30_000, 20_000)]);
    assert.deepEqual(
      refresh(
        [...same, "slower", "not run", "new"].map((name) => job(name)),
        table,
        measured,
      ),
      new Map([...rows([...same, "not run"], 10_000, 4_000), ...rows(["slower", "new"], 50_000, 40_000)]),
    );
  });
});
