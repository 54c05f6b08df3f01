/** Starts `quorate ui`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { endWithTest } from "@quorate/testkit";
import { SERVER_MAIN } from "./node-lab-member.ts";

export type LabUi = {
  readonly url: string;
  readonly code: string;
  /** Resolves to the exit code. */
  readonly stop: () => Promise<number | null>;
};

/**
 * Resolves when it listens.
 * @throws with its message if it exits instead.
 */
export async function startUi(flags: readonly string[]): Promise<LabUi> {
  const child = spawn(process.execPath, [SERVER_MAIN, "ui", "--json", ...flags], { env: {} });
  endWithTest(child);
  const [errors, closed] = [text(child.stderr), once(child, "close")];
  const stop = async (): Promise<number | null> => {
    child.kill("SIGTERM");
    return (await closed)[0];
  };
  for await (const line of createInterface({ input: child.stdout })) {
    child.stdout.resume();
    return { ...JSON.parse(line), stop };
  }
  throw new Error(`quorate ui has exited with ${(await closed)[0]}: ${await errors}`);
}
