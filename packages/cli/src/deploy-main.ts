/** `quorate deploy`. It is a separate program, so that the other commands need not load its certificate code. */
import { runCommandLine } from "./ctl/node-run.ts";
import { deploy } from "./deploy/node-commands.ts";

process.exit(await runCommandLine([deploy], process.argv.slice(2)));
