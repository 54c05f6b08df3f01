/** The parts of the stored row format besides key and value: the bucket's number, and the checksum's size. */
import { BUCKETS, type BucketName } from "@quorate/base";

/** The size of the checksum that follows each stored value. */
export const CHECKSUM_BYTES = 4;

/** Position of each bucket in BUCKETS. */
export const BUCKET_NUMBER: Readonly<Record<BucketName, number>> = Object.fromEntries(
  BUCKETS.map((name, number) => [name, number]),
) as Record<BucketName, number>;

export const KEY_BUCKET: number = BUCKET_NUMBER.key;
