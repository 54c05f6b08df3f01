/** After a shutdown, raises the stop signal again, so that a supervisor sees why the process ended. */
import { platformOf } from "@quorate/base";

/**
 * Kills this process with `signal`. As in etcd, the process exits with status 0 instead in two cases. If it is PID 1 of
 * a container, the kernel would drop the signal. On Windows, the signal would look like a failure.
 */
export function endBySignal(
  signal: NodeJS.Signals,
  exit: (code: number) => never,
  self: Pick<NodeJS.Process, "pid" | "platform"> = process,
): void {
  if (self.pid === 1 || !platformOf(self.platform).hasSignals) exit(0);
  process.removeAllListeners(signal);
  process.kill(self.pid, signal);
}
