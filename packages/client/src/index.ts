/** Public surface of client: the API of `quorate/client`, and the core for the proxy and the simulator. */
export { ClientCore } from "./core/client-core.ts";
export { classify } from "./core/failures.ts";
export { type Translation, translationsInto } from "./core/namespace.ts";
export { EndpointPool } from "./core/pool.ts";
export type {
  CallHeaders,
  Channel,
  Dial,
  Host,
  RpcMethod,
  Status,
  Stream,
  StreamListener,
  UnaryEnd,
} from "./core/ports.ts";
export { realHost } from "./host.ts";
export * from "./library.ts";
export { resolveSrv } from "./node-connect.ts";
export { GrpcChannel, grpcDial } from "./node-grpc.ts";
