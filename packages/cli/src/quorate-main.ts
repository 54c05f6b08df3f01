/** `bin/quorate`: loads only the requested program, which is next to this file whether or not it is bundled. */
import { nameProcess } from "./node-process-name.ts";

/** `quorate snapshot` is snapshot-main.ts, and so on; anything else starts a member. */
const COMMANDS: readonly string[] = ["snapshot", "gateway", "grpc-proxy", "migrate", "export"];

nameProcess();
const [, , command = ""] = process.argv;
const program = COMMANDS.includes(command) ? command : "server";
await import(new URL(`./${program}-main.js`, import.meta.url).href);
