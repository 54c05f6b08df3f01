/** Public surface of proxy: the TCP gateway and the gRPC proxy. */
export { type GatewayRequest, readGatewayCommand, START as GATEWAY_START } from "./gateway/command.ts";
export { type Endpoint, formatEndpoint } from "./gateway/endpoint-list.ts";
export { discoverEndpoints } from "./gateway/node-discover.ts";
export { findOwnAddress } from "./gateway/node-own-address.ts";
export { TcpProxy } from "./gateway/node-tcp-proxy.ts";
export { readProxyCommand, START as PROXY_START } from "./grpc-proxy/command.ts";
export { renderProxyMetrics } from "./grpc-proxy/metrics.ts";
export { startProxy } from "./grpc-proxy/node-proxy.ts";
export { type RunningProxy, runProxy } from "./node-program.ts";
