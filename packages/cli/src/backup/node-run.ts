/** `backup run`: connects the flags, the signals and the metrics endpoint to a running backup. */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import {
  type BackupOptions,
  formatTime,
  type RunningBackup,
  readIdentityFile,
  renderBackupMetrics,
  startBackup,
} from "@quorate/backup";
import { messageOf } from "@quorate/base";
import { type Client, createClient, type TlsOptions } from "@quorate/client";
import { HAS_DATA_PATH } from "@quorate/control";
import { quote } from "@quorate/flags";
import { tuneMemory } from "@quorate/server";
import { EXPOSITION_CONTENT_TYPE } from "@quorate/telemetry";
import { bindAddress } from "@quorate/tls";
import { type Command, command } from "../ctl/command.ts";
import { Failure, usageError } from "../ctl/failure.ts";
import { duration, list, option, text, toggle } from "../ctl/values.ts";
import { identityFileOf, READ_FLAGS, variable } from "./flags.ts";
import { testRestoreInChild } from "./node-test-restore.ts";

type Address = { readonly host: string; readonly port: number };
type Response = [status: number, body: string];

const DAY_MS = 24 * 60 * 60 * 1000;
const MAX_WRITE_INTERVAL_MS = 5 * 60 * 1000;

export const run: Command = command({
  name: "run",
  summary: "save snapshots and every change, until stopped",
  about:
    "Keeps periodic snapshots and a log of all changes in a folder, at most a second behind the cluster, or in an " +
    "S3 bucket, at most ten. It waits for a cluster that is down, and continues where an earlier run stopped. With " +
    "auth it needs the role root. A change of users or roles gets a snapshot of its own.",
  examples: [
    "quorate backup run --endpoints 10.0.0.1:2379,10.0.0.2:2379 --to /srv/backup",
    "quorate backup run --to s3://bucket/prefix --encrypt-to $(age-keygen -y key.txt)",
  ],
  flags: {
    to: option("LOCATION", "a folder, which is created, or s3://BUCKET/PREFIX; default $QUORATE_BACKUP_TO", text),
    encryptTo: option("RECIPIENTS", "age public keys; default $QUORATE_BACKUP_ENCRYPT_TO", list),
    identity: { ...READ_FLAGS.identity, about: "the age identity, to test restores; default $QUORATE_BACKUP_IDENTITY" },
    retention: option("DURATION", "how far back a restore can go; default that of the last run, or 7d", longDuration),
    snapshotInterval: option("DURATION", "time between snapshots; default 6h", longDuration),
    segmentInterval: option("DURATION", "finish a file of changes after this long; default 5m", longDuration),
    writeInterval: option(
      "DURATION",
      "write changes this often; default 200ms, encrypted 1s, to a bucket 4s",
      writeInterval,
    ),
    verifyInterval: option("DURATION", "test a restore this often; default 24h, and 0 for never", intervalOrNever),
    takeOver: option(
      "SERIES",
      "give the location to this cluster, if SERIES is its newest series; the existing series are deleted after --retention",
      text,
    ),
    waitIfRefused: toggle("wait instead of exiting if the cluster has lost its data, or is another one"),
    listenMetrics: option(
      "HOST:PORT",
      "serve /metrics and /livez there, and tell empty members whether there is data",
      address,
    ),
  },
  async run({ out, connectOptions, readTls, interruption }, _, flags) {
    const dir = flags.to ?? variable("TO");
    if (!dir) throw usageError("--to is missing: name the folder or bucket for the backup");
    const recipients = flags.encryptTo ?? list((variable("ENCRYPT_TO") ?? "").replaceAll(/\s+/g, ","));
    // An unset variable in a script can make this flag empty. Reject that instead of silently disabling encryption.
    if (flags.encryptTo?.length === 0) throw usageError("--encrypt-to is empty: give an age public key");
    const verify = await verifyOptions(dir, flags, recipients.length > 0);
    tuneMemory();
    const options = await connectOptions();
    const tls = typeof options.tls === "object" ? renewing(options.tls, readTls) : options.tls;
    const signal = interruption();
    const report = (message: string): void => out.note(`${formatTime(Date.now())} ${message}`);
    let backup: RunningBackup | undefined;
    let server: Server | undefined;
    let client: Client | undefined;
    try {
      // Examining the folder and the cluster can take longer than a liveness probe waits.
      if (flags.listenMetrics !== undefined) server = await serveMetrics(flags.listenMetrics, () => backup);
      // Like other long-running commands, the backup discovers and uses all members, not only the given endpoints.
      client = createClient({ ...options, tls, sync: undefined });
      backup = await startBackup({
        client,
        dir,
        recipients,
        verify,
        takeOver: flags.takeOver,
        waitsIfRefused: flags.waitIfRefused,
        flushIntervalMs: flags.writeInterval,
        retentionMs: flags.retention,
        snapshotIntervalMs: flags.snapshotInterval,
        segmentIntervalMs: flags.segmentInterval,
        report,
        progress: (message) => out.progress(message),
      });
      report(`Connecting to ${options.endpoints.join(", ")}`);
      if (!signal.aborted) await Promise.race([backup.done, once(signal, "abort")]);
    } finally {
      server?.close().closeAllConnections();
      // If stopping fails, `backup.done` throws that error below. Throwing it here would hide an earlier error.
      await backup?.stop().catch(() => {});
      await client?.close({ force: true });
    }
    await backup.done;
  },
});

