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
  /** Reads the files of the TLS flags again, for a command that outlives its certificates. */
  readTls(): TlsOptions | undefined;
  /** The connection and output flags of the command line, without those from variables. */
  readonly givenFlags: Partial<Globals>;
  /** `--command-timeout`, if it was given. Clients apply it already; long calls use it to replace their own limit. */
  readonly timeoutMs: number | undefined;
  /**
   * From this call on, Ctrl-C, SIGTERM, SIGHUP and a closed output fire the signal instead of killing the process, so
   * that the command can clean up. Its `reason` is an `Interruption`. A second Ctrl-C kills the process.
   */
  interruption(): AbortSignal;
  /** Whether standard input is a terminal. */
  readonly isInteractive: boolean;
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
  /** Lower case, without a period. For a top-level command at most 25 characters, to fit `quorate help`. */
  readonly summary: string;
  /** The description in the command's own help, in full sentences. */
  readonly about?: string;
  readonly examples?: readonly string[];
};

type Runnable<F extends Flags> = Named & {
  /** In commander's syntax: `<key> [end]`, `[command...]`. */
  readonly args?: string;
  readonly flags?: F;
  /** True if an argument may be a password. All arguments are then hidden from `ps`. */
  readonly hasSecretArgs?: boolean;
  /** True if the command always uses etcdctl's output, exit codes and timeouts. */
  readonly isEtcdctl?: boolean;
  /** Resolves to the exit code, or to nothing for 0. Required arguments are present. */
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
