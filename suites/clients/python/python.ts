/**
 * The part "python": three Python clients of etcd use all their features. The checks are the Python files here; this
 * file creates an environment for each, runs them on both servers, and compares the reports.
 */
import { join } from "node:path";
import { runCommand } from "@quorate/testkit";
import type { Part, PartResult } from "../../common/part.ts";
import type { System } from "../../common/system.ts";
import { type ProgramReport, reportsOf, testPrograms } from "../program-reports.ts";
import { preparePythonWith, pythonWith } from "./venv.ts";

type Client = {
  readonly packages: readonly string[];
  readonly program: string;
  readonly args?: readonly string[];
};

const CLIENTS: Readonly<Record<string, Client>> = {
  // Its generated messages and its lock need older dependencies.
  etcd3: {
    packages: ["etcd3==0.12.0", "protobuf==3.20.3", "tenacity==6.3.1"],
    program: "by_grpc.py",
    args: ["etcd3"],
  },
  "etcd-sdk-python": {
    packages: ["etcd-sdk-python==0.0.7", "protobuf"],
    program: "by_grpc.py",
    args: ["pyetcd"],
  },
  etcd3gw: { packages: ["etcd3gw==2.8.0"], program: "by_gateway.py" },
};

const PROGRAMS = import.meta.dirname;
/** Only a hang reaches it. */
const PROGRAM_MS = 600_000;

/** A client with its environment. */
type Ready = Client & { readonly name: string; readonly python: string };

export async function preparePython(): Promise<string | undefined> {
  let missing: string | undefined;
  for (const { packages } of Object.values(CLIENTS)) missing = (await preparePythonWith(packages)) ?? missing;
  return missing;
}

export async function testPython(part: Part): Promise<PartResult> {
  const ready: Ready[] = [];
  const missing: string[] = [];
  for (const [name, client] of Object.entries(CLIENTS)) {
    const found = await pythonWith(...client.packages);
    if (typeof found === "string") missing.push(found);
    else ready.push({ ...client, name, python: join(found.folder, "bin/python") });
  }
  if (ready.length === 0) return { count: 0, unit: "checks", failures: [], skipped: missing.join("; ") };
  const result = await testPrograms(part, (system) => useAll(system, ready));
  return { ...result, note: missing.length === 0 ? "" : `; left out: ${missing.join("; ")}` };
}

async function useAll(system: System, clients: readonly Ready[]): Promise<ProgramReport[]> {
  const reports: ProgramReport[] = [];
  for (const { name, python, program, args = [] } of clients) {
    const words = ["-B", join(PROGRAMS, program), ...args, system.endpoints];
    reports.push(...reportsOf(name, await runCommand(python, words, { cwd: system.root, timeoutMs: PROGRAM_MS })));
  }
  return reports;
}
