/** The client commands, such as `quorate get`. A separate program, which a member never loads. */
import { COMMANDS } from "./ctl/node-commands.ts";
import { runCommandLine } from "./ctl/node-run.ts";
import { dispatch } from "./dispatch.ts";

// Exits at once: a pending name lookup or an open standard input would keep the process alive.
void runCommandLine(COMMANDS, dispatch(process.argv.slice(2)).words).then(process.exit);
