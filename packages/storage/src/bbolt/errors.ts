/** The errors of a bbolt image: one class with a closed set of codes. */
import { CodedError } from "@quorate/base";

export type BboltErrorCode =
  /** The bytes end before the image does. */
  | "Truncated"
  /** No bbolt file: neither meta page starts with its magic number. */
  | "BadMagic"
  /** A bbolt file of another format version. */
  | "BadVersion"
  /** Both meta pages are damaged. */
  | "BadChecksum"
  /** A meta page has a valid checksum, but impossible values. */
  | "BadMeta"
  /** A page, or one of its overflow pages, is outside the image. */
  | "PageOutOfRange"
  /** A page is referenced twice, either through a cycle or by two parents. */
  | "PageReused"
  /** A page's header has the wrong page id or the wrong type. */
  | "WrongPage"
  /** An element is outside its page, or has impossible sizes. */
  | "BadElement"
  /** A value is longer than `maxValueBytes`. */
  | "ValueTooLarge"
  /** Keys do not ascend, or are outside the range that their parent branch gives them. */
  | "UnsortedKeys"
  /** A tree is deeper than any valid image can be. */
  | "TooDeep"
  /** The image has a structure that etcd never writes: a nested bucket, or a key outside any bucket. */
  | "Unsupported"
  /** A row of bucket `key` has no valid revision, or is no KeyValue. */
  | "BadRow"
  /** The SHA-256 after the image does not match. */
  | "BadDigest"
  /** There is no SHA-256 after the image. */
  | "NoDigest";

/** An image cannot be read. `page` is the id of the faulty page, if the error concerns one page. */
export class BboltError extends CodedError<{ readonly code: BboltErrorCode; readonly page: number | undefined }> {
  override readonly name = "BboltError";

  constructor(code: BboltErrorCode, problem: string, page?: number) {
    super(page === undefined ? problem : `page ${page}: ${problem}`, { code, page });
  }
}
