/** `quorate backup`. It works like a client command, but is a separate program because it loads the storage code. */
import { backup } from "./backup/node-commands.ts";
import { runCommandLine } from "./ctl/node-run.ts";
import { FOR_MEMBER } from "./node-backup-port.ts";
import { serveMember } from "./restore-from/node-child.ts";

const words = process.argv.slice(2);
process.exit(await (words[0] === FOR_MEMBER ? serveMember() : runCommandLine([backup], words)));
