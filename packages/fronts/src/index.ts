/** Exports a member's protocol front ends (gRPC, JSON and REST) and its other HTTP endpoints. */
export { BasicLogins } from "./calls/basic-logins.ts";
export type { HttpMethods } from "./calls/http-call.ts";
export { heldConnections } from "./calls/node-held-connections.ts";
export { originOf } from "./calls/origin.ts";
export { clientEndpoints, clientHandlers, clientStreams, metricsHandlers, route } from "./endpoints/client-handlers.ts";
export { dashboardHandler } from "./endpoints/dashboard-handler.ts";
export type { HandledServer, HashedRevision, RaftStatus } from "./endpoints/handled-server.ts";
export { type HealthDeps, healthResponse } from "./endpoints/health-handlers.ts";
export {
  INSPECT_PATH,
  leaseHandlersOf,
  peerHandlers,
  protobuf,
} from "./endpoints/peer-handlers.ts";
export { repairingClientHandlers, repairingPeerHandlers } from "./endpoints/repairing-handlers.ts";
export {
  type CallObserver,
  type CallTracing,
  ServiceRouter,
  Services,
  silentObserver,
} from "./grpc/grpc.ts";
export { type GatewayMethods, JsonGateway } from "./json/json-gateway.ts";
export { RestFront } from "./rest/rest-front.ts";
