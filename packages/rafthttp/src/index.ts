/**
 * The public API of rafthttp, the peer transport that speaks etcd's wire protocol. Start reading at node-transport.ts.
 * The codecs do no I/O.
 */
export { bindAddress, systemResolver } from "@quorate/tls";
export { RafthttpError, type RafthttpErrorCode } from "./errors.ts";
export {
  checkRequest,
  Header,
  type Identity,
  isCompatible,
  MIN_CLUSTER_VERSION,
  type RequestHeaders,
  requestHeaders,
} from "./headers.ts";
export { RequestWatchdog, STALLED_READ_TIMEOUTS } from "./lost-requests.ts";
export {
  createMessageDecoder,
  createMessageEncoder,
  isLinkHeartbeat,
  MAX_MESSAGE_BYTES,
  partialBytesOf,
  type StreamDecoder,
  type StreamEncoder,
} from "./message-codec.ts";
export { createMsgAppV2Decoder, createMsgAppV2Encoder, type MsgAppV2DecoderOptions } from "./msgapp-v2-codec.ts";
export { LongRequests } from "./node-long-requests.ts";
export { checkPeerNames } from "./node-peer-names.ts";
export { createPeerServer } from "./node-peer-server.ts";
export { createDialer, type Dialer, secureContextOf } from "./node-request.ts";
export { Transport } from "./node-transport.ts";
export {
  DEFAULT_LIMITS,
  type Limits,
  newPeerStats,
  type PeerObserver,
  type PeerStats,
  type Raft,
  type SnapshotSink,
  type SnapshotStore,
  type TransportDeps,
  type TransportOptions,
} from "./options.ts";
export { OutputBuffer } from "./output-buffer.ts";
export { type Channel, PeerStatus, pickChannel, UrlPicker } from "./peer-state.ts";
export type { TlsOptions } from "./tls-options.ts";
