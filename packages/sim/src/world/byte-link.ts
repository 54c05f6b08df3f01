/**
 * One direction between two members at level "bytes". It chooses between rafthttp's two streams and its pipeline as a
 * real peer does. Nothing is duplicated, messages are lost only with a connection, and they are reordered only between
 * channels.
 */
import type { Message } from "@quorate/proto";
import {
  createMessageDecoder,
  createMessageEncoder,
  createMsgAppV2Decoder,
  createMsgAppV2Encoder,
  pickChannel,
} from "@quorate/rafthttp";
import { ByteStream } from "./byte-link-stream.ts";
import type { Link } from "./link.ts";
import type { Ends, Wire } from "./network-wire.ts";
import { MESSAGES, Pipeline } from "./pipeline.ts";

export class ByteLink<Image> implements Link {
  readonly #wire: Wire<Image>;
  readonly #ends: Ends;
  readonly #msgapp: ByteStream<Image>;
  readonly #message: ByteStream<Image>;
  readonly #pipeline: Pipeline<Image>;

  constructor(wire: Wire<Image>, ends: Ends) {
    this.#wire = wire;
    this.#ends = ends;
    this.#msgapp = new ByteStream(wire, ends, {
      createEncoder: createMsgAppV2Encoder,
      createDecoder: () => createMsgAppV2Decoder({ local: ends.to, remote: ends.from }),
    });
    this.#message = new ByteStream(wire, ends, {
      createEncoder: createMessageEncoder,
      createDecoder: createMessageDecoder,
    });
    this.#pipeline = new Pipeline(wire, ends, MESSAGES);
  }

  send(messages: readonly Message[]): void {
    for (const m of messages) this.#send(m);
    this.#msgapp.flush();
    this.#message.flush();
  }

  reset(why: string): void {
    this.#msgapp.reset(why);
    this.#message.reset(why);
    this.#pipeline.reset(why);
  }

  forget(chance: number): void {
    for (const channel of [this.#msgapp, this.#message, this.#pipeline]) channel.forget(chance);
  }

  senderEnded(): void {
    this.#msgapp.senderEnded();
    this.#message.senderEnded();
    this.#pipeline.senderEnded();
  }

  receiverEnded(): void {
    this.#msgapp.receiverEnded();
    this.#message.receiverEnded();
  }

  #send(m: Message): void {
    const channel = pickChannel(m, { msgapp: this.#msgapp.isWorking, message: this.#message.isWorking });
    const envelope = this.#wire.sent(this.#ends, m);
    this.#msgapp.dial();
    this.#message.dial();
    if (channel === "pipeline") return this.#pipeline.send(envelope, m);
    if ((channel === "msgapp" ? this.#msgapp : this.#message).send(envelope, m)) return;
    this.#wire.lost(this.#ends, envelope, `too much waits for its ${channel}`);
    this.#wire.reportUnreachable(this.#ends, envelope, 0);
  }
}
