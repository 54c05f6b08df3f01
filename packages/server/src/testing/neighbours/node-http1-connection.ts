/** One HTTP/1.1 connection of a load. It pipelines its requests, and only searches the responses for their outcomes. */
import type { Socket } from "node:net";
import { type ConnectionPlan, type LoadConnection, REFUSED } from "./load-connection.ts";
import type { Request } from "./node-requests.ts";

/** No stored value contains either of these. */
const MARKS = new RegExp(`HTTP/1\\.1 [2-5]|${REFUSED}`, "g");

export class Http1Connection implements LoadConnection {
  readonly opened: Promise<void>;
  readonly #socket: Socket;
  readonly #plan: ConnectionPlan;
  #nextCall = 0;
  /** The number of calls to send. It is 0 until `start`, and after `cancel`. */
  #calls = 0;
  /** The number of responses that have begun, and whether the last of them is a success. */
  #responses = 0;
  #isSuccess = false;
  /** The end of what was read, in which a mark may have begun. */
  #tail = "";

  constructor(socket: Socket, plan: ConnectionPlan) {
    this.#socket = socket;
    this.#plan = plan;
    const { isTls, reader } = plan.behaviour;
    this.opened = new Promise((resolve) => {
      socket.once(isTls ? "secureConnect" : "connect", resolve).once("close", () => resolve());
    });
    socket.on("data", (chunk: Buffer) => this.#onData(chunk)).on("drain", () => this.#pump());
    socket.on("close", () => this.#onClose());
    if (reader !== "prompt") socket.pause();
  }

  get isDelivered(): boolean {
    return this.#socket.destroyed || (this.#nextCall >= this.#calls && this.#socket.writableLength === 0);
  }

  start(): void {
    const { callsEach, request } = this.#plan.behaviour;
    // No request can follow one that is unfinished.
    this.#calls = request === "none" || request === "partial" ? Math.min(1, callsEach) : callsEach;
    this.#pump();
  }

  step(): void {
    if (this.#plan.behaviour.reader === "slow") this.#socket.read();
  }

  cancel(): void {
    this.#calls = 0;
    this.#socket.destroy();
  }

  #pump(): void {
    const socket = this.#socket;
    socket.cork();
    while (socket.writable && !socket.writableNeedDrain && this.#nextCall < this.#calls) {
      const request = this.#plan.requestOf(this.#nextCall++);
      const isReset = this.#plan.behaviour.resets && this.#nextCall === this.#calls;
      socket.write(headOf(request));
      socket.write(request.body, () => isReset && this.cancel());
    }
    socket.uncork();
  }

  #onData(chunk: Buffer): void {
    const text = this.#tail + chunk.toString("latin1");
    for (const { 0: mark, index } of text.matchAll(MARKS))
      if (index + mark.length > this.#tail.length) this.#onMark(mark);
    this.#tail = text.slice(-REFUSED.length);
  }

  #onMark(mark: string): void {
    if (mark !== REFUSED) {
      this.#responses++;
      this.#isSuccess = mark.endsWith("2");
    } else if (this.#isSuccess) this.#plan.onRefusal("a watch");
    else this.#plan.onEnding({ call: this.#responses - 1, message: mark, hadResponse: false });
  }

  #onClose(): void {
    if (this.#calls === 0 || this.#responses === 0) return;
    const message = "the connection was closed";
    this.#plan.onEnding({ call: this.#responses - 1, message, hadResponse: this.#isSuccess });
  }
}

function headOf({ verb, path, fields, length }: Request): string {
  const lines = fields.map(([name, value]) => `${name}: ${value}\r\n`).join("");
  return `${verb} ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: ${length}\r\n${lines}\r\n`;
}
