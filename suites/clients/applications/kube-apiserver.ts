/** A kube-apiserver on loopback that stores its state in the cluster under test, and the requests sent to it. */
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { findProgram, freePort, type Spawned, spawnLogged, waitUntil } from "@quorate/testkit";

/** A folder for its files, and the members of its store. */
type Store = { readonly root: string; readonly members: readonly { readonly clientUrl: string }[] };

const HOST = "127.0.0.1";
const READY_WITHIN_MS = 300_000;

/**
 * QUORATE_KUBE_APISERVER overrides the installed binary.
 * @throws if the variable names a file that does not exist.
 */
export function findKubeApiserver(): string | undefined {
  const named = process.env["QUORATE_KUBE_APISERVER"];
  if (named !== undefined && !existsSync(named)) throw new Error(`QUORATE_KUBE_APISERVER: there is no ${named}`);
  return named ?? findProgram("kube-apiserver");
}

export class KubeApiserver {
  readonly #process: Spawned;
  readonly #port: number;
  readonly #token = randomUUID();
  readonly #agent = new Agent({ keepAlive: true, timeout: 30_000 });
  /** It makes this certificate when it starts. */
  readonly #certificateFile: string;

  private constructor(binary: string, { root, members }: Store, port: number, flags: readonly string[]) {
    const [keyFile, tokenFile] = [join(root, "service-accounts.key"), join(root, "tokens.csv")];
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    writeFileSync(keyFile, privateKey.export({ type: "sec1", format: "pem" }));
    writeFileSync(tokenFile, `${this.#token},admin,admin,system:masters\n`);
    const args = [
      `--etcd-servers=${members.map(({ clientUrl }) => clientUrl).join(",")}`,
      `--bind-address=${HOST}`,
      `--advertise-address=${HOST}`,
      // The reconcilers refuse a loopback address.
      "--endpoint-reconciler-type=none",
      `--secure-port=${port}`,
      `--cert-dir=${root}`,
      `--token-auth-file=${tokenFile}`,
      `--service-account-key-file=${keyFile}`,
      `--service-account-signing-key-file=${keyFile}`,
      `--service-account-issuer=https://${HOST}:${port}`,
      "--service-cluster-ip-range=10.0.0.0/24",
      ...flags,
    ];
    this.#port = port;
    this.#certificateFile = join(root, "apiserver.crt");
    this.#process = spawnLogged([binary, ...args], join(root, "kube-apiserver.log"), { cwd: root });
  }

  /** Resolves when it is ready. */
  static async start(binary: string, store: Store, flags: readonly string[] = []): Promise<KubeApiserver> {
    const server = new KubeApiserver(binary, store, await freePort(), flags);
    try {
      await waitUntil("kube-apiserver is ready", READY_WITHIN_MS, async () => {
        if (server.#process.child.exitCode !== null) throw new Error(`kube-apiserver has exited:\n${server.log}`);
        return (await server.statusOf("GET", "/readyz")) === 200 || undefined;
      });
    } catch (error) {
      await server.kill();
      throw error;
    }
    return server;
  }

  get log(): string {
    return this.#process.output();
  }

  /** Writes the file with which Helm and the controllers reach this server. */
  writeKubeconfig(path: string, namespace: string): void {
    const cluster = { server: `https://${HOST}:${this.#port}`, "certificate-authority": this.#certificateFile };
    const config = {
      clusters: [{ name: "test", cluster }],
      users: [{ name: "test", user: { token: this.#token } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "test", namespace } }],
      "current-context": "test",
    };
    writeFileSync(path, JSON.stringify(config), { mode: 0o600 });
  }

  /** Resolves with the head of the response. */
  open(method: string, path: string, body?: unknown, type = "application/json"): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const text = JSON.stringify(body) ?? "";
      const headers = {
        authorization: `Bearer ${this.#token}`,
        "content-type": type,
        "content-length": Buffer.byteLength(text),
      };
      const ca = readFileSync(this.#certificateFile);
      request({ host: HOST, port: this.#port, method, path, headers, ca, agent: this.#agent }, resolve)
        .on("error", reject)
        .end(text);
    });
  }

  /** The HTTP status, or undefined if there is no response. */
  statusOf(method: string, path: string, body?: unknown): Promise<number | undefined> {
    return this.open(method, path, body).then(
      (response) => response.resume().statusCode,
      () => undefined,
    );
  }

  async kill(): Promise<void> {
    await this.#process.stop("SIGKILL");
  }
}
