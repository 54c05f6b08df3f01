/** The world of the simulator's clients with real time and real sockets, so that they can run against real members. */
import type { Cancel, Prng } from "@quorate/base";
import {
  type ClientWorld,
  type Connection,
  type ConnectOptions,
  type Recorder,
  silentTraceSink,
  type Timeline,
} from "@quorate/sim";
import { type Endpoint, RealConnection } from "./real-connection.ts";

/** The clock of this process. Timers that are pending when it stops never fire. */
export class RealTime implements Timeline {
  readonly #timers = new Set<NodeJS.Timeout>();
  #isStopped = false;

  get nowMs(): number {
    return performance.now();
  }

  after(ms: number, run: () => void): Cancel {
    if (this.#isStopped) return () => {};
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      run();
    }, ms);
    this.#timers.add(timer);
    return () => {
      this.#timers.delete(timer);
      clearTimeout(timer);
    };
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
  }
}

export type RealWorldDeps = {
  readonly time: RealTime;
  readonly history: Recorder;
  readonly random: Prng;
  /** Called again for every choice. */
  readonly endpoints: () => readonly Endpoint[];
};

export class RealWorld implements ClientWorld {
  readonly history: Recorder;
  readonly trace: ClientWorld["trace"] = silentTraceSink;
  readonly #deps: RealWorldDeps;
  readonly #connections = new Set<RealConnection>();
  #isHeld = false;

  constructor(deps: RealWorldDeps) {
    this.#deps = deps;
    this.history = deps.history;
  }

  get nowMs(): number {
    return this.#deps.time.nowMs;
  }

  after(ms: number, run: () => void): Cancel {
    return this.#deps.time.after(ms, run);
  }

  random(client: number): Prng {
    return this.#deps.random.fork(`client ${client}`);
  }

  members(): readonly bigint[] {
    return this.#isHeld ? [] : this.#deps.endpoints().map(({ id }) => id);
  }

  endpoints(): readonly string[] {
    return this.#deps.endpoints().map(urlOf);
  }

  memberAt(url: string): bigint | undefined {
    return this.#deps.endpoints().find((endpoint) => urlOf(endpoint) === url)?.id;
  }

  connect(member: bigint, { onLost }: ConnectOptions = {}): Connection {
    const connection: RealConnection = new RealConnection(member, {
      find: () => this.#deps.endpoints().find(({ id }) => id === member),
      isHeld: () => this.#isHeld,
      onLost,
      onClosed: () => void this.#connections.delete(connection),
    });
    this.#connections.add(connection);
    return connection;
  }

  /** New requests fail without being sent. */
  hold(): void {
    this.#isHeld = true;
  }

  release(): void {
    this.#isHeld = false;
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }
}

function urlOf({ clientPort }: Endpoint): string {
  return `http://127.0.0.1:${clientPort}`;
}
