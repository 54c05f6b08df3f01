/** The client commands with etcdctl's output. A separate program, so that the others start without its printers. */
import { etcdctlDialect } from "./ctl/etcdctl/node-mode.ts";
import { COMMANDS } from "./ctl/node-commands.ts";
import { runCommandLine } from "./ctl/node-run.ts";
import { dispatch, isEtcdctl } from "./dispatch.ts";

const [, command, ...given] = process.argv;
const { words } = dispatch(given, { command });
void runCommandLine(COMMANDS, words, etcdctlDialect(isEtcdctl(command))).then(process.exit);
