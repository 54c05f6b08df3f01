import { describe, it } from "node:test";
import { concatBytes } from "@quorate/base";
import { encodeEntry, encodeHardState } from "@quorate/proto";
import { fuzz, repeated, sampleEntry, sampleSnapshot, sampleState, sizesOf, textBytes } from "@quorate/testkit";
import { BboltError } from "./bbolt/errors.ts";
import { planImage } from "./bbolt/plan.ts";
import { BboltImage } from "./bbolt/reader.ts";
import { bytesSource } from "./bbolt/source.ts";
import { encodeImage } from "./bbolt/writer.ts";
import { StorageError } from "./errors.ts";
import { decodeSnapshotFile, encodeSnapshotFile } from "./snap/snap-file.ts";
import { committedAfter, decodeSegment } from "./wal/decoder.ts";
import { WalEncoder } from "./wal/encoder.ts";
import { RecordType } from "./wal/record.ts";

const isCorrupt = (error: unknown) => error instanceof StorageError && error.code === "Corrupt";

function segment(entries: number): Uint8Array {
  const encoder = new WalEncoder(0);
  encoder.add(RecordType.Crc, undefined);
  encoder.add(RecordType.Metadata, textBytes("ids"));
  for (let index = 1; index <= entries; index++) {
    encoder.add(RecordType.Entry, encodeEntry(sampleEntry(index, 1)));
    encoder.add(RecordType.State, encodeHardState(sampleState(1, index)));
  }
  return concatBytes([encoder.take(), new Uint8Array(64)]);
}

/** A torn tail of HardState records that belong to no chain: the most work for the search for committed entries. */
function strayStates(size: number): Uint8Array {
  const encoder = new WalEncoder(1);
  encoder.add(RecordType.State, encodeHardState(sampleState(1, 9)));
  return concatBytes([segment(1), new Uint8Array(1_024), repeated(encoder.take(), size)]);
}

function image(pairCount: number): Uint8Array {
  const pair = (i: number, bytes: number) => ({ key: textBytes(`${1e6 + i}`), value: new Uint8Array(bytes).fill(7) });
  const buckets = [
    { name: textBytes("branches"), sequence: 7, pairs: Array.from({ length: pairCount }, (_, i) => pair(i, 20)) },
    { name: textBytes("inline"), sequence: 0, pairs: [pair(1, 1), pair(2, 0)] },
    { name: textBytes("overflow"), sequence: 0, pairs: [pair(1, 1_100)] },
  ];
  return concatBytes([...encodeImage(planImage(sizesOf(buckets), 1_024), buckets)]);
}

describe("storage/files-fuzz", () => {
  it("reads or refuses any WAL segment", () => {
    fuzz("files-fuzz", {
      samples: [segment(3), segment(20)],
      shapes: [(size) => segment(size / 64), strayStates],
      parse: (bytes) => {
        const { end, torn } = decodeSegment({ path: "wal", bytes, previousCrc: undefined, isLast: true, visit() {} });
        if (torn) committedAfter(bytes, end);
      },
      isRefusal: isCorrupt,
    });
  });

  it("reads or refuses any snapshot file", () => {
    const samples = [encodeSnapshotFile(sampleSnapshot(5, 2))];
    fuzz("files-fuzz", { samples, parse: (bytes) => void decodeSnapshotFile("snap", bytes), isRefusal: isCorrupt });
  });

  it("reads or refuses any bbolt image", () => {
    fuzz("files-fuzz", {
      samples: [image(50)],
      shapes: [(size) => image(size / 64)],
      parse: (bytes) => {
        for (const bucket of new BboltImage(bytesSource(bytes)).buckets()) Array.from(bucket.pairs());
      },
      isRefusal: (error) => error instanceof BboltError,
    });
  });
});
