/** Starts a program with `probe-main.ts` in it, and asks that probe for its readings. */
import { connect, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { SERVER_MAIN } from "@quorate/harness";
import type { ProbeCommand, Reading } from "./probe-main.ts";

/** QUORATE_MAIN can name the `dist/quorate.js` of another build, such as a release. */
export const MAIN: string = process.env["QUORATE_MAIN"] || SERVER_MAIN;
export const MIB: number = 2 ** 20;

export type MemoryLimits = { readonly processMiB: number; readonly heapMiB: number };

export class Probe {
  readonly name: string;
  readonly limits: MemoryLimits;
  readonly #path: string;
  readonly #waiting: PromiseWithResolvers<Reading>[] = [];
  #socket: Socket | undefined;

  /** @param path where the probe will create its socket. */
  constructor(name: string, limits: MemoryLimits, path: string) {
    this.name = name;
    this.limits = limits;
    this.#path = path;
  }

  /** The command that runs the program with this probe. The young generation is small, to suit small limits. */
  get program(): string[] {
    const url = new URL("./probe-main.ts", import.meta.url);
    url.searchParams.set("socket", this.#path);
    const heap = [`--max-old-space-size=${this.limits.heapMiB}`, "--max-semi-space-size=4"];
    return [process.execPath, ...heap, "--expose-gc", `--import=${url.href}`, MAIN];
  }

  /** Rejects if the process has exited. */
  ask(command: ProbeCommand): Promise<Reading> {
    if (this.#socket?.destroyed !== false) this.#socket = this.#connect();
    const reading = Promise.withResolvers<Reading>();
    this.#waiting.push(reading);
    this.#socket.write(`${command}\n`);
    return reading.promise;
  }

  #connect(): Socket {
    const socket = connect(this.#path);
    createInterface(socket)
      .on("line", (line) => this.#waiting.shift()?.resolve(JSON.parse(line) as Reading))
      .on("error", () => {});
    return socket.on("close", () => {
      for (const { reject } of this.#waiting.splice(0)) reject(new Error(`the ${this.name} has exited`));
    });
  }
}
