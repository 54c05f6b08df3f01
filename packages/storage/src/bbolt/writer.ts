/**
 * The second pass of writing an image. It encodes the buckets, and yields chunks of whole pages in file order. The same
 * content and page size always give the same bytes.
 *
 *     | meta 0 | meta 1 | pages of bucket 1 | pages of bucket 2 | ... | pages of the root bucket |
 *
 * The root bucket lists the other buckets. If one of its leaves fills up early, that leaf is written between buckets.
 *
 * Even a large image needs little memory: one chunk, and one page for each tree level of the current bucket and of the
 * root bucket.
 */
import { assert, viewOf } from "@quorate/base";
import { CHUNK_BYTES, Chunks } from "./chunks.ts";
import { BUCKET_HEADER_BYTES, putU64 } from "./format.ts";
import { PageIds, TreeLayout } from "./layout.ts";
import { putMetaPage } from "./meta.ts";
import { assertKeySize, assertValueSize, type ImagePlan } from "./plan.ts";
import { Stage } from "./stage.ts";

/** A key and its value. The writer copies them before it asks for the next pair, so the arrays may be reused. */
export type Pair = { readonly key: Uint8Array; readonly value: Uint8Array };

/** A bucket to write: pairs in the order of their keys. */
export type BucketPairs = {
  readonly name: Uint8Array;
  /** bbolt's counter for NextSequence, which etcd leaves at 0. */
  readonly sequence?: number;
  readonly pairs: Iterable<Pair>;
};

/**
 * The transaction id in meta page 0. It is even, because bbolt writes transaction N to meta page N % 2. Meta page 1
 * gets the previous id, and bbolt's next commit will overwrite that page.
 */
export const WRITTEN_TXID = 2;

/**
 * Encodes the buckets, which must come in name order. Each chunk is a multiple of the page size, and belongs to the
 * caller. Content that differs from the plan, or is out of order, throws an InvariantViolation.
 * @param chunkBytes the size of a chunk, a multiple of the page size. A long value may need a larger chunk.
 */
export function* encodeImage(
  plan: ImagePlan,
  buckets: Iterable<BucketPairs>,
  chunkBytes: number = CHUNK_BYTES,
): Generator<Uint8Array, void, void> {
  const out: Output = { chunks: new Chunks(chunkBytes), ids: new PageIds(plan.pageSize), plan };
  putMetas(out);
  const root = new TreeWriter(out, "buckets");
  for (const { name, sequence, pairs } of buckets) {
    assertKeySize(name.length);
    const bucket = new TreeWriter(out, "pairs");
    for (const pair of pairs) {
      assertKeySize(pair.key.length);
      assertValueSize(pair.value.length);
      bucket.add(pair.key, pair.value);
      if (out.chunks.hasFull) yield* out.chunks.take();
    }
    root.add(name, bucketValue(bucket, sequence ?? 0));
    if (out.chunks.hasFull) yield* out.chunks.take();
  }
  const rootPage = root.finish();
  assert(rootPage === plan.root, "the root page is where the plan has it");
  assert(out.ids.count === plan.pageCount, "the image has the pages of its plan");
  out.chunks.flush();
  yield* out.chunks.take();
}

/** What the trees of an image share. */
type Output = { readonly chunks: Chunks; readonly ids: PageIds; readonly plan: ImagePlan };

function putMetas({ chunks, plan }: Output): void {
  const { pageSize, root, pageCount } = plan;
  for (const page of [0, 1]) {
    const at = chunks.reserve(pageSize);
    putMetaPage(chunks.bytes, at, page, { pageSize, root, freelist: undefined, pageCount, txid: WRITTEN_TXID - page });
  }
}

/** Encodes a bucket for the root tree: its root page and sequence, followed by its only leaf if that can be inlined. */
function bucketValue(bucket: TreeWriter, sequence: number): Uint8Array {
  const inline = bucket.takeInline();
  const value = new Uint8Array(BUCKET_HEADER_BYTES + (inline?.length ?? 0));
  const view = viewOf(value);
  if (inline !== undefined) value.set(inline, BUCKET_HEADER_BYTES);
  else putU64(view, 0, bucket.finish());
  putU64(view, 8, sequence);
  return value;
}

/** Writes the pages of one B+tree. `TreeLayout` decides which elements go into each page. */
class TreeWriter {
  readonly #out: Output;
  readonly #layout: TreeLayout;
  /** The buffered elements of each level, starting with the leaves. */
  readonly #stages: Stage[];

  constructor(out: Output, kind: "pairs" | "buckets") {
    this.#out = out;
    this.#layout = new TreeLayout(out.ids, (level, id, count, bytes) => this.#writePage(level, id, count, bytes));
    this.#stages = [Stage.leaf(kind, out.ids.pageSize)];
  }

  add(key: Uint8Array, value: Uint8Array): void {
    this.#stages[0]!.addPair(key, value);
    this.#layout.add(key.length, value.length);
  }

  /**
   * Returns the tree as one leaf to store inside the bucket's value; `finish` must then not be called. Returns
   * undefined if the tree is too large for that.
   */
  takeInline(): Uint8Array | undefined {
    const length = this.#layout.inlineBytes();
    if (length === undefined) return undefined;
    const bytes = new Uint8Array(length);
    const leaves = this.#stages[0]!;
    leaves.writePage(bytes, viewOf(bytes), { at: 0, id: 0, count: leaves.count, overflow: 0 });
    return bytes;
  }

  /** Writes the pending elements, and returns the id of the root page. */
  finish(): number {
    return this.#layout.finish();
  }

  #writePage(level: number, id: number, count: number, bytes: number): void {
    const { chunks, plan } = this.#out;
    const pages = Math.ceil(bytes / plan.pageSize);
    assert(id + pages <= plan.pageCount, "the image has no more pages than its plan");
    const stage = this.#stages[level]!;
    this.#stages[level + 1] ??= Stage.branch(plan.pageSize);
    if (count > 0) this.#stages[level + 1]!.addChild(stage.firstKey(), id);
    const at = chunks.reserve(pages * plan.pageSize);
    stage.writePage(chunks.bytes, chunks.view, { at, id, count, overflow: pages - 1 });
  }
}
