/** The example's entry point: parses the flags, runs one member until a signal or a failure, and reports errors. */
import { IGNORED_SIGNALS, messageOf } from "@quorate/base";
import { createStderrLogger } from "./node-logger.ts";
import { type Member, startMember } from "./node-member.ts";
import { createTracePoints } from "./node-trace-channel.ts";
import { parseOptions, USAGE } from "./options.ts";

/** Exit codes: 0 stopped or removed, 1 failed, 2 bad flags. */
const EXIT_FAILED = 1;
const EXIT_USAGE = 2;

async function main(args: readonly string[]): Promise<number> {
  if (args.includes("--help") || args.includes("-h")) {
    process.stdout.write(`${USAGE}\n`);
    return 0;
  }
  const options = parseOptions(args);
  if ("problem" in options) {
    process.stderr.write(`raftexample: ${options.problem}\n${USAGE}\n`);
    return EXIT_USAGE;
  }
  const logger = createStderrLogger(`member ${options.id}`);
  let member: Member | undefined;
  stopOnSignals(() => member);
  for (const signal of IGNORED_SIGNALS) process.on(signal, () => {});
  try {
    member = await startMember(options, { logger, trace: createTracePoints() });
  } catch (error) {
    process.stderr.write(`raftexample: ${messageOf(error)}\n`);
    return EXIT_FAILED;
  }
  const end = await member.ended;
  if (end.kind === "failed") {
    process.stderr.write(`raftexample: ${messageOf(end.error)}\n`);
    return EXIT_FAILED;
  }
  if (end.kind === "removed") {
    process.stderr.write(
      `raftexample: member ${options.id} was removed from the cluster; it stops and must not be started again\n`,
    );
  }
  return 0;
}

/** The first signal stops the member gracefully. A second signal, or a signal during startup, exits at once. */
function stopOnSignals(started: () => Member | undefined): void {
  let isStopping = false;
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
      const member = started();
      if (isStopping || member === undefined) process.exit(EXIT_FAILED);
      isStopping = true;
      member.stop();
    });
  }
}

main(process.argv.slice(2)).then(
  (code) => process.exit(code),
  (error: unknown) => {
    process.stderr.write(`raftexample: ${error instanceof Error ? error.stack : String(error)}\n`);
    process.exit(EXIT_FAILED);
  },
);
