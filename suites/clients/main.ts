/**
 * `npm run suite -- clients [PART] [--seed N] [--reference ETCD] [--subject BIN] [--bite] [--quick | --slow]`: compares
 * a server with etcd through third-party clients. Prints a line per part and a summary; exits with 1 on any difference
 * that is not permitted. With `--prepare` it only downloads and builds what the parts need.
 *
 * etcd 3.5 is the reference, and Quorate the subject. parts.ts lists the parts, and `--slow` adds Java and Rust. A part
 * whose tools are missing is skipped. etcdctl/normalise.ts and differential/permitted.ts say what may differ, and why.
 * Python's etcd3-py is left out, because its leases have a race that also fails on etcd.
 *
 * To test the comparison, pass the reference as `--subject`: there must be no difference. `--bite` corrupts one
 * character or field of the subject's responses, and prints each change that went unnoticed. All of those must be in
 * values that may differ.
 *
 * The suite never sends what crashes etcd 3.5, loses data there, or has no defined response: an unknown alarm action, a
 * transaction with a future revision to several members, and the requests that differential/random-requests.ts lists.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "@quorate/base";
import { drawSeed } from "@quorate/testkit";
import { Falsifier } from "../common/falsifier.ts";
import type { Part } from "../common/part.ts";
import { findReference } from "../common/reference.ts";
import { skipStep } from "../common/skip.ts";
import { type Entry, partsNamed, runParts } from "./parts.ts";

const SUBJECT = join(import.meta.dirname, "../../bin/quorate");
const MAX_SHOWN_WHOLE = 10;
const FALSIFY_CHANCE = 0.05;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: "string" },
    reference: { type: "string" },
    subject: { type: "string" },
    bite: { type: "boolean", default: false },
    quick: { type: "boolean", default: false },
    slow: { type: "boolean", default: false },
    prepare: { type: "boolean", default: false },
  },
});

/** What is missing is no failure: the part tries again when it runs, and is then skipped. */
async function prepareAll(entries: readonly Entry[]): Promise<void> {
  for (const { name, prepare } of entries) {
    if (prepare === undefined) continue;
    const start = performance.now();
    const missing = await prepare();
    console.log(
      `${name.padEnd(14)} ${missing === undefined ? "prepared" : `NOT PREPARED: ${missing}`}, ${since(start)}`,
    );
  }
}

async function testAll(entries: readonly Entry[]): Promise<boolean> {
  const reference = findReference(values.reference);
  if (typeof reference === "string") throw new Error(reference);
  const subject = values.subject ?? SUBJECT;
  if (!existsSync(subject)) throw new Error(`there is no ${subject}`);
  const seed = values.seed === undefined ? drawSeed() : Number(values.seed);
  console.log(`reference: etcd ${reference.version} (${reference.etcd}); subject: ${subject}; seed ${seed}`);
  let isRight = true;
  await runParts(entries, async (entry) => {
    const falsifier = values.bite ? new Falsifier(seed, FALSIFY_CHANCE) : undefined;
    const recipes = [
      { label: "reference", binary: reference.etcd },
      { label: "subject", binary: subject },
    ] as const;
    const part = { recipes, reference, seed, isPatient: values.slow, isQuick: values.quick, falsifier };
    if (!(await testPart(entry, part))) isRight = false;
  });
  console.log(isRight ? "all equal" : "NOT EQUAL");
  return isRight;
}

async function testPart({ name, test }: Entry, part: Part): Promise<boolean> {
  const start = performance.now();
  const { count, unit, failures, note = "", skipped } = await test(part);
  if (skipped !== undefined) skipStep(name, skipped);
  if (skipped !== undefined) return true;
  for (const [i, { short, whole }] of failures.entries()) console.log(i < MAX_SHOWN_WHOLE ? `\n${whole}` : short);
  const again = `npm run suite -- clients ${name} --seed ${part.seed}${part.isQuick ? " --quick" : ""}`;
  if (failures.length > 0) console.log(`\nrun again: ${again}`);
  const evaluation = failures.length === 0 ? "equal" : `${failures.length} differ`;
  const { count: falsified = 0, missed = [] } = part.falsifier ?? {};
  for (const miss of missed) console.log(`missed: ${miss}`);
  const falsifications =
    part.falsifier === undefined ? "" : `; ${falsified} falsified, ${missed.length} of them missed`;
  console.log(
    `${name.padEnd(14)} ${String(count).padStart(7)} ${unit}, ${evaluation}, ${since(start)}${note}${falsifications}`,
  );
  return failures.length === 0;
}

function since(start: number): string {
  return `${((performance.now() - start) / 1_000).toFixed(1)} s`;
}

// The tools' environment variables must not affect the comparison.
for (const name of Object.keys(process.env)) if (/^ETCD(CTL|UTL)?_/.test(name)) delete process.env[name];
// Exiting kills the child processes and removes the temporary folders.
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));
try {
  if (values.quick && values.slow) throw new Error("--quick and --slow exclude each other");
  const entries = partsNamed(positionals, values.quick);
  if (values.prepare) await prepareAll(entries);
  else process.exitCode = (await testAll(entries)) ? 0 : 1;
} catch (error) {
  console.log(`the comparison failed: ${messageOf(error)}`);
  process.exitCode = 1;
}
