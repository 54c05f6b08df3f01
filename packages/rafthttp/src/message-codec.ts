/**
 * The codec of the message stream, which sends every message in full, like etcd's messageEncoder and messageDecoder.
 *
 *   | length u64 | raftpb.Message | length u64 | raftpb.Message | ...
 */
import {
  decodeMessage,
  type Message,
  MessageType,
  newMessage,
  ProtoError,
  sizeMessage,
  Writer,
  writeMessage,
} from "@quorate/proto";
import { ByteQueue } from "./byte-queue.ts";
import { RafthttpError } from "./errors.ts";
import type { OutputBuffer } from "./output-buffer.ts";

/** The largest message accepted from a stream. etcd's readBytesLimit. */
export const MAX_MESSAGE_BYTES: number = 512 * 1024 * 1024;

const MIN_PART_BYTES = 64;

/**
 * Encodes messages for one connection. Passing undefined as the message encodes a link heartbeat, which only keeps the
 * connection alive.
 */
export type StreamEncoder = { readonly encode: (out: OutputBuffer, m: Message | undefined) => void };

/**
 * Decodes the bytes of one connection, which may be split into chunks at any position.
 * @throws RafthttpError for invalid input. The decoder must not be used after that.
 */
export type StreamDecoder = { readonly push: (chunk: Uint8Array) => Message[] };

/**
 * The message that keeps an idle connection alive. Its encoding is the same two bytes that etcd 3.7 sends. All etcd
 * releases can decode it.
 */
const LINK_HEARTBEAT: Message = newMessage({ type: MessageType.MsgHeartbeat, explicitZeros: 0 });

/**
 * Returns how many bytes of a chunk count as progress on an unfinished message. The whole chunk counts if it completed
 * no message. A short chunk never counts, because it may hold only keep-alive messages.
 */
export function partialBytesOf(chunk: Uint8Array, completed: readonly Message[]): number {
  return completed.length === 0 && chunk.length >= MIN_PART_BYTES ? chunk.length : 0;
}

/** Returns true for the message that only keeps a connection alive. */
export function isLinkHeartbeat(m: Message): boolean {
  return m.type === MessageType.MsgHeartbeat && m.from === 0n && m.to === 0n;
}

export function createMessageEncoder(): StreamEncoder {
  return { encode: (out, m) => appendMessage(out, m ?? LINK_HEARTBEAT) };
}

/** Appends the message's encoded length, followed by the message. */
export function appendMessage(out: OutputBuffer, m: Message): void {
  const size = sizeMessage(m);
  out.uint64(size);
  const at = out.reserve(size);
  writeMessage(new Writer(out.bytes, at), m);
}

export function createMessageDecoder(limit: number = MAX_MESSAGE_BYTES): StreamDecoder {
  const queue = new ByteQueue();
  let length: number | undefined;
  return {
    push: (chunk) => {
      queue.push(chunk);
      const messages: Message[] = [];
      for (;;) {
        if (length === undefined) {
          if (queue.length < 8) return messages;
          length = checkLength(queue.takeUint64(), limit);
        }
        if (queue.length < length) return messages;
        const m = parseMessage(queue.take(length));
        length = undefined;
        if (!isLinkHeartbeat(m)) messages.push(m);
      }
    },
  };
}

/**
 * @throws RafthttpError `FrameTooLarge`.
 */
export function checkLength(length: number, limit: number): number {
  if (length > limit)
    throw new RafthttpError("FrameTooLarge", `a message of ${length} bytes exceeds the limit of ${limit}`);
  return length;
}

/**
 * @throws RafthttpError `Malformed`.
 */
export function parseMessage(bytes: Uint8Array): Message {
  return parse(() => decodeMessage(bytes));
}

/** Runs `decode`, and converts a ProtoError into a RafthttpError with the code `Malformed`. */
export function parse<T>(decode: () => T): T {
  try {
    return decode();
  } catch (cause) {
    if (cause instanceof ProtoError) throw new RafthttpError("Malformed", cause.message, cause);
    throw cause;
  }
}
