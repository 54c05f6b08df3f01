/**
 * Public surface of http: listeners, handlers, CORS and WebSocket upgrades. This package never knows etcd's services.
 */
export {
  type AccessCheck,
  type AccessOptions,
  type AccessRules,
  accessCheck,
  type CorsHeaders,
  mayWrite,
} from "./access.ts";
export {
  badRequest,
  getOnly,
  type Handler,
  type HandlerRequest,
  type HandlerResponse,
  type Header,
  json,
  jsonString,
  methodNotAllowed,
  NO_SNIFF,
  notFound,
  parseTarget,
  percentDecode,
  plainText,
  type RequestHead,
  textLine,
} from "./handler.ts";
export { addressOf, type OnUnknownHost, withAddresses } from "./listen/node-addresses.ts";
export { ensureAutoCertificate, readAutoCertificate } from "./listen/node-auto-tls.ts";
export { type GrpcPeer, grpcPeerOf } from "./listen/node-grpc-peer.ts";
export { clientHandshakeOf, withTls13 } from "./listen/node-handshake.ts";
export {
  type AddressUrls,
  byAddress,
  checkPortsFree,
  listenAddress,
  listenFailed,
  listenOn,
  uniqueUrls,
} from "./listen/node-listen.ts";
export { renewedTls, type TlsFiles, weakChainFault } from "./listen/node-renewed-tls.ts";
export { type RejectionLog, rejectionLog } from "./listen/rejection-log.ts";
export {
  createHandlerPort,
  createHandlerServer,
  createHttpHandler,
  createHttpStreams,
  type HandlerOptions,
} from "./node-client-handlers.ts";
export { createPeerListener } from "./node-exchange.ts";
export { nodeProfiler } from "./node-profiler.ts";
export { nodeTimers, type PacedTimers, pacedTimers } from "./node-timers.ts";
export type { WebSocket } from "./node-ws.ts";
export { profileHandlers, type Traces, traceHandlers } from "./profile-handlers.ts";
export { redirectOf } from "./redirect.ts";
export { FrameReader, frameOf, requestStreams, streamPathOf } from "./request-stream.ts";
export {
  type ResponseStream,
  respondNow,
  respondTo,
  type StreamedPaths,
  type StreamHandler,
  type StreamListener,
} from "./streamed.ts";
export { asPost } from "./websocket-token.ts";
