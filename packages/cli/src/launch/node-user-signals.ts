/**
 * Ignores the signals that etcd ignores. Other listeners still get them, so `lock` can forward them to its program.
 *
 * Only a program's entry point may call this. A library leaves the signals to its host.
 */
import { IGNORED_SIGNALS } from "@quorate/base";

export function ignoreUserSignals(): void {
  for (const signal of IGNORED_SIGNALS) process.on(signal, () => {});
}
