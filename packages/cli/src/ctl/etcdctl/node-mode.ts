/**
 * Decides whether a command imitates etcdctl's output and exit codes, and runs the imitation. If the program is called
 * as `quorate`, then `-w simple`, `-w json` and `-w table` do not select the imitation. Existing scripts rely on
 * Quorate's own output for those formats.
 */
import { toolVersionLines } from "../../offline/tool-version.ts";
import type { Context } from "../command.ts";
import type { Globals } from "../global-flags.ts";
import type { Invocation } from "../node-parse.ts";
import type { Dialect } from "../node-run.ts";
import { authRunners } from "./auth.ts";
import { ETCDCTL_EXIT, Exit, etcdctlFailureOf, etcdctlUsageCode } from "./exit.ts";
import { keyRunners } from "./keys.ts";
import { checkPerf } from "./node-check-perf.ts";
import { clusterRunners } from "./node-cluster.ts";
import { endpointRunners } from "./node-endpoint.ts";
import { leaseRunners } from "./node-leases.ts";
import { watch } from "./node-watch.ts";
import type { Runner, Runners } from "./print.ts";

const COMMAND_TIMEOUT_MS = 5_000;

const version: Runner = async ({ out }) => {
  for (const line of toolVersionLines("etcdctl", process.env)) out.line(line);
};

/** @param isLinked true if the program was started through a link named `etcdctl`. */
export function etcdctlDialect(isLinked: boolean): Dialect {
  return {
    name: isLinked ? "etcdctl" : "quorate",
    usageCode: (failure) => (isLinked ? etcdctlUsageCode(failure) : failure.exitCode),
    variantOf(line, globals) {
      const isWanted = line.leaf.isEtcdctl === true || (!globals.json && (isLinked || globals.writeOut === "fields"));
      const runner = isWanted ? runners()[line.path] : undefined;
      if (runner === undefined) return undefined;
      if (isLinked && process.env["ETCDCTL_API"] === "2")
        throw new Exit("ETCDCTL_API=2 is not supported: there is only the v3 API", ETCDCTL_EXIT.error);
      return { connection: withEtcdctlTimeouts(globals), run: (context) => run(runner, context, line, globals) };
    },
  };
}

function runners(): Runners {
  return {
    ...keyRunners(),
    ...leaseRunners(),
    ...clusterRunners(),
    ...endpointRunners(),
    ...authRunners(),
    "check perf": checkPerf,
    watch,
    version,
  };
}

async function run(
  runner: Runner<never>,
  context: Context,
  { leaf, args, flags }: Invocation,
  { user }: Globals,
): Promise<number> {
  try {
    const exitCode = await runner(context, args, flags as never, () => leaf.run(context, args, flags));
    return typeof exitCode === "number" ? exitCode : 0;
  } catch (error) {
    throw etcdctlFailureOf(error, Boolean(user));
  }
}

/** Applies etcdctl's timeouts. Scripts rely on etcdctl waiting for a member that is still starting. */
function withEtcdctlTimeouts(globals: Globals): Globals {
  const { dialTimeout = 0, commandTimeout = COMMAND_TIMEOUT_MS } = globals;
  return { ...globals, commandTimeout, dialTimeout: Math.max(dialTimeout, commandTimeout) };
}
