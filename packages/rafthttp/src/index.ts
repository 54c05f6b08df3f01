/**
 * The public API of rafthttp, the peer transport that speaks etcd's wire protocol. Start reading at node-transport.ts.
 * The codecs do no I/O. This package never blocks a sender: if a queue is full, the message is dropped and raft is
 * notified.
 */
export { bindAddress } from "@quorate/tls";
export { RafthttpError } from "./errors.ts";
export {
  Header,
  type Identity,
  requestHeaders,
} from "./headers.ts";
export { RequestWatchdog, STALLED_READ_TIMEOUTS } from "./lost-requests.ts";
export {
  createMessageDecoder,
  createMessageEncoder,
  partialBytesOf,
  type StreamDecoder,
  type StreamEncoder,
} from "./message-codec.ts";
export { createMsgAppV2Decoder, createMsgAppV2Encoder } from "./msgapp-v2-codec.ts";
export { LongRequests } from "./node-long-requests.ts";
export { checkPeerNames } from "./node-peer-names.ts";
export { createPeerServer } from "./node-peer-server.ts";
export { createDialer, type Dialer } from "./node-request.ts";
export { Transport } from "./node-transport.ts";
export {
  DEFAULT_LIMITS,
  type Limits,
  type PeerObserver,
  type Raft,
  type SnapshotStore,
} from "./options.ts";
export { OutputBuffer } from "./output-buffer.ts";
export { pickChannel } from "./peer-state.ts";
export type { TlsOptions } from "./tls-options.ts";
