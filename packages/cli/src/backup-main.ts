/** `quorate backup`. It works like a client command, but is a separate program because it loads the storage code. */
import { backup } from "./backup/node-commands.ts";
import { runCommandLine } from "./ctl/node-run.ts";

process.exit(await runCommandLine([backup], process.argv.slice(2)));
