/** How slow the machine of one member is. It outlives the member's processes, whose clock, log and backend read it. */

/** A starved process runs for this share of the time. */
const STARVED_SHARE = 0.05;

export class Slowness {
  /** Added to each sync of the log and each commit of the backend. */
  diskMs = 0;
  /** The process runs at the start of each period, and is stopped for the rest of it. */
  #starved: { readonly periodMs: number; readonly fromMs: number } | undefined;

  get isSlow(): boolean {
    return this.diskMs > 0 || this.#starved !== undefined;
  }

  /** Stops the process for `stoppedMs` at a time. One of its turns begins at the world's time `fromMs`. */
  starve(stoppedMs: number, fromMs: number): void {
    this.#starved = { periodMs: stoppedMs / (1 - STARVED_SHARE), fromMs };
  }

  recover(): void {
    this.diskMs = 0;
    this.#starved = undefined;
  }

  /** The share of its ticks that the process gets. A starved one has at least one tick in each of its turns. */
  tickShare(tickMs: number): number {
    return Math.min(1, tickMs / (this.#starved?.periodMs ?? 0));
  }

  /** How long work that is due at the world's time `atMs` waits for the CPU. */
  cpuWaitMs(atMs: number): number {
    if (this.#starved === undefined) return 0;
    const { periodMs, fromMs } = this.#starved;
    const phaseMs = (atMs - fromMs) % periodMs;
    return phaseMs < periodMs * STARVED_SHARE ? 0 : periodMs - phaseMs;
  }
}
