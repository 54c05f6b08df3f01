/**
 * An unbuffered channel with one receiver. In a single thread, sending is just a synchronous call. The class decouples
 * sender and receiver, as Go's channels do in etcd's example.
 */
import { assert } from "@quorate/base";

export class Channel<T> {
  readonly #name: string;
  #receiver: ((item: T) => void) | undefined;
  #closed = false;

  constructor(name: string) {
    this.#name = name;
  }

  /** Sets the receiver; there is exactly one. */
  receive(receiver: (item: T) => void): void {
    assert(this.#receiver === undefined, `${this.#name} has one receiver`);
    this.#receiver = receiver;
  }

  /** Calls the receiver with `item`. Returns false if the channel is closed. */
  send(item: T): boolean {
    if (this.#closed) return false;
    assert(this.#receiver !== undefined, `${this.#name} has a receiver before it is used`);
    this.#receiver(item);
    return true;
  }

  close(): void {
    this.#closed = true;
  }
}
