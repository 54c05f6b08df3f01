/** Keeps the latest calls, and the latest slow and failed ones, for /debug/requests. It stores no payloads. */
import type { MethodName } from "@quorate/api";
import type { CallObserver } from "@quorate/fronts";
import { StatusCode } from "@quorate/grpc";

/** How many calls each of the three lists keeps. */
const MAX_CALLS = 100;
/** The lowest latency bucket that etcd's endpoint shows as slow. */
const SLOW_MS = 50;

export type CallTraceDeps = {
  /**
   * This must be the clock that the observer passed to `over` uses. A call's duration is this time minus the start time
   * from that observer.
   */
  readonly nowMs: () => number;
  readonly wallMs: () => number;
  readonly methods: () => readonly MethodName[];
};

type EndedCall = {
  readonly method: number;
  readonly code: StatusCode;
  readonly tookMs: number;
  readonly endedMs: number;
};
type Counts = { active: number; ended: number; failed: number; longestMs: number };

export class CallTrace {
  readonly #deps: CallTraceDeps;
  /** The call counts of each method, by the method's index in `methods()`. */
  readonly #counts = new Map<number, Counts>();
  readonly #last: EndedCall[] = [];
  readonly #slow: EndedCall[] = [];
  readonly #failed: EndedCall[] = [];

  constructor(deps: CallTraceDeps) {
    this.#deps = deps;
  }

  /** Returns an observer that records each call here and also forwards it to `observer`. */
  over(observer: CallObserver): CallObserver {
    return {
      ...observer,
      started: (method) => {
        this.#countsOf(method).active++;
        return observer.started(method);
      },
      handled: (method, code, started) => {
        observer.handled(method, code, started);
        this.#ended({ method, code, tookMs: this.#deps.nowMs() - started, endedMs: this.#deps.wallMs() });
      },
    };
  }

  /** The body of /debug/requests, in plain text. */
  describe(): string {
    const counts = Array.from(this.#counts, ([method, { active, ended, failed, longestMs }]) =>
      [active, ended, failed, seconds(longestMs), this.#nameOf(method)].join("\t"),
    );
    return [
      ["active\tended\tfailed\tlongest\tmethod", ...counts],
      [`The last calls that took ${SLOW_MS} ms or more:`, ...this.#lines(this.#slow)],
      ["The last calls that failed:", ...this.#lines(this.#failed)],
      ["The last calls:", ...this.#lines(this.#last)],
    ]
      .map((lines) => `${lines.join("\n")}\n`)
      .join("\n");
  }

  #ended(call: EndedCall): void {
    const counts = this.#countsOf(call.method);
    counts.active--;
    counts.ended++;
    counts.longestMs = Math.max(counts.longestMs, call.tookMs);
    keep(this.#last, call);
    if (call.tookMs >= SLOW_MS) keep(this.#slow, call);
    if (call.code === StatusCode.OK) return;
    counts.failed++;
    keep(this.#failed, call);
  }

  #countsOf(method: number): Counts {
    const known = this.#counts.get(method);
    if (known !== undefined) return known;
    const counts = { active: 0, ended: 0, failed: 0, longestMs: 0 };
    this.#counts.set(method, counts);
    return counts;
  }

  /** Formats one line per call, newest first. */
  #lines(calls: readonly EndedCall[]): string[] {
    return calls.toReversed().map(({ method, code, tookMs, endedMs }) => {
      const status = Object.entries(StatusCode).find(([, value]) => value === code)?.[0] ?? String(code);
      return [new Date(endedMs).toISOString(), seconds(tookMs), status, this.#nameOf(method)].join("\t");
    });
  }

  #nameOf(method: number): string {
    const { service, name } = this.#deps.methods()[method] ?? { service: "", name: "" };
    return `${service}/${name}`;
  }
}

function keep(calls: EndedCall[], call: EndedCall): void {
  calls.push(call);
  if (calls.length > MAX_CALLS) calls.shift();
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(3)}s`;
}
