/** `quorate/client` on Node, Bun and Deno. Its types must not import Node's modules. */
export * from "./api.ts";
export { type ConnectOptions, connect, createClient, type TlsOptions } from "./node-connect.ts";
export type { SrvOptions } from "./node-srv.ts";
