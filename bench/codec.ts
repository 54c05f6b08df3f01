/** Bytes in and out: the message codec and the encoder of the write-ahead log. */

import {
  decodeInternalRaftRequest,
  decodeMessage,
  decodePutRequest,
  decodeRangeResponse,
  encodeMessage,
  encodePutRequest,
  encodeRangeResponse,
  type InternalRaftRequest,
  type Message,
  MessageType,
  newEntry,
  newHardState,
  newInternalRaftRequest,
  newKeyValue,
  newMessage,
  newPutRequest,
  newRangeResponse,
  newRequestHeader,
  newResponseHeader,
  type PutRequest,
  type RangeResponse,
  sizeInternalRaftRequest,
  sizeRangeResponse,
  Writer,
  writeInternalRaftRequest,
  writeRangeResponse,
} from "@quorate/proto";
import { createMsgAppV2Decoder, createMsgAppV2Encoder, OutputBuffer } from "@quorate/rafthttp";
import { encodeBatch, WalEncoder } from "@quorate/storage";
import { figure, medianSeconds, type Result, timed } from "./measure.ts";

const ENTRIES = 64;
const VALUE_BYTES = 256;
const KEY_BYTES = 32;
const KVS = 100;
const REPEAT = 2_000;
/** For operations below a microsecond: enough calls for the JIT compiler to finish. */
const REPEAT_SHORT = 100_000;
const MEGA = 1e6;

function appendOf64(): Message {
  const entries = Array.from({ length: ENTRIES }, (_, i) =>
    newEntry({ term: 5, index: 1_001 + i, data: new Uint8Array(VALUE_BYTES).fill(i) }),
  );
  const ids = { to: 0x8e9e05c52164694dn, from: 0xfd422379fda50e48n };
  return newMessage({ type: MessageType.MsgApp, ...ids, term: 5, logTerm: 5, index: 1_000, commit: 999, entries });
}

function perSecond(bytes: number, run: () => void): number {
  const seconds = medianSeconds(() => {
    for (let i = 0; i < REPEAT; i++) run();
  });
  return (bytes * REPEAT) / seconds / MEGA;
}

function putOf256(): PutRequest {
  return newPutRequest({ key: new Uint8Array(KEY_BYTES).fill(1), value: new Uint8Array(VALUE_BYTES).fill(2) });
}

function rangeOf100(): RangeResponse {
  const { key, value } = putOf256();
  const kvs = Array.from({ length: KVS }, (_, i) =>
    newKeyValue({
      key: key.slice(),
      createRevision: 1_000 + i,
      modRevision: 90_000 + i,
      version: 3,
      value: value.slice(),
    }),
  );
  const ids = { clusterId: 0xcdf818194e3a8c32n, memberId: 0x8e9e05c52164694dn };
  return newRangeResponse({ header: newResponseHeader({ ...ids, revision: 90_100, raftTerm: 5 }), kvs, count: KVS });
}

/** The cost of a client's request: decoding it, writing it to the log, reading it back, and encoding a response. */
function benchRequests(): Result[] {
  const put = putOf256();
  const putBytes = encodePutRequest(put);
  const range = rangeOf100();
  const rangeBytes = encodeRangeResponse(range);
  const request: InternalRaftRequest = newInternalRaftRequest({
    header: newRequestHeader({ ID: 0xd605d0600b00f124n }),
    body: { kind: "put", value: put },
  });
  // Into an existing output buffer, as the server does.
  const room = new Uint8Array(sizeRangeResponse(range));
  const requestRoom = new Uint8Array(sizeInternalRaftRequest(request));
  return [
    timed("codec/put-decode", REPEAT_SHORT, () => decodePutRequest(putBytes)),
    timed("codec/raft-put-round-trip", REPEAT_SHORT, () => {
      sizeInternalRaftRequest(request);
      writeInternalRaftRequest(new Writer(requestRoom), request);
      decodeInternalRaftRequest(requestRoom);
    }),
    timed("codec/range-100-encode", REPEAT, () => {
      sizeRangeResponse(range);
      writeRangeResponse(new Writer(room), range);
    }),
    timed("codec/range-100-decode", REPEAT, () => decodeRangeResponse(rangeBytes)),
  ];
}

export function benchCodec(): Result[] {
  const m = appendOf64();
  const bytes = encodeMessage(m);
  const stream = new OutputBuffer();
  createMsgAppV2Encoder().encode(stream, m);
  const frame = stream.take();
  const batch = encodeBatch(newHardState({ term: 5, commit: 999 }), m.entries, true);
  const wal = new WalEncoder(0);
  return [
    ...benchRequests(),
    figure(
      "codec/message-encode",
      perSecond(bytes.length, () => encodeMessage(m)),
      "MB/s",
    ),
    figure(
      "codec/message-decode",
      perSecond(bytes.length, () => decodeMessage(bytes)),
      "MB/s",
    ),
    figure(
      "codec/msgapp-stream-decode",
      perSecond(frame.length, () => createMsgAppV2Decoder({ local: 1n, remote: 2n }).push(frame)),
      "MB/s",
    ),
    figure(
      "wal/encode",
      perSecond(batch.bytes.length, () => {
        encodeBatch(undefined, m.entries, true);
        for (const entry of m.entries) wal.add(2, entry.data);
        wal.take();
      }),
      "MB/s",
    ),
  ];
}
