/** A gRPC proxy under test, in a child process, on a port that the system chooses. */
import { type Exit, type Spawned, waitUntil } from "@quorate/testkit";
import { LabClient } from "./lab-client.ts";
import { spawnMember, WITHIN_MS } from "./node-lab-member.ts";

const STARTED = /"msg":"started gRPC proxy","address":"[^"]*:(\d+)"/;

export class LabProxy {
  readonly port: number;
  readonly #process: Spawned;
  readonly #clients: LabClient[] = [];

  private constructor(port: number, process: Spawned) {
    this.port = port;
    this.#process = process;
  }

  static async start(flags: readonly string[], logFile: string, program?: readonly string[]): Promise<LabProxy> {
    const spawned = spawnMember(["grpc-proxy", "start", "--listen-addr=127.0.0.1:0", ...flags], logFile, program);
    const port = await waitUntil("the proxy serves", WITHIN_MS, () => {
      if (spawned.child.exitCode !== null) throw new Error(spawned.output());
      return STARTED.exec(spawned.output())?.[1];
    });
    return new LabProxy(Number(port), spawned);
  }

  get log(): string {
    return this.#process.output();
  }

  get pid(): number | undefined {
    return this.#process.child.pid;
  }

  /** A new client. It is closed when the proxy stops. */
  client(): LabClient {
    const client = new LabClient(this.port);
    this.#clients.push(client);
    return client;
  }

  stop(): Promise<Exit> {
    return this.#stop("SIGTERM");
  }

  /** Does not wait for open calls. */
  kill(): Promise<Exit> {
    return this.#stop("SIGKILL");
  }

  #stop(signal: NodeJS.Signals): Promise<Exit> {
    for (const client of this.#clients.splice(0)) client.close();
    return this.#process.stop(signal);
  }
}
