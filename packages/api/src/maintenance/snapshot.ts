/** Streams a snapshot to a client: the backend's image in pieces, followed by their SHA-256. */
import { EMPTY_BYTES } from "@quorate/base";
import { newSnapshotResponse, type SnapshotRequest, type SnapshotResponse } from "@quorate/proto";
import type { Call } from "../call/call.ts";
import type { EtcdServer, Failed, ImageExport } from "../etcd-server.ts";

/** The size of one response, as in etcd. Only progress bars depend on it. */
const PIECE_BYTES = 32 * 1024;
/** With this much queued for the client, reading the backend pauses. */
const MAX_WAITING_BYTES = 1024 * 1024;

/** An incremental checksum. */
export interface Digest {
  update(bytes: Uint8Array): void;
  digest(): Uint8Array;
}

export type SnapshotCall = Call<SnapshotRequest, SnapshotResponse>;

export type SnapshotOptions = {
  readonly sum: Digest;
  /** The storage version, or "" if the etcd version that the member claims does not report it. */
  readonly version: string;
  readonly failed: Failed;
};

/** Sends the whole image, at the client's pace. */
export function sendSnapshot(call: SnapshotCall, server: EtcdServer, options: SnapshotOptions): void {
  // If the client leaves before the image is ready, the callback below notices that and closes the image.
  call.onCancel = () => {};
  server.exportImage((image) => {
    if (call.isFinished) image.close();
    else new ImageSender(call, image, options).send();
  }, options.failed);
}

class ImageSender {
  readonly #call: SnapshotCall;
  readonly #image: ImageExport;
  readonly #options: SnapshotOptions;
  #remaining: number;
  /** The unsent remainder of the last chunk. */
  #rest: Uint8Array = EMPTY_BYTES;
  #isReading = false;

  constructor(call: SnapshotCall, image: ImageExport, options: SnapshotOptions) {
    this.#call = call;
    this.#image = image;
    this.#options = options;
    this.#remaining = image.byteLength;
    call.onDrain = () => this.send();
    call.onCancel = () => {
      this.#rest = EMPTY_BYTES;
      image.close();
    };
  }

  /** Sends until the client's buffers are full, and continues after a drain. */
  send(): void {
    if (this.#isReading) return;
    while (this.#rest.length > 0) {
      if (this.#call.queuedBytes >= MAX_WAITING_BYTES) return;
      this.#sendPiece();
    }
    this.#isReading = true;
    this.#image.read((chunk) => this.#take(chunk), this.#options.failed);
  }

  #take(chunk: Uint8Array | undefined): void {
    this.#isReading = false;
    if (this.#call.isFinished) return;
    if (chunk === undefined) return this.#end();
    this.#rest = chunk;
    this.send();
  }

  #sendPiece(): void {
    const { sum, version } = this.#options;
    const blob = this.#rest.subarray(0, PIECE_BYTES);
    this.#rest = this.#rest.subarray(blob.length);
    this.#remaining -= blob.length;
    sum.update(blob);
    this.#call.write(newSnapshotResponse({ remainingBytes: this.#remaining, blob, version }));
  }

  #end(): void {
    const { sum, version } = this.#options;
    this.#call.write(newSnapshotResponse({ remainingBytes: 0, blob: sum.digest(), version }));
    this.#call.end();
  }
}
