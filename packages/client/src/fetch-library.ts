/** `quorate/client/fetch`, which is also `quorate/client` in a browser. Nothing that it loads may need Node. */
export * from "./api.ts";
export { type ConnectOptions, connect, createClient } from "./fetch-connect.ts";
