/** Public surface of protojson: etcd's messages as JSON, for the gateway and its clients, in any runtime. */

export { CLIENT_PATHS } from "./client-paths.ts";
export { wireOf } from "./from-json.ts";
export { JsonError, tooLarge } from "./json-error.ts";
export { JSON_PATHS } from "./json-paths.ts";
export { type JsonMessage, jsonMessage, messagesOf, streamedMessage } from "./json-schema.ts";
export { JsonValues } from "./json-values.ts";
export { JsonPrinter, jsonOf } from "./to-json.ts";
