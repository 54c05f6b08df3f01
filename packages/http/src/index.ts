/** Public surface of http: listeners, handlers, CORS and WebSocket upgrades. */
export { type AccessCheck, type AccessRules, accessCheck, type CorsHeaders, mayWrite } from "./access.ts";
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
  plainText,
  type RequestHead,
  textLine,
} from "./handler.ts";
export { addressOf, type OnUnknownHost, withAddresses } from "./listen/node-addresses.ts";
export { ownCertificate } from "./listen/node-auto-tls.ts";
export { type GrpcPeer, grpcPeerOf } from "./listen/node-grpc-peer.ts";
export { clientHandshakeOf, withTls13 } from "./listen/node-handshake.ts";
export {
  type AddressUrls,
  byAddress,
  checkPortsFree,
  eachOnce,
  listenFailed,
  listenOn,
  listenPlace,
} from "./listen/node-listen.ts";
export { renewedTls } from "./listen/node-renewed-tls.ts";
export { type RefusalLines, refusalLines } from "./listen/rejection-log.ts";
export { decodeBase64, decodedSize, encodeBase64, encodedSize } from "./node-base64.ts";
export {
  createHandlerPort,
  createHandlerServer,
  createHttpHandler,
  createHttpStreams,
  type HandlerBounds,
} from "./node-client-handlers.ts";
export { createPeerListener } from "./node-peer-handlers.ts";
export { nodeProfiler } from "./node-profiler.ts";
export { nodeTimers } from "./node-timers.ts";
export type { WebSocket } from "./node-ws.ts";
export { percentDecode } from "./percent.ts";
export { profileHandlers } from "./profile-handlers.ts";
export { redirectOf } from "./redirect.ts";
export {
  type AnswerStream,
  type BodyTaker,
  NO_BODY,
  respondTo,
  type StreamedPaths,
  type StreamHandler,
} from "./streamed.ts";
export { type Traces, traceHandlers } from "./trace-handlers.ts";
export { asPost } from "./websocket-token.ts";
