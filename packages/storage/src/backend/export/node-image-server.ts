/**
 * Reads a whole backend to produce an image or a hash. The job reads only the commit that it pins at its start.
 * It sends a chunk only when the owner pulls one, which bounds its memory. It never blocks while it waits, because it
 * may share its thread with the backend's writer.
 */
import type { MessagePort } from "node:worker_threads";
import { assert, unreachable } from "@quorate/base";
import { encodeImage } from "../../bbolt/writer.ts";
import { lmdbFailure } from "../lmdb/node-lmdb-file.ts";
import { inSlices } from "../node-slices.ts";
import { PinnedPages } from "../pages/node-pinned-pages.ts";
import { type AllRows, contentOf, hashContent, planContent } from "./image-content.ts";
import type { ImageFormat, ImageJobInit, ImageReply, ImageRequest } from "./image-protocol.ts";
import type { EncodedImage } from "./node-native-image.ts";

/** The size of one chunk. Chunks are large because a transfer to the main thread costs the same at any size. */
const CHUNK_BYTES = 256 * 1024;

type Reply = (message: ImageReply, transfer?: ArrayBuffer[]) => void;

/** Runs the job, and then closes the port. Calls `onPinned` once commits no longer wait for the job. */
export async function serveImage(port: MessagePort, init: ImageJobInit, onPinned?: () => void): Promise<void> {
  const reply: Reply = (message, transfer = []) => port.postMessage(message, transfer);
  const requests = new Requests(port);
  try {
    await readOneCommit(init, requests, reply, onPinned);
  } catch (error) {
    const { code, message } = lmdbFailure(init.file, "reading", error);
    reply({ kind: "failed", code, message });
  }
  port.close();
}

async function readOneCommit(
  { file, mapSizeBytes, work }: ImageJobInit,
  requests: Requests,
  reply: Reply,
  onPinned: (() => void) | undefined,
): Promise<void> {
  const view = new PinnedPages(file, mapSizeBytes);
  try {
    reply({ kind: "pinned", applied: view.applied, confState: view.confState });
    onPinned?.();
    if (work === "hash") await sendHash(view.rows, requests, reply);
    else await sendImage(view, requests, reply);
  } finally {
    await view.close();
  }
}

async function sendHash(rows: AllRows, requests: Requests, reply: Reply): Promise<void> {
  const hash = await inSlices(hashContent(rows), () => requests.isStopped);
  if (hash !== undefined) reply({ kind: "hash", hash });
}

/** Waits for the main thread to choose a format, and starts the image. Returns undefined if the job was stopped. */
async function encode(view: PinnedPages, requests: Requests): Promise<EncodedImage | undefined> {
  const format = await requests.format();
  if (format === undefined) return undefined;
  if (format === "native") return view.nativeImage();
  const plan = await inSlices(planContent(view.rows), () => requests.isStopped);
  return plan && { byteLength: plan.byteLength, chunks: encodeImage(plan, contentOf(view.rows), CHUNK_BYTES) };
}

async function sendImage(view: PinnedPages, requests: Requests, reply: Reply): Promise<void> {
  const image = await encode(view, requests);
  if (image === undefined) return;
  reply({ kind: "planned", byteLength: image.byteLength });
  for (const chunk of image.chunks) {
    if (!(await requests.next())) return;
    const { buffer } = chunk;
    assert(buffer instanceof ArrayBuffer, "a chunk has memory of its own");
    reply({ kind: "chunk", bytes: new Uint8Array(buffer, chunk.byteOffset, chunk.length) }, [buffer]);
  }
  reply({ kind: "end" });
}

/** Tracks the requests that the job receives from its `ImageJob`. */
class Requests {
  isStopped = false;
  #format: ImageFormat | undefined;
  #pulls = 0;
  #wake: (() => void) | undefined;

  constructor(port: MessagePort) {
    port.on("message", (request: ImageRequest) => {
      switch (request.kind) {
        case "start":
          this.#format = request.format;
          break;
        case "pull":
          this.#pulls++;
          break;
        case "stop":
          this.isStopped = true;
          break;
        default:
          unreachable(request);
      }
      this.#wake?.();
    });
  }

  /** Waits until the next chunk is requested. Returns false if the job was stopped. */
  async next(): Promise<boolean> {
    while (this.#pulls === 0 && !this.isStopped) await this.#nextRequest();
    this.#pulls--;
    return !this.isStopped;
  }

  /** Waits until the format is chosen; undefined if it never will be. */
  async format(): Promise<ImageFormat | undefined> {
    while (this.#format === undefined && !this.isStopped) await this.#nextRequest();
    return this.#format;
  }

  #nextRequest(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }
}
