/** Hands a stream to the browser as a download, but only once it is complete: a failed transfer leaves no file. */

/** Chunks are moved into blobs of this size. Browsers keep large blobs on disk, which bounds the page's memory. */
const PART_BYTES = 16 * 1024 * 1024;
/** How long the blob's URL stays valid, because the browser starts the download some time after the click. */
const KEEP_MS = 60_000;

/** Resolves to the file's size. */
export async function saveFile(name: string, chunks: AsyncIterable<Uint8Array> | Uint8Array[]): Promise<number> {
  const parts: Blob[] = [];
  let pending: BlobPart[] = [];
  let pendingBytes = 0;
  for await (const chunk of chunks) {
    pending.push(chunk as Uint8Array<ArrayBuffer>);
    pendingBytes += chunk.length;
    if (pendingBytes < PART_BYTES) continue;
    parts.push(new Blob(pending));
    pending = [];
    pendingBytes = 0;
  }
  // With this type, the browser always downloads the blob and never renders it as a page.
  const file = new Blob([...parts, ...pending], { type: "application/octet-stream" });
  // Read the last byte, because a browser that has run out of space for blobs reports the error only on a read.
  await file.slice(-1).arrayBuffer();
  const href = URL.createObjectURL(file);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), KEEP_MS);
  return file.size;
}
