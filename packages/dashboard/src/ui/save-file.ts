/** Hands a stream to the browser as a download, but only once it is complete: a failed transfer leaves no file. */

/** Browsers keep large blobs on disk, so no more than this stays in the page's memory. */
const PART_BYTES = 16 * 1024 * 1024;
/** The browser reads the blob some time after the click. */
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
  // A browser never shows a blob of this type as a page.
  const file = new Blob([...parts, ...pending], { type: "application/octet-stream" });
  // A browser that has run out of space for blobs reports that only when one is read.
  await file.slice(-1).arrayBuffer();
  const href = URL.createObjectURL(file);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), KEEP_MS);
  return file.size;
}
