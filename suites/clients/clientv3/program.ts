/** Runs the Go program on one server: reads its reports line by line, and performs its requests. */
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { messageOf } from "@quorate/base";
import { endWithTest } from "@quorate/testkit";

/** The program's report on one scenario. */
export type Report = {
  readonly name: string;
  readonly saw?: unknown;
  readonly failed?: string;
  readonly seconds: string;
  /** The slowest small put during the scenario's load. */
  readonly slowestMs?: number;
};

/** An action that the program requests and waits for, such as "restart m1". */
export type Asked = { readonly what: string; readonly child: ChildProcess };

export type RunProgram = {
  readonly program: string;
  readonly endpoints: string;
  readonly group: string;
  /** When it fails, so does the scenario. */
  readonly onAsk: (asked: Asked) => Promise<void>;
};

/**
 * @returns the reports in order.
 * @throws if the program fails.
 */
export async function runProgram({ program, endpoints, group, onAsk }: RunProgram): Promise<Report[]> {
  const child = spawn(program, [endpoints, group], { stdio: ["pipe", "pipe", "inherit"] });
  endWithTest(child);
  const ended = new Promise<number | string | null>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code, signal) => resolve(code ?? signal));
  });
  const reports: Report[] = [];
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      const said = JSON.parse(line) as Report | { readonly ask: string };
      if (!("ask" in said)) {
        reports.push(said);
        continue;
      }
      const fault = await onAsk({ what: said.ask, child }).then(() => "", messageOf);
      child.stdin.write(`${fault.replaceAll("\n", " ")}\n`);
    }
  } finally {
    child.kill("SIGKILL");
  }
  const code = await ended;
  if (code !== 0) throw new Error(`clientv3 ${group} ended with ${code}`);
  return reports;
}
