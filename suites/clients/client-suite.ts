/** The part `client`: the suite of `quorate/client` against etcd 3.5 and 3.7. */
import { join } from "node:path";
import { etcdRelease, runCommand } from "@quorate/testkit";
import type { Part, PartResult } from "../common/part.ts";

const RUN_TESTS = join(import.meta.dirname, "../../tools/runner/main.ts");
/** The runner ends a file that hangs long before this. */
const SUITE_MS = 3_600_000;

export async function testClientSuite({ reference, seed }: Part): Promise<PartResult> {
  const { skip } = etcdRelease("3.7");
  const servers = skip === false ? ["3.5", "3.7"] : ["3.5"];
  const env = { ...process.env, CLIENT_SUITE: servers.join(), QUORATE_ETCD: reference.etcd, SEED: String(seed) };
  const options = { env, timeoutMs: SUITE_MS };
  const { stdout, stderr, exitCode } = await runCommand(
    process.execPath,
    [RUN_TESTS, "client/src/tests/process-"],
    options,
  );
  return {
    count: Number(/^(\d+) passed,/m.exec(stdout)?.[1] ?? 0),
    unit: `tests of quorate/client with etcd ${servers.join(" and ")}`,
    failures: exitCode === 0 ? [] : [{ short: "the client's suite fails", whole: stdout + stderr }],
    note: skip === false ? "" : `; SKIPPED: ${skip}`,
  };
}
