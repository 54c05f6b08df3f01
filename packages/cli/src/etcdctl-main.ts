/**
 * The client commands with etcdctl's output. They are a separate program, so that ordinary client commands need not
 * load the code for that output.
 */
import { etcdctlDialect } from "./ctl/etcdctl/node-mode.ts";
import { COMMANDS } from "./ctl/node-commands.ts";
import { runCommandLine } from "./ctl/node-run.ts";
import { dispatch, isEtcdctl } from "./dispatch.ts";

const [, command, ...given] = process.argv;
const { words } = dispatch(given, { command });
void runCommandLine(COMMANDS, words, etcdctlDialect(isEtcdctl(command))).then(process.exit);
