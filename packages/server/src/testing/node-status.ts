/** Runs `quorate status` in a test, and compares its problems with those of the dashboard. */
import { isDeepStrictEqual } from "node:util";
import { diagnose, observationsOf, type Problem } from "@quorate/diagnosis";
import { type LabCluster, type LabMember, SERVER_MAIN } from "@quorate/harness";
import { DashboardService, type MemberWarnings } from "@quorate/proto";
import { runCommand } from "@quorate/testkit";

export type Status = {
  readonly exitCode: number;
  readonly problems: readonly Problem[];
  /** Each problem as "severity code". */
  readonly codes: readonly string[];
  /** All summaries, advice and commands. */
  readonly text: string;
  /** Each recent warning as "member: count message details", and each member that hides them as "member: error". */
  readonly warnings: readonly string[];
};

/** With these flags, a busy machine does not make a member look unreachable. */
export const LONG_TIMEOUTS: readonly string[] = ["--dial-timeout=30s", "--command-timeout=30s"];

export async function statusAt(endpoints: readonly string[], ...flags: string[]): Promise<Status> {
  const args = [SERVER_MAIN, "status", "--json", ...flags, `--endpoints=${endpoints.join(",")}`];
  const { exitCode, stdout } = await runCommand(process.execPath, args, { timeoutMs: 60_000 });
  const { problems, recentWarnings = [] } = JSON.parse(stdout) as Pick<Status, "problems"> & {
    recentWarnings?: MemberWarnings[];
  };
  const warnings = recentWarnings.flatMap(({ name, error, warnings: own }) =>
    error ? `${name}: ${error}` : own.map(({ count, message, details }) => `${name}: ${count} ${message} ${details}`),
  );
  const codes = problems.map(({ severity, code }) => `${severity} ${code}`);
  return { exitCode, problems, codes, warnings, text: JSON.stringify(problems) };
}

/**
 * Waits until `quorate status` reports exactly these codes, and the dashboard of `viewer` shows the same problems.
 * @param cause a pattern that the problems' text must also match. `status` may detect a stall before the leader has
 * counted enough ticks to name its cause.
 */
export async function untilStatus(
  cluster: LabCluster,
  codes: readonly string[],
  viewer?: LabMember,
  cause: RegExp = /./,
): Promise<Status> {
  let last: unknown;
  const look = async (): Promise<Status | undefined> => {
    const status = await statusAt(cluster.clientUrls);
    const shown = viewer && diagnose(observationsOf(await viewer.client.ok(DashboardService.report, {})));
    last = { status: status.problems, shown };
    // Who uses a resource is added after the diagnosis, and its rates change.
    const diagnosed = status.problems.map(({ largestUser: _, ...problem }) => problem);
    const isSame = shown === undefined || isDeepStrictEqual(shown, diagnosed);
    return isSame && isDeepStrictEqual(status.codes, codes) && cause.test(status.text) ? status : undefined;
  };
  return cluster.wait(`status finds [${codes}]`, look).catch((error: unknown) => {
    throw new Error(`expected [${codes}], but found ${JSON.stringify(last)}`, { cause: error });
  });
}
