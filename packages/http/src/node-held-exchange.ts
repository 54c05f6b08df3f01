/**
 * Counts an HTTP/1.1 request or a WebSocket in the budget of its connection: its body, and its unread response. Such a
 * connection serves one request at a time, so it is closed if that request must end.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Backlog, BacklogState, ConnectionBudget } from "@quorate/base";
import { type ExchangeMemory, SMALL_RESPONSE_BYTES } from "@quorate/grpc";

/** The heap of a request with its handler, and of a header field without its text. */
const REQUEST_BYTES = 4_000;
const FIELD_BYTES = 80;

/** Counts a request until its response has ended. Returns false if its connection had too many, and has been closed. */
export function holdRequest(budget: ConnectionBudget, request: IncomingMessage, response: ServerResponse): boolean {
  if (!budget.admitsMore()) {
    budget.close();
    return false;
  }
  const heapBytes = heapBytesOf(request);
  budget.addOpen(heapBytes, 0);
  response.once("close", () => budget.addOpen(-heapBytes, 0));
  return true;
}

export function heapBytesOf({ url = "", rawHeaders }: IncomingMessage): number {
  return rawHeaders.reduce((sum, text) => sum + text.length + FIELD_BYTES / 2, REQUEST_BYTES + url.length);
}

export class HeldExchange implements ExchangeMemory {
  readonly #budget: ConnectionBudget;
  /** The bytes that wait in the socket. */
  readonly #queuedBytes: () => number;
  #backlog: Backlog | undefined;
  #bodyBytes = 0;
  #keptBytes = 0;
  #reservedBytes = 0;
  #isOver = false;

  constructor(budget: ConnectionBudget, queuedBytes: () => number) {
    this.#budget = budget;
    this.#queuedBytes = queuedBytes;
  }

  readonly hold = (bytes: number): void => {
    if (this.#isOver) return;
    const change = bytes - this.#bodyBytes;
    if (change > 0 && !this.#budget.admitsMore()) return this.#budget.close();
    this.#budget.addOpen(0, change);
    this.#bodyBytes = bytes;
  };

  readonly keep = (bytes: number): void => {
    this.#keptBytes = bytes;
    this.#update("waiting");
  };

  readonly defersRead = (byteLength: number, again: () => void): boolean => {
    if (byteLength <= SMALL_RESPONSE_BYTES || this.#reservedBytes > 0 || this.#isOver) return false;
    if (this.#budget.admitsResponse(byteLength)) {
      this.#reservedBytes = byteLength;
      this.#update("waiting");
      return false;
    }
    const retry = (): void => {
      if (!this.#isOver && !this.defersRead(byteLength, again)) again();
    };
    this.#budget.onceAdmitted(byteLength, () => void setImmediate(retry));
    return true;
  };

  /** Call it after each write, and pass `onSent` as the write's callback. */
  written(): void {
    this.#reservedBytes = 0;
    this.#update("waiting");
  }

  readonly onSent = (): void => this.#update("progressed");

  /** Call it when the response is complete, or the client is gone. */
  over(): void {
    this.hold(0);
    this.#isOver = true;
    this.#update("working");
  }

  #update(state: BacklogState): void {
    const queuedBytes = this.#queuedBytes();
    const bytes = this.#isOver ? 0 : queuedBytes + this.#keptBytes + this.#reservedBytes;
    if (bytes > 0) {
      this.#backlog ??= this.#budget.openBacklog(() => this.#budget.close());
      return this.#backlog.update(bytes, queuedBytes === 0 ? "working" : state);
    }
    this.#backlog?.release();
    this.#backlog = undefined;
  }
}
