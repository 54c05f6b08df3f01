/** A key-value state machine whose working copy is a file of commands. Only `suspend` and `resume` sync anything. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";

export type Pair = [key: string, value: string];

export class FileMachine {
  readonly version = 1;
  readonly #folder: string;
  readonly #path: string;

  constructor(folder: string) {
    this.#folder = folder;
    this.#path = join(folder, "current");
    mkdirSync(folder, { recursive: true });
    writeFileSync(this.#path, "");
  }

  get(key: string): string | undefined {
    const lines = readFileSync(this.#path, "utf8").split("\n").slice(0, -1);
    return new Map(lines.map((line) => JSON.parse(line) as Pair)).get(key);
  }

  apply(pair: Pair): void {
    appendFileSync(this.#path, `${JSON.stringify(pair)}\n`);
  }

  snapshot(): Uint8Array {
    return readFileSync(this.#path);
  }

  restore(bytes: Uint8Array): void {
    writeFileSync(this.#path, bytes);
  }

  digest(): Uint8Array {
    return this.snapshot();
  }

  async suspend(token: string): Promise<void> {
    await sync(this.#path);
    renameSync(this.#path, join(this.#folder, token));
  }

  async resume(token: string): Promise<boolean> {
    if (!existsSync(join(this.#folder, token))) return false;
    renameSync(join(this.#folder, token), this.#path);
    await sync(this.#folder);
    return true;
  }
}

async function sync(path: string): Promise<void> {
  const file = await open(path);
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}
