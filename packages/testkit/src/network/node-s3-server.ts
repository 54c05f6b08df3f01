/** A real S3 server on loopback for tests: rclone's, which keeps each object as a file. */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { tempFolder } from "../node-temp-folder.ts";
import { findProgram, notInstalled } from "../programs/node-programs.ts";
import { spawnLogged } from "../programs/node-spawn.ts";
import { freePort } from "./node-free-port.ts";
import { waitUntil } from "./node-http-probe.ts";

export type S3Server = {
  readonly port: number;
  /** `s3://` and the name of an empty bucket. */
  readonly url: string;
  /** The bucket's objects. The server caches names, so add files only before its first request. */
  readonly dir: string;
  /** Credentials and the endpoint. With these, no profile is read and no other host is asked for credentials. */
  readonly env: Readonly<Record<string, string>>;
  stop(): Promise<void>;
};

const RCLONE = process.env["QUORATE_RCLONE"] ?? findProgram("rclone") ?? "rclone";
const BUCKET = "backups";

/** For the `skip` of a test. */
export function skipWithoutS3(): string | false {
  try {
    if (execFileSync(RCLONE, ["serve", "--help"], { encoding: "utf8", stdio: "pipe" }).includes(" s3 ")) return false;
  } catch {
    // It is not installed.
  }
  return notInstalled("rclone 1.65 or later, for its S3 server", "conda");
}

export async function startS3(): Promise<S3Server> {
  const [root, port, secret] = [tempFolder(), await freePort(), randomBytes(16).toString("hex")];
  const [data, none] = [join(root, "data"), join(root, "none")];
  mkdirSync(join(data, BUCKET), { recursive: true });
  const flags = [`--addr=127.0.0.1:${port}`, `--auth-key=test,${secret}`, `--config=${none}`];
  const server = spawnLogged([RCLONE, "serve", "s3", data, ...flags], join(root, "rclone.log"));
  await waitUntil("the S3 server listens", 60_000, () => accepts(port));
  return {
    port,
    url: `s3://${BUCKET}`,
    dir: join(data, BUCKET),
    env: {
      AWS_ACCESS_KEY_ID: "test",
      AWS_SECRET_ACCESS_KEY: secret,
      AWS_REGION: "us-east-1",
      AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${port}`,
      AWS_EC2_METADATA_DISABLED: "true",
      AWS_PROFILE: "",
      no_proxy: "127.0.0.1",
      AWS_CONFIG_FILE: none,
      AWS_SHARED_CREDENTIALS_FILE: none,
    },
    stop: async () => void (await server.stop("SIGKILL")),
  };
}

function accepts(port: number): Promise<true | undefined> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1", () => {
      socket.destroy();
      resolve(true);
    });
    socket.once("error", () => resolve(undefined));
  });
}
