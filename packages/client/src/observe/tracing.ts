/** Traces the calls and jobs of one client, on the diagnostics channels and with OpenTelemetry. */
import type { Enter } from "../core/batches.ts";
import { ClientError } from "../core/errors.ts";
import type { CallOptions, CallTrace, Observer } from "../core/observer.ts";
import type { JobQueue } from "../core/queue/job-queue.ts";
import { ignore, type Operation } from "../core/task.ts";
import { nameOfQueue } from "../queue/job-op.ts";
import { CALLS, JOBS, methodOf, publisher, traceOn } from "./channels.ts";
import { bound, currentContext, isDetached } from "./context.ts";
import type { CallEvent, JobEvent } from "./events.ts";
import { type OpenSpan, OpenTelemetry } from "./open-telemetry.ts";

export type EndJob = (outcome: NonNullable<JobEvent["outcome"]>) => void;

export class Tracing {
  readonly observer: Observer;
  readonly #openTelemetry: OpenTelemetry | undefined;

  constructor(openTelemetry: object | undefined) {
    this.#openTelemetry = openTelemetry === undefined ? undefined : new OpenTelemetry(openTelemetry);
    this.observer = {
      ...publisher,
      call: (path, options, start) => (this.#tracesCalls ? this.#call(path, options, start) : start(options)),
    };
  }

  /** The context of a call that waits for a batch. It is undefined unless calls are traced. */
  get context(): Enter | undefined {
    return this.#tracesCalls ? currentContext() : undefined;
  }

  /** Traces an attempt of a job. `work` must call `end` once. */
  job<T>(queue: JobQueue, { id, attempt }: Pick<JobEvent, "id" | "attempt">, work: (end: EndJob) => T): T {
    if (this.#openTelemetry === undefined && !JOBS?.hasSubscribers) return work(ignore);
    const event: JobEvent = { queue: nameOfQueue(queue), id, attempt };
    const start = (span?: OpenSpan): T =>
      traceOn(JOBS, event, (end) =>
        work((outcome) => {
          event.outcome = outcome;
          span?.end();
          end(outcome === "ok" || outcome === "postponed" ? undefined : new Error(`the attempt's outcome: ${outcome}`));
        }),
      );
    return this.#openTelemetry === undefined ? start() : this.#openTelemetry.job(event, start);
  }

  get #tracesCalls(): boolean {
    return this.#openTelemetry !== undefined || CALLS?.hasSubscribers === true;
  }

  #call<Options extends CallOptions, T>(
    path: string,
    options: Options,
    start: (options: Options) => Operation<T>,
  ): Operation<T> {
    return (done) => {
      // The caller may go on with another call, which belongs to the same trace.
      const resume = bound(done);
      const event: CallEvent = { method: methodOf(path), isBackground: options.isBackground ?? isDetached() };
      const span = this.#openTelemetry?.call(event);
      const trace: CallTrace = { traceparent: span?.traceparent, endpoint: undefined };
      return traceOn(CALLS, event, (end) => {
        const finish = (error: ClientError | undefined): void => {
          event.endpoint = trace.endpoint;
          event.outcome = error?.code ?? "ok";
          span?.end();
          end(error);
        };
        const cancel = start({ ...options, trace })((result) => {
          finish(result.error);
          resume(result);
        });
        return () => {
          cancel();
          if (event.outcome === undefined) finish(new ClientError("Aborted", "the call was cancelled"));
        };
      });
    };
  }
}
