/** `quorate ui`. It works like a client command, but is a separate program because it loads an HTTP server. */
import { runCommandLine } from "./ctl/node-run.ts";
import { ui } from "./ui/node-command.ts";

process.exit(await runCommandLine([ui], process.argv.slice(2)));
