/** `quorate/client` on Node, Bun and Deno. Its types must not import Node's modules. */
export * from "./api.ts";
export { type ConnectOptions, connect, createClient, type TlsOptions } from "./transport/node-connect.ts";
export type { SrvOptions } from "./transport/node-srv.ts";
