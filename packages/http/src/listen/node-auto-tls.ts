/**
 * The self-signed certificate of `--auto-tls` and `--peer-auto-tls`, in the files where etcd keeps it. It is reused
 * across restarts, for clients that pin it, and regenerated if it has expired or its files are invalid.
 */
import { X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { OwnCertificate } from "@quorate/flags";
import type { StructuredLogger } from "@quorate/telemetry";
import { type KeyPair, readKeyPair, selfSignedPair } from "@quorate/tls";

const ORGANIZATION = "quorate";
const YEAR_MS = 365 * 86_400_000;
/** The latest time that X.509 can express. */
const LAST_MS = Date.UTC(9_999, 11, 31);

/**
 * Returns the stored certificate and key if they are valid, and otherwise generates and stores a new pair.
 * @throws if the files cannot be read or written.
 */
export function autoCertificate({ folder, names, validYears }: OwnCertificate, logger: StructuredLogger): KeyPair {
  const paths = { cert: resolve(folder, "cert.pem"), key: resolve(folder, "key.pem") };
  const kept = readKept(paths);
  if (kept !== undefined) return kept;
  const untilMs = Math.min(Date.now() + validYears * YEAR_MS, LAST_MS);
  logger.warn("automatically generate certificates", {
    "certificate-validity-bound-not-after": new Date(untilMs).toISOString(),
  });
  const pair = selfSignedPair(ORGANIZATION, names, untilMs);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  // The key is written first. If a crash leaves only one new file, the next start generates both again.
  for (const name of ["key", "cert"] as const) {
    const tempPath = join(folder, `${name}.tmp`);
    writeFileSync(tempPath, pair[name], { mode: name === "key" ? 0o600 : 0o644 });
    renameSync(tempPath, paths[name]);
    logger.info(`created ${name} file`, { path: paths[name] });
  }
  return pair;
}

/** Reads the certificate and key that an earlier start has stored, if they are still valid. */
function readKept(paths: Readonly<Record<keyof KeyPair, string>>): KeyPair | undefined {
  const texts = { cert: readIfThere(paths.cert), key: readIfThere(paths.key) };
  const pair = readKeyPair(texts.cert, texts.key);
  const isGood = !("fault" in pair) && Date.parse(new X509Certificate(pair.cert).validTo) > Date.now();
  return isGood ? texts : undefined;
}

function readIfThere(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "";
    throw error;
  }
}
