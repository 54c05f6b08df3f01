/** Terminates the process with the signal that stopped it, so that a supervisor sees the cause. */
import { platformOf } from "@quorate/base";

/**
 * Exits with 0, as etcd does, where that is impossible: as PID 1 of a container, whose own signals the kernel drops,
 * and on Windows, where signalling oneself looks like a failure.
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
