/** The part `client`: the suite of `quorate/client` against etcd 3.5 and 3.7, which `npm test` does not fetch. */
import { join } from "node:path";
import { findOrBuildEtcd, runCommand } from "@quorate/testkit";
import type { Part, PartResult } from "../common/part.ts";

const RUN_TESTS = join(import.meta.dirname, "../../../tools/dist/run-tests.js");
/** The runner ends a file that hangs long before this. */
const SUITE_MS = 3_600_000;

export async function prepareClientSuite(): Promise<string | undefined> {
  const newest = findOrBuildEtcd("3.7");
  return newest.kind === "found" ? undefined : newest.reason;
}

export async function testClientSuite({ reference, seed, isQuick }: Part): Promise<PartResult> {
  const newest = isQuick ? ({ kind: "missing", reason: "--quick" } as const) : findOrBuildEtcd("3.7");
  const servers =
    newest.kind === "found" ? { CLIENT_SUITE: "3.5,3.7", QUORATE_ETCD_37: newest.binary } : { CLIENT_SUITE: "3.5" };
  const env = { ...process.env, ...servers, QUORATE_ETCD: reference.etcd, SEED: String(seed) };
  const options = { env, timeoutMs: SUITE_MS };
  const { stdout, stderr, exitCode } = await runCommand(
    process.execPath,
    [RUN_TESTS, "client/dist/tests/process-"],
    options,
  );
  return {
    count: Number(/^(\d+) passed,/m.exec(stdout)?.[1] ?? 0),
    unit: `tests of quorate/client with etcd ${servers.CLIENT_SUITE.replace(",", " and ")}`,
    failures: exitCode === 0 ? [] : [{ short: "the client's suite fails", whole: stdout + stderr }],
    note: newest.kind === "found" ? "" : `; SKIPPED etcd 3.7: ${newest.reason}`,
  };
}
