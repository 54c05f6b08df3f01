/** Skips the tests that need Linux on other systems, with a reason that the test report prints. */
import { spawnSync } from "node:child_process";

/**
 * For the `skip` option of a test: false, or the reason.
 * @param feature what the test uses, such as "/proc".
 * @param probe a command that succeeds if this user may use the feature.
 */
export function skipWithoutLinux(feature: string, probe: readonly string[] = []): string | false {
  const [command, ...args] = probe;
  const isAvailable = process.platform === "linux" && (command === undefined || spawnSync(command, args).status === 0);
  return isAvailable ? false : `needs Linux with ${feature}`;
}
