/** A proxy under test, in a process of its own, on a port that the system chose. */
import { existsSync, readFileSync } from "node:fs";
import { waitUntil } from "@quorate/testkit";
import { LabClient } from "./lab-client.ts";
import { type Exit, SERVER_MAIN, spawnMember } from "./node-lab-member.ts";

const WITHIN_MS = 60_000;
const STARTED = /"msg":"started gRPC proxy","address":"[^"]*:(\d+)"/;

export class LabProxy {
  readonly port: number;
  readonly #process: ReturnType<typeof spawnMember>;
  readonly #logFile: string;

  private constructor(port: number, process: ReturnType<typeof spawnMember>, logFile: string) {
    this.port = port;
    this.#process = process;
    this.#logFile = logFile;
  }

  static async start(flags: readonly string[], logFile: string): Promise<LabProxy> {
    const own = ["--listen-addr=127.0.0.1:0", ...flags];
    const spawned = spawnMember(own, logFile, [process.execPath, SERVER_MAIN, "grpc-proxy", "start"]);
    const port = await waitUntil("the proxy serves", WITHIN_MS, () => {
      const text = existsSync(logFile) ? readFileSync(logFile, "utf8") : "";
      if (spawned.child.exitCode !== null) throw new Error(text);
      return STARTED.exec(text)?.[1];
    });
    return new LabProxy(Number(port), spawned, logFile);
  }

  get log(): string {
    return readFileSync(this.#logFile, "utf8");
  }

  client(): LabClient {
    return new LabClient(this.port);
  }

  stop(): Promise<Exit> {
    this.#process.child.kill("SIGTERM");
    return this.#process.exited;
  }
}
