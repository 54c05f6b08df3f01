/**
 * One simulated client of etcd: one operation at a time, each sent to one member and recorded. It owns its place among the endpoints, its
 * number, and what it has seen. It never asks again on its own where asking twice could do something twice.
 *
 *     read, unavailable or unknown  -> another member after a pause, as a new operation; a deadline ends it, but not while draining
 *     refused, worth another member -> the same, a write with fresh values
 *     write, unknown                -> the operation is over, and the client goes on under a new number: what it asked
 *                                      may still happen, so nothing that comes after it is after it for sure
 */
import { assert, type Prng } from "@quorate/base";
import { StatusCode } from "@quorate/grpc";
import { describeAnswer, describeCall } from "../history/describe-call.ts";
import type { Answer, Call, Operation } from "../history/history.ts";
import type { Login } from "../history/service-call.ts";
import { answerOfFailure, isRead, isWorthAnother } from "./answers.ts";
import { type SentEnd, sendCall } from "./calls.ts";
import type { ClientWorld, Connection } from "./client-world.ts";
import { Endpoints } from "./endpoints.ts";
import { KeepAliveStream } from "./keep-alive-stream.ts";
import { type Values, withFreshValues } from "./requests/values.ts";
import { Seen } from "./seen.ts";

/** Numbers of one client are so far apart, and homes are smaller: 3, 1003, 2003 are all client 3. */
const GENERATION_STRIDE = 1000;
/** A request is sent so often at most, unless the client drains. */
const MAX_TRIES = 5;

/** Operations of all clients. */
export type Counts = { called: number; answered: number; unknown: number };

export type EtcdClientOptions = {
  /** Its first number, below 1000; the trace has it as its lane. */
  readonly home: number;
  readonly timeoutMs: number;
  /** Asks another member each time. */
  readonly roams: boolean;
  readonly random: Prng;
  readonly values: Values;
  readonly counts: Counts;
};

/** An operation that is over. */
export type Done = { readonly operation: Operation; readonly answer: Answer };

/** An operation with its place in the history. */
type Sent = { readonly operation: Operation; id: number };

type Asked = { readonly call: Call; readonly tries: number; readonly done: (done: Done) => void };

export class EtcdClient {
  readonly seen: Seen = new Seen();
  /** The token that it sends. Without one it has root's certificate. */
  login: Login | undefined = undefined;
  readonly #world: ClientWorld;
  readonly #options: EtcdClientOptions;
  readonly #endpoints: Endpoints;
  readonly #keepAlives: KeepAliveStream;
  /** One to each member that it has asked; dialled anew by itself. */
  readonly #connections = new Map<bigint, Connection>();
  #generation = 0;
  #calls = 0;
  #isBusy = false;
  #isDraining = false;

  constructor(world: ClientWorld, options: EtcdClientOptions) {
    assert(options.home < GENERATION_STRIDE, "numbers of clients do not meet");
    this.#world = world;
    this.#options = options;
    this.#endpoints = new Endpoints(world, options);
    this.#keepAlives = new KeepAliveStream(world);
  }

  get home(): number {
    return this.#options.home;
  }

  /** The number under which it is recorded now. */
  get number(): number {
    return this.#options.home + GENERATION_STRIDE * this.#generation;
  }

  /** Operations that it has begun. */
  get calls(): number {
    return this.#calls;
  }

  get isBusy(): boolean {
    return this.#isBusy;
  }

  #connection(member: bigint): Connection {
    let connection = this.#connections.get(member);
    if (connection === undefined) {
      connection = this.#world.connect(member);
      this.#connections.set(member, connection);
    }
    return connection;
  }

  /** From now on reads are asked until they are answered or refused. */
  drain(): void {
    this.#isDraining = true;
  }

  /** The member that it would ask now. */
  endpoint(): bigint | undefined {
    return this.#endpoints.next();
  }

  /** Asks; `done` comes once and later, with the last of the operations that it took. */
  ask(call: Call, done: (done: Done) => void): void {
    assert(!this.#isBusy, "a client never overlaps its own operations");
    this.#isBusy = true;
    this.#attempt({ call, tries: 0, done });
  }

  #attempt(asked: Asked): void {
    const member = this.#endpoints.next();
    if (member === undefined) return this.#later(asked);
    const sent = this.#send(this.#connection(member), asked);
    const { operation } = sent;
    this.#options.counts.called++;
    this.#calls++;
    sent.id = this.#world.history.operation(operation);
    const { trace } = this.#world;
    if (!trace.active) return;
    const { id } = sent;
    const text = `${describeCall(asked.call)} to ${member.toString(16)}`;
    trace.emit({ ms: operation.called.ms, lane: this.#lane, kind: "call", text, id, what: asked.call.kind });
  }

  #send(connection: Connection, asked: Asked): Sent {
    const { call } = asked;
    const { timeoutMs } = this.#options;
    const { member } = connection;
    const called = this.#world.history.now();
    const begun = { client: this.number, member, call, called, returned: undefined, answer: undefined };
    if (call.kind === "leaseKeepAlive") {
      this.#keepAlives.send(connection, call.request, timeoutMs, (end) => {
        if (end.kind === "failed") return this.#ended(sent, end, asked);
        this.#ended(sent, { kind: "ok", answer: { kind: "leaseKeepAlive", response: end.response } }, asked);
      });
      const sent: Sent = { operation: { ...begun, proposals: [] }, id: 0 };
      return sent;
    }
    const { login } = this;
    const { proposals } = sendCall(connection, call, timeoutMs, (end) => this.#ended(sent, end, asked), login?.token);
    const sent: Sent = { operation: { ...begun, login, proposals }, id: 0 };
    return sent;
  }

  #ended(sent: Sent, end: SentEnd, asked: Asked): void {
    const { operation } = sent;
    const { call } = asked;
    const answer = end.kind === "ok" ? end.answer : answerOfFailure(call, end);
    operation.returned = this.#world.history.now();
    operation.answer = answer;
    this.#count(sent, answer);
    this.seen.learn(call, answer);
    if (answer.kind === "unknown" && !isRead(call)) this.#generation++;
    const isReached = answer.kind !== "unknown" && !isWorthAnother(answer);
    if (isReached) this.#endpoints.succeeded();
    else if (this.#mayRetry(end, answer, asked)) return this.#later(asked);
    else this.#endpoints.failed();
    this.#isBusy = false;
    asked.done({ operation, answer });
  }

  #mayRetry(end: SentEnd, answer: Answer, { call, tries }: Asked): boolean {
    if (isRead(call)) {
      if (this.#isDraining) return true;
      const isDeadline = end.kind === "failed" && end.code === StatusCode.DeadlineExceeded;
      return !isDeadline && tries + 1 < MAX_TRIES;
    }
    return isWorthAnother(answer) && tries + 1 < MAX_TRIES;
  }

  #later({ call, tries, done }: Asked): void {
    const again = withFreshValues(call, this.#options.values);
    this.#world.after(this.#endpoints.failed(), () => this.#attempt({ call: again, tries: tries + 1, done }));
  }

  #count({ operation, id }: Sent, answer: Answer): void {
    const { counts } = this.#options;
    if (answer.kind === "unknown") counts.unknown++;
    else counts.answered++;
    const { trace } = this.#world;
    if (!trace.active) return;
    const text = `${operation.call.kind}: ${describeAnswer(answer)}`;
    trace.emit({ ms: this.#world.nowMs, lane: this.#lane, kind: "return", text, id, what: answer.kind });
  }

  get #lane(): string {
    return `c${this.#options.home}`;
  }
}
