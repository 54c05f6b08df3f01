/** gzip on Node's thread pool, a few messages at a time. Error messages are grpc-go's. */
import { gunzip, gzip } from "node:zlib";
import { RingQueue } from "@quorate/base";
import type { Gzip } from "./gzip-queue.ts";
import { type Status, StatusCode } from "./status.ts";

/** The limit on concurrent gzip jobs. It is low because file I/O and DNS lookups use the same thread pool. */
const MAX_AT_ONCE = 2;
const CHUNK_BYTES = 64 * 1024;
const HEADER_BYTES = 10;

export class NodeGzip implements Gzip {
  #active = 0;
  /** The queued jobs. Each connection has only a few of them here (gzip-queue.ts). */
  readonly #waiting = new RingQueue<() => void>(Number.MAX_SAFE_INTEGER);

  inflate(bytes: Uint8Array, maxBytes: number, done: (result: Uint8Array | Status) => void): void {
    const why = headerFault(bytes);
    if (why !== undefined) {
      const status = { code: StatusCode.Internal, message: `grpc: failed to decompress the message: ${why}` };
      setImmediate(() => done(status));
      return;
    }
    this.#start(() => {
      gunzip(bytes, { maxOutputLength: maxBytes, chunkSize: CHUNK_BYTES }, (error, inflated) => {
        this.#end();
        done(error === null ? new Uint8Array(inflated) : faultOf(error, maxBytes));
      });
    });
  }

  deflate(bytes: Uint8Array, done: (compressed: Uint8Array) => void): void {
    this.#start(() => {
      gzip(bytes, { chunkSize: CHUNK_BYTES }, (error, compressed) => {
        this.#end();
        // Deflating fails only if memory runs out.
        if (error !== null) throw error;
        // A short result is a view that would keep zlib's whole chunk in memory while it is queued.
        done(compressed.length < CHUNK_BYTES ? new Uint8Array(compressed) : compressed);
      });
    });
  }

  #start(work: () => void): void {
    if (this.#active === MAX_AT_ONCE) {
      this.#waiting.push(work);
      return;
    }
    this.#active++;
    work();
  }

  #end(): void {
    const next = this.#waiting.shift();
    if (next === undefined) this.#active--;
    else next();
  }
}

function headerFault(bytes: Uint8Array): string | undefined {
  if (bytes.length === 0) return "EOF";
  if (bytes.length < HEADER_BYTES) return "unexpected EOF";
  return bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8 ? undefined : "gzip: invalid header";
}

function faultOf(error: Error & { readonly code?: string }, maxBytes: number): Status {
  if (error.code === "ERR_BUFFER_TOO_LARGE") {
    const message = `grpc: received message after decompression larger than max ${maxBytes}`;
    return { code: StatusCode.ResourceExhausted, message };
  }
  return { code: StatusCode.Internal, message: `grpc: failed to read decompressed data: ${whyOf(error)}` };
}

function whyOf(error: Error & { readonly code?: string }): string {
  if (error.code === "Z_BUF_ERROR") return "unexpected EOF";
  if (/incorrect (?:data|length) check/.test(error.message)) return "gzip: invalid checksum";
  // The first header was already checked, but a message may consist of several gzip members, each with a header.
  return /incorrect header check/.test(error.message) ? "gzip: invalid header" : "flate: corrupt input";
}
