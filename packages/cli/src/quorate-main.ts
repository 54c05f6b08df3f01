/** `bin/quorate`: one of its programs. Each is found beside this file, whether or not that is a bundle, and loads none of the others. */
import { nameProcess } from "./node-process-name.ts";

/** `quorate snapshot` is snapshot-main.ts, and so on; all else starts a member. */
const COMMANDS: readonly string[] = ["snapshot", "gateway", "grpc-proxy", "migrate", "export"];

nameProcess();
const [, , command = ""] = process.argv;
const program = COMMANDS.includes(command) ? command : "server";
await import(new URL(`./${program}-main.js`, import.meta.url).href);
