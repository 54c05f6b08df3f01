/** Runs a load of our generator in its own process. */
import { join } from "node:path";
import { commandOutput } from "@quorate/testkit";
import type { Loads } from "./loader-main.ts";

const MAIN = join(import.meta.dirname, "loader-main.ts");
/** Without it, every few megabytes of responses cause a full collection, on a core that the server needs. */
const HEAP_FLAG = "--initial-old-space-size=256";
/** Ends a load that hangs for this long beyond its duration. The largest fill must fit on a slow disk. */
const LIMIT_MS = 3_600_000;

type Result<Name extends keyof Loads> = Awaited<ReturnType<Loads[Name]>>;

/**
 * Logs the CPU of the generator: near one core, it limits the result.
 * @throws Error with the load's standard error if it fails.
 */
export async function runLoad<Name extends keyof Loads>(
  { log }: { readonly log: (line: string) => void },
  name: Name,
  job: Parameters<Loads[Name]>[0],
): Promise<Result<Name>> {
  const args = [HEAP_FLAG, MAIN, name, JSON.stringify(job)];
  const timeoutMs = LIMIT_MS + ("seconds" in job ? Math.ceil(job.seconds) * 1_000 : 0);
  const stdout = await commandOutput(process.execPath, args, { timeoutMs });
  const { result, cores } = JSON.parse(stdout) as { result: Result<Name>; cores: number };
  log(`    ${name}: the generator used ${cores.toFixed(2)} cores, ${result.refused} calls were refused`);
  return result;
}
