import assert from "node:assert/strict";
import { type ChildProcess, type SpawnSyncReturns, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, describe, it } from "node:test";
import { simCommand } from "./node-sim-command.ts";
import { drawPlan } from "./plan/draw-plan.ts";
import { formatPlan, parsePlan } from "./plan/plan-json.ts";
import { runToy, TOY_KEYS } from "./testing/toy-run.ts";

const MAIN = join(import.meta.dirname, "testing/toy-sim-main.ts");
const JOB = join(import.meta.dirname, "testing/toy-job-main.ts");
const folder = mkdtempSync(join(tmpdir(), "quorate-sim-"));
const env = { ...process.env, LEDGER_PAGE: join(folder, "new/ledger.md"), REGRESSIONS_FOLDER: join(folder, "stored") };
after(() => rmSync(folder, { recursive: true }));

/** In a process of its own, in the folder. */
function spawned(...args: string[]): SpawnSyncReturns<string> {
  return spawnSync(process.execPath, [MAIN, ...args], { cwd: folder, encoding: "utf8", env });
}

type Output = { readonly status: number; readonly stdout: string; readonly stderr: string };

/** Runs the command in this process; its jobs are child processes. */
async function sim(...args: string[]): Promise<Output> {
  const [printed, errors]: [string[], string[]] = [[], []];
  const status = await simCommand(args, {
    runPlan: runToy,
    jobMain: JOB,
    ledgerPage: env.LEDGER_PAGE,
    regressionsFolder: env.REGRESSIONS_FOLDER,
    print: (text) => printed.push(text),
    printError: (text) => errors.push(text),
  });
  return { status, stdout: printed.join(""), stderr: errors.join("") };
}

/** A file of the folder. */
const at = (path: string): string => join(folder, path);

const keys = (count: number): string => JSON.stringify({ favour: ["crash"], workload: { keys: count } });
const linesOf = ({ stdout }: { readonly stdout: string }): string[] => stdout.split("\n").filter((line) => line !== "");

