/**
 * `npm run suite -- raft [--scripts N] [--seed N]`: etcd's raft runs random scripts, and ours must give the same output
 * at every step. Two controls show that the comparison can fail.
 *
 * The program in generator/ draws about 600 commands for each script, and runs them on five nodes of etcd's
 * `rafttest.InteractionEnv`. Our testkit replays the transcript. Every message, Ready and progress must be equal, but
 * log lines are not compared. A transcript that differs is kept in data-raft/.
 *
 * The scripts lose and reorder messages. They must cover async storage, joint configurations, learners, transfers,
 * compaction and reads. They have no restarts.
 *
 * The generator avoids the known differences from etcd's raft, and marks each such place with "Known difference". Three
 * would occur in most scripts, so the testkit follows etcd there: it sends vote requests early, leaves snapshots out of
 * `MustSync`, and proposes a configuration change as if it were forwarded.
 */
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { commandOutput, drawSeed, removeFolder, replayCorpus, runCommand, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";

const USAGE = "usage: npm run suite -- raft [--scripts N] [--seed N]";
/** This bounds the transcripts that are on disk at one time. */
const SCRIPTS_PER_BATCH = 500;
/** The controls always use the first seeds, so that their result does not depend on the options. */
const CONTROL_SCRIPTS = 60;
const MUTANTS = ["heartbeat-commits-beyond-match", "read-before-first-commit"];
/** The scripts must reach each of these. A pattern matches raft's output, and not the command that may cause it. */
const SUBJECTS: Readonly<Record<string, RegExp>> = {
  "async storage": /MsgStorageApplyResp/,
  "joint configurations": /VotersOutgoing:\[\d/,
  learners: /StateReplicate .*learner/,
  transfers: /MsgTimeoutNow/,
  "snapshots after compaction": /StateSnapshot/,
  reads: /^ReadStates/m,
};
const FAILURES = "data-raft/interaction";

const { seed, scripts } = readArguments();
const generator = join(tempFolder(), "generator");
await commandOutput("go", ["build", "-buildvcs=false", "-o", generator], {
  cwd: join(ROOT, "suites/raft/generator"),
  timeoutMs: 0,
});
await compare();
const controls = await generate(1, CONTROL_SCRIPTS);
checkSubjects(controls);
await findMutants(controls);

function readArguments(): { seed: number; scripts: number } {
  try {
    const { values } = parseArgs({ options: { seed: { type: "string" }, scripts: { type: "string" } } });
    const numbers = { seed: Number(values.seed ?? drawSeed()), scripts: Number(values.scripts ?? 5_000) };
    if (Object.values(numbers).every(Number.isSafeInteger) && numbers.seed >= 0 && numbers.scripts > 0) return numbers;
  } catch {
    // An unknown option gets the usage too.
  }
  console.error(`${USAGE}\nBoth are whole numbers, and --scripts is at least 1.`);
  process.exit(2);
}

/** Returns a new folder with the transcripts of these seeds. */
async function generate(first: number, count: number): Promise<string> {
  const folder = tempFolder();
  mkdirSync(join(folder, "interaction"));
  await commandOutput(generator, [join(folder, "interaction"), `${first}`, `${count}`], { timeoutMs: 0 });
  return folder;
}

async function compare(): Promise<void> {
  let [equal, steps] = [0, 0];
  for (let done = 0; done < scripts; done += SCRIPTS_PER_BATCH) {
    const folder = await generate(seed + done, Math.min(SCRIPTS_PER_BATCH, scripts - done));
    for (const { name, directives, failure } of replayCorpus(folder)) {
      steps += directives;
      if (failure === undefined) equal++;
      else keepFailure(folder, name, failure);
    }
    removeFolder(folder);
  }
  report(equal === scripts, `${equal} of ${scripts} scripts from --seed=${seed} are equal, with ${steps} steps in all`);
}

function keepFailure(folder: string, name: string, failure: string): void {
  mkdirSync(join(ROOT, FAILURES), { recursive: true });
  copyFileSync(join(folder, name), join(ROOT, FAILURES, "..", name));
  report(false, `${failure}\n  To replay the transcripts in ${FAILURES}: RAFT_CORPUS=data-raft npm run -s corpus`);
}

function checkSubjects(folder: string): void {
  const read = (i: number): string => readFileSync(join(folder, `interaction/seed-${i + 1}.txt`), "utf8");
  const texts = Array.from({ length: CONTROL_SCRIPTS }, (_, i) => read(i));
  for (const [subject, pattern] of Object.entries(SUBJECTS)) {
    const count = texts.filter((text) => pattern.test(text)).length;
    report(count > 0, `${count} of ${CONTROL_SCRIPTS} scripts have ${subject}`);
  }
}

async function findMutants(folder: string): Promise<void> {
  const register = pathToFileURL(join(ROOT, "packages/sim/src/mutants/node-register-mutant.ts")).href;
  const args = ["--import", register, join(ROOT, "packages/testkit/src/transcripts/corpus-main.ts")];
  const differences = replayCorpus(folder).filter(({ failure }) => failure !== undefined).length;
  report(differences === 0, `${differences} of ${CONTROL_SCRIPTS} scripts differ without a mutant`);
  for (const mutant of MUTANTS) {
    const env = { ...process.env, MUTANT: mutant, RAFT_CORPUS: folder };
    const { stdout, stderr } = await runCommand(process.execPath, args, { env, timeoutMs: 0 });
    // Only a different output counts. An exception could come from a broken patch.
    const count = stdout.match(/^ {2}expected: /gm)?.length ?? 0;
    report(count > 0, `${count} of ${CONTROL_SCRIPTS} scripts differ with the mutant ${mutant}\n${stderr}`.trim());
  }
}

function report(isOk: boolean, text: string): void {
  console.log(`${isOk ? "ok  " : "FAIL"}  ${text}`);
  if (!isOk) process.exitCode = 1;
}
