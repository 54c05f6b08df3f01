/** Runs one client command in this process: gives it its context, reports its failure, and cleans up. */
import type { Client } from "@quorate/client";
import { errorText, printable, redactCommandLine } from "@quorate/flags";
import type { Command, Context } from "./command.ts";
import { EXIT, Failure, failureOf, hasCode, usageError } from "./failure.ts";
import { type Globals, globalsOfEnvironment, mergeGlobals } from "./global-flags.ts";
import { connectOptionsOf, connectOrExplain, tlsOf } from "./node-connection.ts";
import { type CommandLine, failureLineOf, type Invocation, parseCommandLine } from "./node-parse.ts";
import { abortOnSignals, ask, StdioSink } from "./node-stdio.ts";
import { Output } from "./output.ts";

/** Hooks that make the client commands behave like another tool. The only dialect is etcdctl's. */
export type Dialect = {
  /** The program name that `ps` shows. */
  readonly name: string;
  /** The exit code for a command line that cannot be parsed. */
  usageCode(failure: Failure): number;
  /** Returns replacements for the command's `run` and connection flags, or undefined to run the command unchanged. */
  variantOf(
    line: Invocation,
    globals: Globals,
  ): { connection: Globals; run(context: Context): Promise<number> } | undefined;
};

/** Returns the exit code, after all output has been written. */
export async function runCommandLine(
  commands: readonly Command[],
  words: readonly string[],
  dialect?: Dialect,
): Promise<number> {
  const stop = new AbortController();
  const stdout = new StdioSink("stdout", (failure) => stop.abort(failure));
  const stderr = new StdioSink("stderr");
  let exitCode = 0;
  let line: CommandLine | undefined;
  try {
    line = parseCommandLine(commands, words);
    if (line.kind === "help") stdout.write(`${line.text}\n`);
    else exitCode = await run(line, words, { stdout, stderr, stop, dialect });
    await stdout.flush();
  } catch (error) {
    const failure = failureOf(hasCode(error, "Aborted") && stop.signal.aborted ? stop.signal.reason : error);
    const failureLine = line === undefined && !stdout.isTerminal ? failureLineOf(commands, words) : undefined;
    if (failureLine !== undefined) stdout.write(`${failureLine}\n`);
    await stdout.flush().catch(() => {});
    if (failure.message !== "") stderr.write(errorText(failure.message));
    exitCode ||= dialect !== undefined && line === undefined ? dialect.usageCode(failure) : failure.exitCode;
  }
  await stderr.flush().catch(() => {});
  return exitCode;
}

type Process = Readonly<{ stdout: StdioSink; stderr: StdioSink; stop: AbortController; dialect: Dialect | undefined }>;

async function run(line: Invocation, words: readonly string[], host: Process): Promise<number> {
  const { stdout, stderr, stop, dialect } = host;
  const { leaf, path, args, flags } = line;
  // Replace the command line that `ps` shows, because it may contain passwords.
  const name = dialect?.name ?? "quorate";
  process.title = [name, ...(leaf.hasSecretArgs === true ? [path] : redactCommandLine(words))].join(" ");
  const globals = mergeGlobals(line.globals, globalsOfEnvironment(process.env));
  const out = outputOf(globals, stdout, stderr);
  const variant = dialect?.variantOf(line, globals);
  if (variant === undefined && out.format === "fields" && path !== "help") throw usageError(`${path} has no -w fields`);
  const options = once(() => connectOptionsOf(variant?.connection ?? globals, context));
  let client: Promise<Client> | undefined;
  const context: Context = {
    out,
    connect({ follow = false } = {}) {
      client ??= options()
        .then((given) => connectOrExplain({ ...given, sync: follow ? undefined : false, signal: stop.signal }))
        .then((db) => (name === "etcdctl" ? db.countEveryLockKey() : db));
      return client;
    },
    connectOptions: options,
    readTls: () => tlsOf(globals),
    givenFlags: line.globals,
    timeoutMs: globals.commandTimeout,
    interruption: once(() => {
      abortOnSignals(stop);
      return stop.signal;
    }),
    get isInteractive() {
      return process.stdin.isTTY === true;
    },
    isNamedEtcdctl: name === "etcdctl",
    input: () => process.stdin,
    async confirm(question) {
      if (!context.isInteractive) return;
      const answer = await prompt(`${question} [y/N] `, false);
      if (/^y(es)?$/i.test(answer?.trim() ?? "")) return;
      out.note("Nothing was changed.");
      throw new Failure("", EXIT.no);
    },
    askSecret: (text) => prompt(text, true),
    argsAfterDashes: words.includes("--") ? words.length - words.indexOf("--") - 1 : 0,
  };
  const prompt = async (text: string, isSecret: boolean): Promise<string | undefined> => {
    out.endProgress();
    await Promise.all([stdout.flush(), stderr.flush()]);
    return ask(printable(text), isSecret);
  };
  try {
    return (await (variant?.run(context) ?? leaf.run(context, args, flags))) ?? 0;
  } finally {
    out.endProgress();
    // Closing the client releases its locks and sessions.
    await (await client?.catch(() => undefined))?.close();
  }
}

function outputOf({ json, writeOut, hex }: Globals, stdout: StdioSink, stderr: StdioSink): Output {
  return new Output(stdout, stderr, { format: json ? "json" : writeOut, isHex: hex, now: Date.now });
}

function once<T extends object>(make: () => T): () => T {
  let made: T | undefined;
  return () => {
    made ??= make();
    return made;
  };
}