describe("sim/node-sim-command", () => {
  for (const [args, says] of [
    [["--frob"], /--frob is no option/],
    [["--seed"], /--seed/],
    [["--seed", "x"], /--seed takes a whole number from 0 on, not "x"/],
    [["--seed", "-1"], /--seed/],
    [["--seed", "1.5"], /--seed takes/],
    [["--seeds", "0"], /--seeds takes a whole number from 1 on/],
    [["--seeds", "5", "--jobs", "0"], /--jobs takes/],
    [["--seeds", "5", "--jobs", "1000"], /no more than 256/],
    [["--seeds", "5", "--minutes", "0"], /--minutes takes/],
    [["--from", "5"], /want --seeds N or --minutes M/],
    [["--seed", "1", "--seeds", "2"], /--seed is for one run, --seeds for many/],
    [["--seeds", "2", "--html", "x"], /--html is for one run/],
    [["--seed", "1", "--plan", "x"], /two different runs/],
    [["--plan", "x", "--hint", "{}"], /--hint is for drawn plans/],
    [["--plan", "no-such-file"], /--plan no-such-file: ENOENT/],
    [["--seed", "1", "--hint", "{"], /--hint: the hint is not JSON/],
    [["--seed", "1", "--hint", '{"favor":[]}'], /hint has no field favor/],
    [["--regressions", "--quiet"], /stands alone/],
    [["7"], /7/],
    [[], /want --seed N, --plan FILE or --seeds N/],
  ] as const) {
    it(`refuses ${args.length === 0 ? "an empty command line" : args.join(" ")} with one sentence`, async () => {
      const { status, stdout, stderr } = await sim(...args);
      assert.equal(status, 2);
      assert.equal(stdout, "");
      assert.match(stderr, says);
      assert.match(stderr, /^sim: [^\n]+\n$/);
    });
  }

  it("exits with code 2 for a usage error", () => {
    const { status, stdout, stderr } = spawned("--seed", "x");
    assert.deepEqual([status, stdout], [2, ""]);
    assert.match(stderr, /^sim: --seed takes/);
  });

  it("prints the plan, a line per event, and the verdict", async () => {
    const { status, stdout } = await sim("--seed", "7", "--hash");
    assert.equal(status, 0);
    const plan = drawPlan(7);
    assert.match(stdout, /^seed 7\n {2}cluster/);
    const events = linesOf({ stdout }).filter((line) => line.includes(" sim  phase "));
    assert.equal(events.length, plan.faults.length);
    assert.match(stdout, /\nseed 7: all promises kept\n.*\ntrace hash [0-9a-f]+\n$/);
    assert.match((await sim("--help")).stdout, /--stop-at-first/);
  });

  it("gives the same hash in two processes, and another one for another seed", () => {
    const hashes = ["7", "7", "8"].map((seed) => linesOf(spawned("--seed", seed, "--hash", "--quiet")).at(-1));
    assert.match(hashes[0] ?? "", /^trace hash /);
    assert.equal(hashes[0], hashes[1]);
    assert.notEqual(hashes[0], hashes[2]);
  });

  it("prints only the verdict with --quiet", async () => {
    const { status, stdout } = await sim("--seed", "7", "--quiet", "--hint", keys(TOY_KEYS.breaks));
    assert.equal(status, 1);
    assert.match(stdout, /^seed 7: C0 toy at \d+\.\d{3} s: it crashed\n/);
    assert.equal(linesOf({ stdout }).length, 2);
  });

  it("writes the page and raft's events, into folders that it makes", async () => {
    const { status, stdout } = await sim(
      "--seed",
      "7",
      "--quiet",
      "--html",
      at("a/b/run.html"),
      "--ndjson",
      at("c/raft.ndjson"),
    );
    assert.equal(status, 0);
    assert.equal(linesOf({ stdout }).at(-1), `page ${at("a/b/run.html")}`);
    assert.match(readFileSync(join(folder, "a/b/run.html"), "utf8"), /<!doctype html>/i);
    const events = readFileSync(join(folder, "c/raft.ndjson"), "utf8").trimEnd().split("\n");
    const { faults } = drawPlan(7);
    assert.equal(events.length, faults.length);
    assert.deepEqual(JSON.parse(events[0] ?? ""), { tag: "trace", event: { name: faults[0]?.kind, nid: "7" } });
  });

  it("picks a file and a seed for a bare --html, and prints its path instead of every event", async () => {
    const named = await sim("--html", "--seed", "7", "--out", at("drawn"));
    assert.equal(named.status, 0);
    assert.match(named.stdout, /^seed 7\n {2}cluster/);
    assert.equal(named.stdout.includes(" sim  phase "), false);
    assert.equal(linesOf(named).at(-1), `page ${at("drawn/run-7.html")}`);
    const { stdout } = await sim("--out", at("drawn"), "--html");
    const seed = /^seed (\d+)\n/.exec(stdout)?.[1];
    assert.equal(linesOf({ stdout }).at(-1), `page ${at(`drawn/run-${seed}.html`)}`);
    assert.match(readFileSync(at(`drawn/run-${seed}.html`), "utf8"), /<!doctype html>/i);
  });

  it("shrinks a failure, and leaves a page and a plan that fails in the same way", async () => {
    const { status, stdout } = await sim("--seed", "3", "--hint", keys(TOY_KEYS.breaks), "--out", at("one"));
    assert.equal(status, 1);
    assert.match(stdout, /page .*one\/seed-3\.html\nplan .*one\/seed-3\.plan\.json\n$/);
    const plan = parsePlan(readFileSync(join(folder, "one/seed-3.plan.json"), "utf8"));
    assert.deepEqual(
      plan.faults.map(({ kind }) => kind),
      ["crash"],
    );
    assert.ok(existsSync(join(folder, "one/seed-3.html")));
    const again = await sim("--plan", at("one/seed-3.plan.json"), "--quiet");
    assert.equal(again.status, 1);
    assert.match(again.stdout, /^seed 3: C0 toy /);
  });

  it("keeps the original plan with --no-shrink", async () => {
    await sim("--seed", "3", "--hint", keys(TOY_KEYS.breaks), "--out", at("large"), "--no-shrink");
    const plan = parsePlan(readFileSync(join(folder, "large/seed-3.plan.json"), "utf8"));
    assert.deepEqual(plan, drawPlan(3, { favour: ["crash"], workload: { keys: TOY_KEYS.breaks } }));
  });

  it("runs many seeds, and prints the totals", async () => {
    const { status, stdout } = await sim("--seeds", "25", "--from", "1", "--jobs", "2");
    assert.equal(status, 0);
    assert.match(stdout, /^25 seeds from 1, 2 jobs\n25 seeds, [\d.]+ simulated hours, 250 operations, /);
    assert.match(stdout, /2 seeds ran twice with one hash\nall promises kept\n$/);
  });

  it("draws the first seed, and prints it", async () => {
    assert.match((await sim("--seeds", "1")).stdout, /^1 seeds from \d+, 1 jobs\n/);
  });

  it("prints failing seeds with their rule and command, and shrinks the first of each rule", async () => {
    const { status, stdout } = await sim(
      "--seeds",
      "4",
      "--from",
      "1",
      "--hint",
      keys(TOY_KEYS.breaks),
      "--out",
      at("many"),
    );
    assert.equal(status, 1);
    for (const seed of [1, 2, 3, 4])
      assert.ok(stdout.includes(`seed ${seed}: C0 toy: it crashed\n  npm run sim -- --seed ${seed} --hint '{"favour"`));
    assert.equal(readdirSync(join(folder, "many")).length, 4);
    assert.match(stdout, /faults became 1 in \d+ runs\n {2}page .*many\/seed-/);
    assert.match(stdout, /\n4 seeds failed\n$/);
  });

  it("prints JSON with --quiet and --json", async () => {
    const args = ["--seeds", "50", "--from", "1", "--quiet", "--stop-at-first", "--jobs", "1"];
    const quiet = await sim(...args, "--hint", keys(TOY_KEYS.breaks));
    assert.equal(quiet.status, 1);
    assert.deepEqual(
      linesOf(quiet).map((line) => JSON.parse(line) as unknown),
      [{ seed: 1, rule: "C0 toy", sentence: "it crashed" }],
    );
    const json = linesOf(await sim("--seeds", "3", "--from", "1", "--json"));
    assert.equal(json.length, 1);
    const { summary, seeds, failed } = JSON.parse(json[0] ?? "") as Record<string, unknown>;
    assert.deepEqual({ summary, seeds, failed }, { summary: true, seeds: 3, failed: 0 });
  });

  it("counts a job that dies as a failure of its seed, and continues", async () => {
    const args = ["--seeds", "3", "--from", "1", "--jobs", "1", "--no-shrink"];
    const { status, stdout } = await sim(...args, "--hint", keys(TOY_KEYS.dies));
    assert.equal(status, 1);
    for (const seed of [1, 2, 3])
      assert.ok(stdout.includes(`seed ${seed}: process: the process of the run ended: SIGKILL\n`));
    assert.match(stdout, /^3 seeds, /m);
  });

  it("finds a run that asks for the real time", async () => {
    const { stdout } = await sim("--seed", "1", "--quiet", "--hint", keys(TOY_KEYS.asksTheTime));
    assert.match(stdout, /the simulated code asked for performance\.now/);
  });

  it("exits cleanly when stdout is closed", async () => {
    const child = spawn(process.execPath, [MAIN, "--seed", "1"], { cwd: folder, env });
    child.stdout.destroy();
    const { code, output } = await ended(child);
    assert.deepEqual({ code, output }, { code: 0, output: "" });
  });

  it("prints the totals when it is interrupted, or its time is up", async () => {
    const child = spawn(process.execPath, [MAIN, "--minutes", "10", "--from", "1", "--jobs", "1"], {
      cwd: folder,
      env,
    });
    const closed = ended(child);
    await once(child.stdout, "data");
    child.kill("SIGINT");
    const { code, output } = await closed;
    assert.equal(code, 0);
    assert.match(output, /\n[\d,]+ seeds, [\d.]+ simulated hours, /);
    const timed = await sim("--minutes", "0.005", "--jobs", "1");
    assert.equal(timed.status, 0);
    assert.match(timed.stdout, /^seeds from \d+, 1 jobs\n[\d,]+ seeds, /);
  });

  it("adds the totals to the ledger, run by run", async () => {
    for (const from of ["1", "6"])
      assert.equal((await sim("--seeds", "5", "--from", from, "--jobs", "1", "--ledger")).status, 0);
    assert.equal(operationsOf(readFileSync(env.LEDGER_PAGE, "utf8")), 100);
  });

  it("says so when the page holds no ledger", async () => {
    writeFileSync(env.LEDGER_PAGE, "# Notes\n");
    assert.match((await sim("--seeds", "1", "--ledger")).stderr, /the ledger was not written: .*no ledger markers/);
  });

  it("replays the regressions", async () => {
    mkdirSync(join(env.REGRESSIONS_FOLDER, "regressions"), { recursive: true });
    const store = (text: string): void => writeFileSync(join(env.REGRESSIONS_FOLDER, "regressions.txt"), text);
    const plan = drawPlan(9, { favour: ["crash"], workload: { keys: TOY_KEYS.breaks } });
    writeFileSync(join(env.REGRESSIONS_FOLDER, "regressions/nine.json"), formatPlan(plan));
    store("4 v1 # the fourth\n");
    assert.equal((await sim("--regressions")).stdout, "ok    seed 4  the fourth\n1 regressions, 0 failed\n");
    store("4 v1 # the fourth\nplan:nine.json v1 # the ninth\n");
    const { status, stdout } = await sim("--regressions");
    assert.equal(status, 1);
    assert.match(stdout, /\nFAIL {2}nine\.json {2}C0 toy: it crashed\n2 regressions, 1 failed\n$/);
  });
});

function operationsOf(page: string): number {
  const row = page.split("\n").find((line) => line.startsWith("| all |"));
  return Number((row?.split("|")[5] ?? "0").replaceAll(",", ""));
}

async function ended(child: ChildProcess): Promise<{ readonly code: number | null; readonly output: string }> {
  let output = "";
  child.stdout?.setEncoding("utf8").on("data", (text: string) => {
    output += text;
  });
  const [code] = (await once(child, "close")) as [number | null];
  return { code, output };
}
