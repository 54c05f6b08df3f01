/**
 * `npm run test:clients [-- PART] [--seed N] [--reference ETCD] [--subject BIN] [--bite] [--slow]`: compares a server
 * with etcd through third-party clients. Prints a line per part and a summary; exits with 1 on any difference that is
 * not permitted.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "@quorate/base";
import { drawSeed } from "@quorate/testkit";
import { cleanUpAtExit } from "./children.ts";
import { testClientSuite } from "./client-suite.ts";
import { testClientv3 } from "./clientv3.ts";
import { testDifferential } from "./differential.ts";
import { testEtcd3 } from "./etcd3.ts";
import { testEtcdctl } from "./etcdctl.ts";
import { Falsifier } from "./falsifier.ts";
import { testGrpcJs, testGrpcJsMany } from "./grpc-js.ts";
import { testJetcd } from "./jetcd.ts";
import { testKubernetes } from "./kubernetes.ts";
import { testPages } from "./pages.ts";
import type { Part, PartResult } from "./part.ts";
import { testPatroni } from "./patroni.ts";
import { testPython } from "./python-clients.ts";
import { findReference } from "./reference.ts";

const PARTS: Readonly<Record<string, (part: Part) => Promise<PartResult>>> = {
  etcdctl: testEtcdctl,
  differential: testDifferential,
  etcd3: testEtcd3,
  "grpc-js": testGrpcJs,
  "grpc-js-many": testGrpcJsMany,
  clientv3: testClientv3,
  python: testPython,
  patroni: testPatroni,
  kubernetes: testKubernetes,
  jetcd: testJetcd,
  manual: testPages,
  client: testClientSuite,
};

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
    slow: { type: "boolean", default: false },
  },
});

async function testAll(): Promise<boolean> {
  const names = positionals.length === 0 ? Object.keys(PARTS) : positionals;
  const isPart = (name: string): boolean => Object.hasOwn(PARTS, name);
  if (!names.every(isPart)) throw new Error(`the parts are ${Object.keys(PARTS).join(", ")}`);
  const reference = findReference(values.reference);
  if (typeof reference === "string") {
    say(`SKIPPED: ${reference}`);
    return true;
  }
  const subject = values.subject ?? SUBJECT;
  if (!existsSync(subject)) throw new Error(`there is no ${subject}`);
  const seed = values.seed === undefined ? drawSeed() : Number(values.seed);
  say(`reference: etcd ${reference.version} (${reference.etcd}); subject: ${subject}; seed ${seed}`);
  let isRight = true;
  for (const name of names) {
    const falsifier = values.bite ? new Falsifier(seed, FALSIFY_CHANCE) : undefined;
    const recipes = [
      { label: "reference", binary: reference.etcd },
      { label: "subject", binary: subject },
    ] as const;
    if (!(await testPart(name, { recipes, reference, seed, isPatient: values.slow, falsifier }))) isRight = false;
  }
  say(isRight ? "all equal" : "NOT EQUAL");
  return isRight;
}

async function testPart(name: string, part: Part): Promise<boolean> {
  const start = performance.now();
  const { count, unit, failures, note = "", skipped } = await PARTS[name]!(part);
  if (skipped !== undefined) say(`${name.padEnd(14)} SKIPPED: ${skipped}`);
  if (skipped !== undefined) return true;
  const seconds = ((performance.now() - start) / 1_000).toFixed(1);
  for (const [i, { short, whole }] of failures.entries()) say(i < MAX_SHOWN_WHOLE ? `\n${whole}` : short);
  if (failures.length > 0) say(`\nrun again: npm run test:clients -- ${name} --seed ${part.seed}`);
  const evaluation = failures.length === 0 ? "equal" : `${failures.length} differ`;
  const { count: falsified = 0, missed = [] } = part.falsifier ?? {};
  for (const miss of missed) say(`missed: ${miss}`);
  const falsifications =
    part.falsifier === undefined ? "" : `; ${falsified} falsified, ${missed.length} of them missed`;
  say(`${name.padEnd(14)} ${String(count).padStart(7)} ${unit}, ${evaluation}, ${seconds} s${note}${falsifications}`);
  return failures.length === 0;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

// The tools' environment variables must not affect the comparison.
for (const name of Object.keys(process.env)) if (/^ETCD(CTL|UTL)?_/.test(name)) delete process.env[name];
cleanUpAtExit();
try {
  process.exitCode = (await testAll()) ? 0 : 1;
} catch (error) {
  say(`the comparison failed: ${messageOf(error)}`);
  process.exitCode = 1;
}
