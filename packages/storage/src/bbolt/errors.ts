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
  /** A page id outside the image, or a run of pages that leaves it. */
  | "PageOutOfRange"
  /** Two references to one page: a cycle, or two owners. */
  | "PageReused"
  /** A page that says it is another one, or of another kind. */
  | "WrongPage"
  /** An element is outside its page, or has impossible sizes. */
  | "BadElement"
  /** A value longer than the reader takes. */
  | "ValueTooLarge"
  /** Keys that do not ascend, or do not belong below their branch. */
  | "UnsortedKeys"
  /** More levels than any image has. */
  | "TooDeep"
  /** Valid for bbolt, but nothing that etcd writes: a bucket inside a bucket, a pair outside any bucket. */
  | "Unsupported"
  /** The SHA-256 after the image does not match. */
  | "BadDigest"
  /** There is no SHA-256 after the image. */
  | "NoDigest";

/** An image that cannot be read. `page` is where, if it is about one page. */
export class BboltError extends CodedError<{ readonly code: BboltErrorCode; readonly page: number | undefined }> {
  override readonly name = "BboltError";

  constructor(code: BboltErrorCode, problem: string, page?: number) {
    super(page === undefined ? problem : `page ${page}: ${problem}`, { code, page });
  }
}
