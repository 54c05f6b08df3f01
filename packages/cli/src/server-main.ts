/** `quorate` without a command reads the configuration and runs one member. A failed start is logged as one line. */
import { messageOf, VERSION } from "@quorate/base";
import { printableLines, redactCommandLine, redactText } from "@quorate/flags";
import {
  createConfigHost,
  type Notice,
  noteRequestedStop,
  optimizeSooner,
  type RunningServer,
  readConfig,
  startServer,
  tuneMemory,
} from "@quorate/server";
import { type NodeLog, notifySystemd, openLog } from "@quorate/telemetry";
import { reportMemberReady } from "./launch/node-cached-program.ts";
import { exitOnSignals, failOnUncaught, type ProcessHost, runToEnd } from "./launch/node-member-process.ts";
import { backupPort } from "./node-backup-port.ts";

const EXIT_FAILED = 1;
const CALLER = "cli/server-main.ts";
const WITHOUT_ARGUMENTS =
  "Starting one member, as etcd does. `quorate --help` lists the commands, and `quorate dev` runs a cluster to try.";

async function main(): Promise<void> {
  const reading = readConfig(process.argv.slice(2), process.env, createConfigHost(VERSION));
  if (reading.kind === "print") {
    process.stdout.write(reading.text);
    return;
  }
  if (reading.kind === "refuse") {
    process.exitCode = reading.exitCode;
    // As in etcd, parse errors are plain text and all other errors are log lines.
    if (reading.exitCode === 2) process.stderr.write(`${printableLines(redactText(reading.message))}\n`);
    else logRefusal(reading.message);
    return;
  }
  if (process.argv.length === 2 && process.stderr.isTTY) process.stderr.write(`${WITHOUT_ARGUMENTS}\n`);
  const { config, warnings, startLine } = reading;
  let log: NodeLog;
  try {
    log = openLog(config.log);
  } catch (error) {
    process.exitCode = EXIT_FAILED;
    logRefusal(messageOf(error));
    return;
  }
  const logger = log.logger.from(CALLER);
  const host: ProcessHost = { log, exit: (code) => process.exit(code), onStopRequest: noteRequestedStop };
  failOnUncaught(host);
  const signals = exitOnSignals(host);
  const logNotice = ({ level, line, fields }: Notice): void => logger[level](line, fields);
  warnings.forEach(logNotice);
  logger.info("Running: ", { args: redactCommandLine(process.argv.slice(1)) });
  let server: RunningServer;
  let isLogged = false;
  const claimed = (version: string): void => {
    isLogged = true;
    logNotice(startLine(version));
  };
  let waiting = "";
  const onWaiting = (what: string): void => {
    waiting = what;
  };
  tuneMemory();
  try {
    const deps = { logger: log.logger, notices: warnings, claimed, onWaiting, backups: backupPort };
    const starting = startServer(config, deps).then((running) => {
      // Flush the log, so that its "ready" line is written before systemd is notified.
      void running.ready.then(log.flush);
      return running;
    });
    server = await notifySystemd(starting, { logger, env: process.env, status: () => waiting });
  } catch (error) {
    // Log the configuration if that has not happened yet, because it helps to diagnose the failure.
    if (!isLogged) claimed("not_decided");
    logger.fatal("failed to start quorate", { error: messageOf(error) });
    process.exit(EXIT_FAILED);
  }
  void server.ready.then(() => {
    reportMemberReady(config.dataDir);
    optimizeSooner();
  });
  await runToEnd(server, host, signals);
}

/** Logs an error to standard error, in the default format, before the configured log is open. */
function logRefusal(message: string): void {
  const log = openLog({ level: "info", format: "json", outputs: ["stderr"] });
  log.logger.from(CALLER).error("failed to verify flags", { error: message });
  log.close();
}

await main();
