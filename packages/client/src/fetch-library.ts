/** The entry point `quorate/client/fetch`, which browsers also get as `quorate/client`. It must not depend on Node. */
export * from "./api.ts";
export { type ConnectOptions, connect, createClient } from "./transport/fetch-connect.ts";
