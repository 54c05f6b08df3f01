/**
 * Ignores SIGUSR1 and SIGUSR2, as etcd does. By default the first opens Node's debugger, whose port has no login, and
 * the second kills the process. Other listeners still get them, so `lock` can forward them to its program.
 *
 * Only a program's entry point may call this. A library leaves the signals to its host.
 */
export function ignoreUserSignals(): void {
  for (const signal of ["SIGUSR1", "SIGUSR2"]) process.on(signal, () => {});
}
