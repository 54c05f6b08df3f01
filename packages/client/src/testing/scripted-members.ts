/**
 * Fake members for testing the timing and ordering of the client's core. The test writes every response, and advances
 * the clock.
 */
import { Prng } from "@quorate/base";
import { ClientCore, type CoreOptions } from "../core/client-core.ts";
import type { Identified } from "../core/endpoints/identity.ts";
import type { CallHeaders, Channel, Host, Status, StreamListener, UnaryEnd } from "../core/ports.ts";
import type { Operation, Result } from "../core/task.ts";

/** A fake connection. If `condition` is set, it overrides the condition of the member. */
export type ScriptedConnection = { readonly url: string; condition?: Condition; isClosed: boolean; isClosing: boolean };

/** A call or stream that has reached a member. */
export type Received = {
  readonly url: string;
  readonly connection: ScriptedConnection;
  /** The name of the method, such as "Put" or "Watch". */
  readonly method: string;
  readonly requests: unknown[];
  readonly headers: CallHeaders;
  isOpen: boolean;
  isPaused: boolean;
  /** A test sets this to simulate a stream that has its own socket. */
  progress?: number;
  respond(response: unknown): void;
  fail(code: number, message: string): void;
};

/** How a member treats connections and probes. */
export type Condition = "up" | "down" | "frozen" | "learner" | "leaderless" | "electing";

export class ScriptedMembers {
  readonly conditions: Map<string, Condition> = new Map();
  /** What each member responds to probes. */
  readonly identities: Map<string, Identified> = new Map();
  /** All calls and streams except probes, in order of arrival. */
  readonly received: Received[] = [];
  readonly connections: ScriptedConnection[] = [];
  readonly core: ClientCore;
  nowMs = 0;
  /** Called for each addition to `received`. It must not respond synchronously. */
  onReceived: ((call: Received) => void) | undefined;
  readonly #timers = new Set<{ readonly atMs: number; readonly wake: () => void }>();

  constructor(conditions: Readonly<Record<string, Condition>>, options: Partial<CoreOptions> = {}) {
    for (const [url, condition] of Object.entries(conditions)) this.conditions.set(url, condition);
    const host: Host = { now: () => this.nowMs, after: (ms, wake) => this.#after(ms, wake), random: new Prng(1) };
    const defaults = { credentials: { kind: "none" }, timeoutMs: 10_000, sync: undefined } as const;
    this.core = new ClientCore({ endpoints: Object.keys(conditions), ...defaults, ...options }, host, (url, onClosed) =>
      this.#dial(url, onClosed),
    );
    this.advance(1);
  }

  get last(): Received {
    return this.received.at(-1)!;
  }

  get pendingTimers(): number {
    return this.#timers.size;
  }

  /** Starts an operation. Returns an array to which the result is appended when the operation ends. */
  start<T>(operation: Operation<T>): Result<T>[] {
    const results: Result<T>[] = [];
    operation((result) => results.push(result));
    return results;
  }

  advance(ms: number): void {
    const untilMs = this.nowMs + ms;
    for (;;) {
      const [next] = [...this.#timers].sort((a, b) => a.atMs - b.atMs);
      if (next === undefined || next.atMs > untilMs) break;
      this.#timers.delete(next);
      this.nowMs = Math.max(this.nowMs, next.atMs);
      next.wake();
    }
    this.nowMs = untilMs;
  }

  #after(ms: number, wake: () => void): () => void {
    const timer = { atMs: this.nowMs + ms, wake };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  #dial(url: string, onClosed: (why: string) => void): Channel {
    const calls: Received[] = [];
    const connection = { url, isClosed: false, isClosing: false, progress: 0 };
    this.connections.push(connection);
    const receive = (
      path: string,
      request: unknown,
      headers: CallHeaders,
      listener: StreamListener<never>,
    ): Received => {
      const call: Received = {
        url,
        connection,
        method: path.split("/")[2]!,
        requests: [request],
        headers,
        isOpen: true,
        isPaused: false,
        respond: (response) => listener.onMessage(response as never),
        fail: (code, message) => {
          if (!call.isOpen) return;
          call.isOpen = false;
          listener.onEnd({ code, message });
        },
      };
      calls.push(call);
      if (call.method === "MemberList" && (!headers.requiresLeader || isLeaderCheck(request)))
        this.#after(0, () => this.#answerProbe(call));
      else {
        this.received.push(call);
        this.onReceived?.(call);
      }
      return call;
    };
    const close = (): void => {
      connection.isClosed = true;
      for (const call of calls) call.fail(14, "connection lost");
      this.#after(0, () => onClosed("closed"));
    };
    return Object.assign(connection, {
      unary: (method, request, { headers, timeoutMs }, done) => {
        const end = (result: UnaryEnd<never>): void => {
          call.isOpen = false;
          cancelDeadline();
          done(result);
        };
        const call = receive(method.path, request, headers, {
          onMessage: (response) => end({ kind: "ok", response }),
          onEnd: (status: Status) => end({ kind: "failed", status, isUnsent: false }),
        });
        const cancelDeadline = this.#after(timeoutMs, () => call.fail(4, "context deadline exceeded"));
        return () => call.fail(1, "context canceled");
      },
      stream: (method, request, headers, listener) => {
        const call = receive(method.path, request, headers, listener);
        return {
          get progress() {
            return call.progress;
          },
          write: (more) => void call.requests.push(more),
          pause: () => void Object.assign(call, { isPaused: true }),
          resume: () => void Object.assign(call, { isPaused: false }),
          cancel: () => call.fail(1, "context canceled"),
        };
      },
      ping: () => (connection.condition ?? this.conditions.get(url)) === "frozen" || connection.progress++,
      drain: () => {},
      close,
    });
  }

  #answerProbe(probe: Received): void {
    const condition = probe.connection.condition ?? this.conditions.get(probe.url);
    const { requiresLeader } = probe.headers;
    if (!probe.isOpen) return;
    if (condition === "frozen") this.#after(100, () => this.#answerProbe(probe));
    else if (condition === "electing" && requiresLeader) this.#after(100, () => this.#answerProbe(probe));
    else if (condition === "leaderless" && requiresLeader) probe.fail(14, "etcdserver: no leader");
    else if (condition === "down") probe.fail(14, "connection refused");
    else if (condition === "learner") probe.fail(14, "etcdserver: rpc not supported for learner");
    // As behind a load balancer, each connection may lead to another member.
    else
      probe.respond({
        members: [],
        header: { memberId: BigInt(this.connections.indexOf(probe.connection)) },
        ...this.identities.get(probe.url),
      });
  }
}

function isLeaderCheck({ linearizable, history }): boolean {
  return !linearizable && history !== undefined;
}
