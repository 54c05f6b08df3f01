/**
 * Exports a member's protocol front ends (gRPC, JSON and REST) and its other HTTP endpoints. A front decodes a call,
 * passes it to `api` and encodes the result. It never implements a service.
 */
export { BasicLogins } from "./calls/basic-logins.ts";
export type { HttpMethods } from "./calls/http-call.ts";
export { heldConnections } from "./calls/node-held-connections.ts";
export { originOf } from "./calls/origin.ts";
export { clientEndpoints, clientHandlers, clientStreams, metricsHandlers, route } from "./endpoints/client-handlers.ts";
export { dashboardHandler } from "./endpoints/dashboard-handler.ts";
export type { EndpointSource, HashedRevision, RaftStatus } from "./endpoints/handled-server.ts";
export { type HealthDeps, healthResponse } from "./endpoints/health-handlers.ts";
export {
  INSPECT_PATH,
  peerHandlers,
  protobuf,
} from "./endpoints/peer-handlers.ts";
export { peerServerOf } from "./endpoints/peer-server.ts";
export { repairingClientHandlers, repairingPeerHandlers } from "./endpoints/repairing-handlers.ts";
export {
  type CallObserver,
  type CallTracing,
  GrpcServices,
  ServiceRouter,
  silentObserver,
} from "./grpc/grpc.ts";
export { type GatewayMethods, JsonGateway } from "./json/json-gateway.ts";
export { RestFront } from "./rest/rest-front.ts";
