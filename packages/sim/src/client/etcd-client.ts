/**
 * One client of the workload: the product's `ClientCore` on the world's time and network. Endpoints, retries and the
 * login are the core's. This file connects it, and records the outcome of each call as its user sees it.
 */
import { type Cancel, fail, type Prng } from "@quorate/base";
import {
  attempt,
  ClientCore,
  type Credentials,
  type Host,
  ignore,
  operationOf,
  type Result,
  type RpcMethod,
  type Task,
} from "@quorate/client";
import type { Call, Success } from "../history/history.ts";
import { AttemptLog, CALL_METHODS, type Counts } from "./attempts.ts";
import { RecordingChannel } from "./channel.ts";
import type { ClientLink, ClientWorld } from "./client-world.ts";
import { countedDial } from "./counted-dial.ts";
import { rethrowBug } from "./script.ts";
import { Seen } from "./seen.ts";

/** How often the operator brings the configured endpoints up to date. */
const RECONFIGURE_MS = 1_000;
/** One in this many clients also syncs its endpoints with the member list. */
const SYNCING_EVERY = 4;
/** Where connections are forgotten, one in this many clients watches as with `fetch`. */
const FETCHING_EVERY = 3;
const SYNC = { intervalMs: 4_000, mode: "replace" } as const;

export type EtcdClientOptions = {
  /** Its number in the history, and its lane in the trace. */
  readonly clientId: number;
  readonly timeoutMs: number;
  readonly random: Prng;
  readonly counts: Counts;
  /** Sends no `hasleader`, as other clients do. Its watches would not notice a member that is cut off. */
  readonly omitsLeaderHeader?: boolean;
};

export class EtcdClient {
  readonly clientId: number;
  readonly host: Host;
  readonly seen: Seen = new Seen();
  readonly link: ClientLink = { lagMs: 0, stalledUntilMs: 0 };
  /** Calls of its user so far. They pace its turns. */
  calls = 0;
  readonly #world: ClientWorld;
  readonly #timeoutMs: number;
  readonly #omitsLeaderHeader: boolean;
  readonly #attempts: AttemptLog;
  /** Without credentials it has root's certificate. */
  #credentials: Credentials = { kind: "none" };
  #core: ClientCore | undefined;
  #stopReconfiguring: Cancel = ignore;

  constructor(
    world: ClientWorld,
    { clientId, timeoutMs, random, counts, omitsLeaderHeader = false }: EtcdClientOptions,
  ) {
    this.clientId = clientId;
    this.host = { now: () => world.nowMs, after: (ms, wake) => world.after(ms, wake), random };
    this.#world = world;
    this.#timeoutMs = timeoutMs;
    this.#omitsLeaderHeader = omitsLeaderHeader;
    this.#attempts = new AttemptLog(world, clientId, counts);
  }

  /** Connects when it is first used. */
  get core(): ClientCore {
    this.#core ??= this.#connect();
    return this.#core;
  }

  /** It has a password, but has logged in while auth was disabled. No member rejects that: it passes as root. */
  get lacksToken(): boolean {
    const headers = this.#core?.login.headers;
    return this.#credentials.kind === "password" && headers !== undefined && headers.local.token === undefined;
  }

  /** Closes the core without releasing anything, as if its process had died. */
  restart(): void {
    this.#stopReconfiguring();
    if (this.#core !== undefined) operationOf(this.#core.close())(ignore);
    this.#core = undefined;
  }

  /** Closes the core. The next one logs in with this password. */
  reconnectAs(user: string, password: string): void {
    this.restart();
    this.#credentials = { kind: "password", user, password };
  }

  /** Makes a call of the KV or Lease service. */
  *ask(call: Call): Task<Result<Success>> {
    const { kind, request } = call;
    const attempts = this.#attempts.track(request);
    const result = yield* this.call(CALL_METHODS[kind] as RpcMethod<object, unknown>, request);
    this.#world.history.userCall({ attempts, error: result.error?.code });
    if (result.error !== undefined) return result;
    const answer = { kind, response: result.value } as Success;
    this.seen.learn(call, answer);
    return { value: answer };
  }

  /** Makes a call of any service. */
  *call<Req, Res>(method: RpcMethod<Req, Res>, request: Req, timeoutMs?: number): Task<Result<Res>> {
    this.calls++;
    return rethrowBug(yield* attempt(this.core.call(method, request, { timeoutMs })));
  }

  #connect(): ClientCore {
    const world = this.#world;
    const { clientId, link } = this;
    const hasSocketPerStream = world.forgetsConnections === true && clientId % FETCHING_EVERY === 0;
    const deps = {
      world,
      link,
      hasSocketPerStream,
      attempts: this.#attempts,
      omitsLeaderHeader: this.#omitsLeaderHeader,
    };
    const endpoints = world.endpoints();
    const sync = clientId % SYNCING_EVERY === 0 ? SYNC : undefined;
    const core = new ClientCore(
      { endpoints, credentials: this.#credentials, timeoutMs: this.#timeoutMs, sync },
      this.host,
      countedDial(
        world,
        (url, onClosed) => new RecordingChannel(deps, world.memberAt(url) ?? fail("no such host"), onClosed),
      ),
    );
    this.#reconfigure(core, endpoints);
    return core;
  }

  #reconfigure(core: ClientCore, configured: readonly string[]): void {
    this.#stopReconfiguring = this.#world.after(RECONFIGURE_MS, () => {
      const endpoints = this.#world.endpoints();
      if (endpoints.join() !== configured.join()) core.setEndpoints(endpoints);
      this.#reconfigure(core, endpoints);
    });
  }
}
