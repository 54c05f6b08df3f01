/** The part `client`: the suite of `quorate/client` against etcd 3.5 and 3.7, which `npm test` does not fetch. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { findOrBuildEtcd } from "@quorate/testkit";
import type { Part, PartResult } from "./part.ts";

const RUN_TESTS = join(import.meta.dirname, "../../tools/dist/run-tests.js");

export async function prepareClientSuite(): Promise<string | undefined> {
  const newest = findOrBuildEtcd("3.7");
  return newest.kind === "found" ? undefined : newest.reason;
}

export async function testClientSuite({ reference, seed }: Part): Promise<PartResult> {
  const newest = findOrBuildEtcd("3.7");
  const servers =
    newest.kind === "found" ? { CLIENT_SUITE: "3.5,3.7", QUORATE_ETCD_37: newest.binary } : { CLIENT_SUITE: "3.5" };
  const env = { ...process.env, ...servers, QUORATE_ETCD: reference.etcd, SEED: String(seed) };
  const { status, stdout, stderr } = spawnSync(process.execPath, [RUN_TESTS, "client/dist/tests/process-"], {
    env,
    encoding: "utf8",
    maxBuffer: 2 ** 26,
  });
  return {
    count: Number(/^(\d+) passed,/m.exec(stdout)?.[1] ?? 0),
    unit: `tests of quorate/client with etcd ${servers.CLIENT_SUITE.replace(",", " and ")}`,
    failures: status === 0 ? [] : [{ short: "the client's suite fails", whole: stdout + stderr }],
    note: newest.kind === "found" ? "" : `; SKIPPED etcd 3.7: ${newest.reason}`,
  };
}