async function verifyOptions(
  location: string,
  flags: { readonly identity: string | undefined; readonly verifyInterval: number | undefined },
  isEncrypted: boolean,
): Promise<BackupOptions["verify"]> {
  const [identityFile, intervalMs] = [identityFileOf(flags), flags.verifyInterval ?? DAY_MS];
  if (intervalMs === 0) return undefined;
  // Read the identity file now, so that a mistake is reported at startup and not at the first test restore.
  if (identityFile !== undefined) await readIdentityFile(identityFile);
  const identity = identityFile === undefined ? [] : [`--identity=${identityFile}`];
  return {
    intervalMs,
    method: isEncrypted && identityFile === undefined ? "checksums" : "restore",
    run: (history, revision, signal) =>
      testRestoreInChild(location, [`--history=${history}`, `--revision=${revision}`, ...identity], signal),
  };
}

/**
 * Returns a function that reads the TLS files again for each connection. If the files cannot be read, as in the middle
 * of a certificate renewal, it returns their previous contents.
 */
function renewing(first: TlsOptions, read: () => TlsOptions | undefined): () => TlsOptions {
  let last = first;
  return () => {
    try {
      last = { ...first, ...read() };
    } catch {
      // Keep the previous certificates. If they have expired, the connection reports the error.
    }
    return last;
  };
}

async function serveMetrics({ host, port }: Address, started: () => RunningBackup | undefined): Promise<Server> {
  const server = createServer(({ url = "" }, response) => {
    void responseTo(url.split("?")[0], started())
      .catch((error: unknown): Response => [503, `${messageOf(error)}\n`])
      .then(([status, body]) => response.writeHead(status, { "content-type": EXPOSITION_CONTENT_TYPE }).end(body));
  });
  try {
    await once(server.listen(port, await bindAddress(host)), "listening");
  } catch (error) {
    throw new Failure(`--listen-metrics: ${messageOf(error)}`);
  }
  return server;
}

async function responseTo(path: string | undefined, backup: RunningBackup | undefined): Promise<Response> {
  if (path === "/livez") return [200, "ok\n"];
  if (path !== "/metrics" && path !== HAS_DATA_PATH) return [404, "404 page not found\n"];
  if (backup === undefined) return [503, "the backup is starting\n"];
  return [200, path === HAS_DATA_PATH ? await backup.describeData() : renderBackupMetrics(backup.status())];
}

/** Parses a Go duration, or a number of days such as `7d`, which Go's syntax lacks. */
function longDuration(given: string, name: string): number {
  return /^[1-9]\d{0,4}d$/.test(given) ? Number.parseInt(given, 10) * DAY_MS : duration(given, name);
}

function intervalOrNever(given: string, name: string): number {
  return /^0[smhd]?$/.test(given) ? 0 : longDuration(given, name);
}

/** Parses --write-interval. It has a maximum because changes are buffered in memory until the next write. */
function writeInterval(given: string, name: string): number {
  const intervalMs = duration(given, name);
  if (intervalMs > MAX_WRITE_INTERVAL_MS) throw usageError(`${name} must be at most 5m, not ${quote(given)}`);
  return intervalMs;
}

function address(given: string, name: string): Address {
  const [, ipv6, host, port] = /^(?:http:\/\/)?(?:\[([^\]]+)\]|([^:/]*)):(\d{1,5})$/.exec(given) ?? [];
  if (!(Number(port) > 0 && Number(port) < 65_536))
    throw usageError(`${name} must be an address such as 127.0.0.1:2381, not ${quote(given)}`);
  return { host: ipv6 ?? host ?? "", port: Number(port) };
}
