/** What a stored row looks like besides its key and value: the number of its bucket, and the room for its checksum. Part of the stored format. */
import { BUCKETS, type BucketName } from "@quorate/base";

/** Behind each value. */
export const CHECKSUM_BYTES = 4;

/** Position of each bucket in BUCKETS. */
export const BUCKET_NUMBER: Readonly<Record<BucketName, number>> = Object.fromEntries(
  BUCKETS.map((name, number) => [name, number]),
) as Record<BucketName, number>;

export const KEY_BUCKET: number = BUCKET_NUMBER.key;
