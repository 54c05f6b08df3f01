/** The suite's side of trap.c. It owns the file that the processes of one round map, and knows its layout. */
import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from "node:fs";

const TEXT_BYTES = 1_024;
const Offset = { StopAt: 0, Calls: 4, Prefix: 8, StoppedBefore: 8 + TEXT_BYTES, End: 8 + 2 * TEXT_BYTES } as const;
const NEVER = 0xffff_ffff;

export class Trap {
  /** The words that go before a command, to preload the library. */
  readonly wrapper: readonly string[];
  readonly #file: string;

  constructor(library: string, file: string) {
    this.#file = file;
    writeFileSync(file, new Uint8Array(Offset.End));
    // With io_uring, Node would bypass the C library.
    this.wrapper = ["env", `LD_PRELOAD=${library}`, `POWER_TRAP=${file}`, "UV_USE_IO_URING=0"];
  }

  /** Begins to count the calls on paths with this prefix. Without `stopAt` it stops no process. */
  arm(prefix: string, stopAt: number = NEVER): void {
    this.#write(Offset.Prefix, Buffer.from(prefix));
    this.#write(Offset.StopAt, Uint32Array.of(stopAt));
  }

  disarm(): void {
    this.#write(Offset.StopAt, Uint32Array.of(0));
  }

  get calls(): number {
    return readFileSync(this.#file).readUInt32LE(Offset.Calls);
  }

  /** The call and its path, once a process has stopped. */
  get stoppedBefore(): string | undefined {
    return readFileSync(this.#file).toString("utf8", Offset.StoppedBefore).split("\0")[0] || undefined;
  }

  #write(offset: number, data: Uint8Array | Uint32Array): void {
    const fd = openSync(this.#file, "r+");
    writeSync(fd, data, 0, data.byteLength, offset);
    closeSync(fd);
  }
}
