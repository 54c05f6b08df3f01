/** An image of the backend as services read it: a chunk at a time, by callbacks. */
import type { ImageExport as ImageForServices } from "@quorate/api";
import type { ImageExport } from "@quorate/storage";

/** Adapts an image to the callbacks with which services read it, a chunk at a time. */
export function readerOf({ byteLength, chunks, close }: ImageExport): ImageForServices {
  const iterator = chunks[Symbol.asyncIterator]();
  return {
    byteLength,
    read: (next, failed) => {
      iterator.next().then((result) => next(result.done === true ? undefined : result.value), failed);
    },
    close: () => void close(),
  };
}
