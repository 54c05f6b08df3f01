/** The process's standard streams, its terminal and its signals, as a client command uses them. */
import { messageOf } from "@quorate/base";
import { SIGNAL_NUMBERS, type Signal } from "../launch/node-termination.ts";
import { Failure } from "./failure.ts";
import type { Sink } from "./output.ts";

/** A signal has ended the command. As in a shell, the exit code is 128 plus the signal's number. */
export class Interruption extends Failure {
  readonly signal: Signal;

  constructor(signal: Signal) {
    super("", 128 + SIGNAL_NUMBERS[signal]);
    this.signal = signal;
  }
}

/** Aborts `controller` on SIGHUP, SIGINT or SIGTERM. If the same signal arrives a second time, it kills the process. */
export function abortOnSignals(controller: AbortController): void {
  for (const signal of Object.keys(SIGNAL_NUMBERS) as Signal[])
    process.once(signal, () => controller.abort(new Interruption(signal)));
}

/** Combines consecutive writes into one. The stream is opened on first use, because opening it takes milliseconds. */
export class StdioSink implements Sink {
  readonly #name: "stdout" | "stderr";
  readonly #onFailure: (failure: Failure) => void;
  #stream: NodeJS.WriteStream | undefined;
  #pending: Uint8Array[] = [];
  #written: Promise<void> = Promise.resolve();
  #failure: Failure | undefined;

  constructor(name: "stdout" | "stderr", onFailure: (failure: Failure) => void = () => {}) {
    this.#name = name;
    this.#onFailure = onFailure;
  }

  get isTerminal(): boolean {
    return this.#open().isTTY === true;
  }

  get columns(): number {
    return this.#open().columns || 80;
  }

  get rows(): number | undefined {
    return this.#open().rows;
  }

  write(data: string | Uint8Array): void {
    if (this.#pending.length === 0) queueMicrotask(() => this.send());
    this.#pending.push(typeof data === "string" ? Buffer.from(data) : data);
  }

  /** Starts writing the buffered output to the stream. */
  send(): void {
    const parts = this.#pending.splice(0);
    if (parts.length === 0 || this.#failure !== undefined) return;
    this.#written = new Promise((resolve) => {
      this.#open().write(Buffer.concat(parts), (error) => {
        if (error) this.#fail(error);
        resolve();
      });
    });
  }

  async flush(): Promise<void> {
    this.send();
    await this.#written;
    if (this.#failure !== undefined) throw this.#failure;
  }

  #open(): NodeJS.WriteStream {
    this.#stream ??= process[this.#name].on("error", (error) => this.#fail(error));
    return this.#stream;
  }

  #fail(error: NodeJS.ErrnoException): void {
    // EPIPE means that the program reading our output, such as `head`, has exited. That is not a failure.
    const isClosed = error.code === "EPIPE";
    this.#failure ??= isClosed ? new Failure("", 0) : new Failure(`cannot write the output: ${messageOf(error)}`);
    this.#onFailure(this.#failure);
  }
}

/** Reads a line from the terminal, even if standard input is a pipe. Undefined if there is no terminal. */
export async function ask(prompt: string, isSecret: boolean): Promise<string | undefined> {
  const terminal = openTerminal();
  if (terminal === undefined) return undefined;
  const { input, output, close } = terminal;
  // Without an output, readline edits the line but does not show it.
  const options = { input, terminal: true, historySize: 0, ...(isSecret ? {} : { output }) };
  const reader = process.getBuiltinModule("node:readline").createInterface(options);
  let isLineOpen = true;
  try {
    return await new Promise<string>((resolve, reject) => {
      reader.on("SIGINT", () => reject(new Interruption("SIGINT"))).on("close", () => resolve(""));
      if (isSecret) output.write(prompt);
      reader.question(prompt, (answer) => {
        isLineOpen = isSecret;
        resolve(answer);
      });
    });
  } finally {
    reader.close();
    if (isLineOpen) output.write("\n");
    close();
  }
}

type Terminal = { readonly input: NodeJS.ReadStream; readonly output: NodeJS.WriteStream; readonly close: () => void };

function openTerminal(): Terminal | undefined {
  const { stdin, stderr } = process;
  if (stdin.isTTY && stderr.isTTY) return { input: stdin, output: stderr, close: () => {} };
  const { openSync } = process.getBuiltinModule("node:fs");
  const { ReadStream, WriteStream } = process.getBuiltinModule("node:tty");
  try {
    const [input, output] = [new ReadStream(openSync("/dev/tty", "r")), new WriteStream(openSync("/dev/tty", "w"))];
    return { input, output, close: () => void input.destroy() };
  } catch {
    // The process has no controlling terminal.
    return undefined;
  }
}
