/**
 * Handles SIGINT and SIGTERM for the whole life of a server process.
 *
 * The handlers are installed before the server starts, because startup can take indefinitely long. Without handlers,
 * PID 1 of a container would ignore the signals during that time. The handlers are never replaced, because Node drops a
 * pending signal when the signal's last listener is removed.
 */
const SIGNALS = ["SIGINT", "SIGTERM"] as const;

type Listener = (signal: (typeof SIGNALS)[number]) => void;

export class StopSignals {
  #stop: Listener | undefined;

  /** @param end Ends the process at once. It gets every signal that does not begin a graceful stop. */
  constructor(end: Listener) {
    for (const signal of SIGNALS) {
      process.on(signal, () => {
        const listener = this.#stop ?? end;
        this.#stop = undefined;
        listener(signal);
      });
    }
  }

  /** Makes the next signal begin a graceful stop. */
  onNext(stop: Listener): void {
    this.#stop = stop;
  }
}
