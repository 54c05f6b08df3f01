/**
 * The codec of the msgapp stream, like etcd's msgAppV2Encoder and msgAppV2Decoder. The stream carries appends and
 * forwarded proposals. An append that directly continues the previous append has a short form, with only its entries
 * and the commit index.
 *
 *   | 0 |                                                              link heartbeat
 *   | 1 | count u64 | (length u64 | raftpb.Entry)* | commit u64 |      append that continues the last one
 *   | 2 | length u64 | raftpb.Message |                                any message
 *
 * Both ends remember the term and last index of the previous append. For example, after an append of entries 4 and 5 in
 * term 2, an append that starts with entry 6 in the same term needs to send neither its term nor its index.
 * etcd's decoder takes both from every message in full form, even from a proposal, so we must do the same.
 */
import {
  type Entry,
  entryBatches,
  type Message,
  MessageType,
  newMessage,
  readEntry,
  registerEntryBatch,
} from "@quorate/proto";
import { ByteQueue } from "./byte-queue.ts";
import { RafthttpError } from "./errors.ts";
import {
  appendMessage,
  checkLength,
  MAX_MESSAGE_BYTES,
  parse,
  parseMessage,
  type StreamDecoder,
  type StreamEncoder,
} from "./message-codec.ts";
import { isShared, type OutputBuffer } from "./output-buffer.ts";

const FrameType = { LinkHeartbeat: 0, AppEntries: 1, App: 2 } as const;

/** Limit on the entries in one frame. It is far above the number that fit in a size-limited append. */
const MAX_ENTRIES = 1_000_000;

/** The term and last index of the previous message on the connection. Both are 0 on a new connection. */
type Position = { term: number; index: number };

/**
 * @param shares If true, long values are added to the output buffer by reference instead of being copied. The caller
 * must then read the output with `OutputBuffer.pieces`.
 */
export function createMsgAppV2Encoder(shares = false): StreamEncoder {
  const position: Position = { term: 0, index: 0 };
  return {
    encode: (out, m) => {
      if (m === undefined) {
        out.uint8(FrameType.LinkHeartbeat);
      } else if (continues(position, m)) {
        appendEntries(out, m, shares);
        position.index += m.entries.length;
      } else {
        out.uint8(FrameType.App);
        appendMessage(out, m);
        follow(position, m);
      }
    },
  };
}

/** The short form is always decoded as a MsgApp. A proposal's term and index are 0, which can match the position. */
function continues(position: Position, m: Message): boolean {
  if (m.type !== MessageType.MsgApp) return false;
  return m.index === position.index && m.logTerm === position.term && m.logTerm === m.term;
}

function appendEntries(out: OutputBuffer, m: Message, shares: boolean): void {
  out.uint8(FrameType.AppEntries);
  out.uint64(m.entries.length);
  const batches = entryBatches(m.entries);
  for (let i = 0; i < batches.length; i++) {
    const { pieces } = batches[i]!;
    for (let k = 0; k < pieces.length; k++) {
      if (shares && isShared(pieces[k]!)) out.share(pieces[k]!);
      else out.copy(pieces[k]!);
    }
  }
  out.uint64(m.commit);
}

function follow(position: Position, m: Message): void {
  position.term = m.term;
  position.index = m.entries[m.entries.length - 1]?.index ?? m.index;
}

export type MsgAppV2DecoderOptions = {
  /**
   * The ids of the receiver (`local`) and the sender (`remote`). The decoder needs them because an append that
   * continues the previous append is sent without ids.
   */
  readonly local: bigint;
  readonly remote: bigint;
  readonly limit?: number;
};

export function createMsgAppV2Decoder(options: MsgAppV2DecoderOptions): StreamDecoder {
  const decoder = new MsgAppV2Decoder(options);
  return { push: (chunk) => parse(() => decoder.push(chunk)) };
}

/** The part of a frame that the decoder expects next. */
type Stage = "type" | "appLength" | "app" | "count" | "entryLength" | "entry" | "commit";

class MsgAppV2Decoder {
  readonly #options: MsgAppV2DecoderOptions;
  readonly #limit: number;
  readonly #queue = new ByteQueue();
  readonly #position: Position = { term: 0, index: 0 };
  #stage: Stage = "type";
  #length = 0;
  #missing = 0;
  #entries: Entry[] = [];
  /** The total size of the current frame's entries so far, which is checked against the limit. */
  #frameBytes = 0;

  constructor(options: MsgAppV2DecoderOptions) {
    this.#options = options;
    this.#limit = options.limit ?? MAX_MESSAGE_BYTES;
  }

  push(chunk: Uint8Array): Message[] {
    this.#queue.push(chunk);
    const messages: Message[] = [];
    while (this.#queue.length >= this.#needed()) {
      const m = this.#advance();
      if (m !== undefined) messages.push(m);
    }
    return messages;
  }

  #needed(): number {
    if (this.#stage === "type") return 1;
    // A message or an entry needs its announced length, which may be 0. Every other stage reads a u64.
    return this.#stage === "app" || this.#stage === "entry" ? this.#length : 8;
  }

  /** Consumes the next part of a frame, which `#stage` names. Returns the message if the frame is now complete. */
  #advance(): Message | undefined {
    const queue = this.#queue;
    switch (this.#stage) {
      case "type":
        this.#stage = stageOf(queue.takeByte());
        this.#frameBytes = 0;
        return undefined;
      case "appLength":
        this.#length = checkLength(queue.takeUint64(), this.#limit);
        this.#stage = "app";
        return undefined;
      case "app":
        return this.#app(parseMessage(queue.take(this.#length)));
      case "count":
        this.#missing = checkLength(queue.takeUint64(), MAX_ENTRIES);
        this.#entries = [];
        if (this.#missing > 0) queue.startRecording();
        this.#stage = this.#missing === 0 ? "commit" : "entryLength";
        return undefined;
      case "entryLength":
        this.#length = queue.takeUint64();
        this.#frameBytes = checkLength(this.#frameBytes + this.#length, this.#limit);
        this.#stage = "entry";
        return undefined;
      case "entry":
        this.#entries.push(readEntry(queue.takeReader(this.#length)));
        if (--this.#missing === 0) registerEntryBatch(this.#entries, queue.endRecording());
        this.#stage = this.#missing === 0 ? "commit" : "entryLength";
        return undefined;
      case "commit":
        return this.#continued(queue.takeUint64());
    }
  }

  #app(m: Message): Message {
    this.#stage = "type";
    follow(this.#position, m);
    return m;
  }

  #continued(commit: number): Message {
    this.#stage = "type";
    if (!Number.isSafeInteger(commit)) throw new RafthttpError("Malformed", "a commit index is larger than 2^53 - 1");
    const { term, index } = this.#position;
    const entries = this.#entries;
    this.#entries = [];
    this.#position.index += entries.length;
    const { local, remote } = this.#options;
    return newMessage({
      type: MessageType.MsgApp,
      from: remote,
      to: local,
      term,
      logTerm: term,
      index,
      entries,
      commit,
    });
  }
}

function stageOf(frameType: number): Stage {
  switch (frameType) {
    case FrameType.LinkHeartbeat:
      return "type";
    case FrameType.AppEntries:
      return "count";
    case FrameType.App:
      return "appLength";
    default:
      throw new RafthttpError("BadFrameType", `unknown frame type ${frameType} on a msgapp stream`);
  }
}
