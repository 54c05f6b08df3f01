/** Defines commands and the context in which they run. Parsing, help and completion are generated from commands. */
import type { Client, ConnectOptions, TlsOptions } from "@quorate/client";
import type { Globals } from "./global-flags.ts";
import type { Output } from "./output.ts";
import type { Flag, Flags, ValuesOf } from "./values.ts";

export type Context = {
  readonly out: Output;
  /** Connects and logs in, once. With `follow`, the client also uses the other members of the cluster. */
  connect(options?: { readonly follow?: boolean }): Promise<Client>;
  /** Returns the options from the connection flags, for a command that creates its own clients. */
  connectOptions(): Promise<ConnectOptions & { readonly endpoints: readonly string[] }>;
  /** Reads the TLS files again, so that a long-running command can use renewed certificates. */
  readTls(): TlsOptions | undefined;
  /** The connection and output flags that were given on the command line. Environment variables are not included. */
  readonly givenFlags: Partial<Globals>;
  /**
   * The value of --command-timeout, if given. The client from `connect` applies it automatically. A command that has
   * its own default timeout for a slow call should prefer this value.
   */
  readonly timeoutMs: number | undefined;
  /**
   * Returns an AbortSignal that lets the command clean up before it exits. After this call, Ctrl-C, SIGTERM, SIGHUP and
   * a closed output no longer kill the process. They fire the AbortSignal instead. If the cause was an OS signal, the
   * abort reason is an `Interruption`. A second Ctrl-C still kills the process.
   */
  interruption(): AbortSignal;
  /** Whether standard input is a terminal. */
  readonly isInteractive: boolean;
  /** True under the name `etcdctl`, where scripts rely on etcd's behaviour, whatever the format of the output. */
  readonly isNamedEtcdctl: boolean;
  input(): AsyncIterable<Uint8Array>;
  /** Asks a yes-or-no question if `isInteractive`, and ends the command unless the answer is yes. */
  confirm(question: string): Promise<void>;
  /** Reads a line from the terminal without showing it. Undefined if there is no terminal. */
  askSecret(prompt: string): Promise<string | undefined>;
  /** How many of the arguments came after `--`. */
  readonly argsAfterDashes: number;
};

type Named = {
  readonly name: string;
  readonly aliases?: readonly string[];
  /**
   * A short description in lower case, without a period. A top-level command may use at most 25 characters, so that its
   * summary fits in `quorate help`.
   */
  readonly summary: string;
  /** The description in the command's own help, in full sentences. */
  readonly about?: string;
  readonly examples?: readonly string[];
};

type Runnable<F extends Flags> = Named & {
  /** The positional arguments in commander's syntax, such as `<key> [end]` or `[command...]`. */
  readonly args?: string;
  readonly flags?: F;
  /** True if an argument may be a password. All arguments are then hidden from `ps`. */
  readonly hasSecretArgs?: boolean;
  /** True if the command always uses etcdctl's output, exit codes and timeouts. */
  readonly isEtcdctl?: boolean;
  /** Printed if the command line is invalid, so that the next program in a pipe fails too. */
  readonly failureLine?: string;
  /** Runs the command once its required arguments have been checked. Resolves to the exit code; undefined means 0. */
  run(context: Context, args: readonly string[], flags: ValuesOf<F>): Promise<number | undefined> | Promise<void>;
};

export type Group = Named & { readonly commands: readonly Command[] };
export type Leaf = Runnable<Flags>;
export type Command = Leaf | Group;

/** Infers the types of the flags' values for `run`. */
export function command<F extends Flags = Record<never, Flag>>(row: Runnable<F>): Command {
  return row as Leaf;
}

export function findCommand(commands: readonly Command[], word: string | undefined): Command | undefined {
  return commands.find(({ name, aliases = [] }) => [name, ...aliases].includes(word ?? ""));
}
