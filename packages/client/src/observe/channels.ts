/** The client's diagnostics channels. A browser has none. */
import { ClientError } from "../core/errors.ts";
import type { Observer } from "../core/observer.ts";
import { ignore } from "../core/task.ts";
import { builtinModule } from "./context.ts";
import type { CallEvent, ConnectEvent, JobEvent, RetryEvent, SessionLostEvent, WatchResumeEvent } from "./events.ts";

type Channel = { readonly hasSubscribers: boolean; publish(event: unknown): void };
type Tracing<Event> =
  | { readonly hasSubscribers: boolean; tracePromise(work: () => Promise<void>, event: Event): Promise<void> }
  | undefined;
type Channels = { channel(name: string): Channel; tracingChannel(name: string): Tracing<object> };

/** Starts some work. The work calls `end` once, after it has set the outcome in the event. */
export type Traced<T> = (end: (error?: Error) => void) => T;

const channels = builtinModule<Channels>("diagnostics_channel");
export const CALLS: Tracing<CallEvent> = channels?.tracingChannel("quorate:call");
export const JOBS: Tracing<JobEvent> = channels?.tracingChannel("quorate:job");
const CONNECTS: Tracing<ConnectEvent> = channels?.tracingChannel("quorate:connect");
const RETRIES: Channel | undefined = channels?.channel("quorate:retry");
const LOST_SESSIONS: Channel | undefined = channels?.channel("quorate:session:lost");
const RESUMED_WATCHES: Channel | undefined = channels?.channel("quorate:watch:resume");

export const publisher: Omit<Observer, "call"> = {
  connecting(endpoint) {
    const event: ConnectEvent = { endpoint };
    return traceOn(CONNECTS, event, (end) => (problem) => {
      if (event.outcome !== undefined) return;
      event.outcome = problem === undefined ? "ok" : "Unavailable";
      end(problem === undefined ? undefined : new ClientError("Unavailable", problem));
    });
  },
  retried: (path, endpoint, { code }) =>
    publish<RetryEvent>(RETRIES, { method: methodOf(path), endpoint, cause: code }),
  sessionLost: (lease, { code }) => publish<SessionLostEvent>(LOST_SESSIONS, { lease, cause: code }),
  watchResumed: (endpoint, revision) => publish<WatchResumeEvent>(RESUMED_WATCHES, { endpoint, revision }),
};

/** Runs `work` as the channel's `tracePromise` runs a function, and returns what `work` returns. */
export function traceOn<Event extends object, T>(channel: Tracing<Event>, event: Event, work: Traced<T>): T {
  if (!channel?.hasSubscribers) return work(ignore);
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let result!: T;
  const start = (): Promise<void> => {
    result = work((error) => (error === undefined ? resolve() : reject(error)));
    return promise;
  };
  channel.tracePromise(start, event).catch(ignore);
  return result;
}

export function methodOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** A subscriber runs in a microtask, so that it cannot call into the client's core while that changes its state. */
function publish<Event>(channel: Channel | undefined, event: Event): void {
  if (channel?.hasSubscribers) queueMicrotask(() => channel.publish(event));
}
