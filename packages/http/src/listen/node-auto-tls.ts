/**
 * Manages the self-signed certificate of `--auto-tls` and `--peer-auto-tls`, and stores it in the same files as etcd.
 * The certificate is reused across restarts, because clients may pin it. A new certificate is generated if the old one
 * has expired or its files are invalid.
 */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { replaceFile } from "@quorate/files";
import type { OwnCertificate } from "@quorate/flags";
import type { StructuredLogger } from "@quorate/telemetry";
import { type KeyPair, readKeyPair, selfSignedPair } from "@quorate/tls";

const ORGANIZATION = "quorate";
const YEAR_MS = 365 * 86_400_000;
/** The latest time that X.509 can express. */
const LAST_MS = Date.UTC(9_999, 11, 31);

/**
 * Generates the self-signed certificate, unless auto TLS is off or a valid certificate is stored. Call it after locking
 * the data directory and before listening, so that clients never see a certificate that is not yet on disk.
 * @throws if the files cannot be read or written.
 */
export async function ensureAutoCertificate(own: OwnCertificate | undefined, logger: StructuredLogger): Promise<void> {
  if (own === undefined || isValid(readAutoCertificate(own))) return;
  const untilMs = Math.min(Date.now() + own.validYears * YEAR_MS, LAST_MS);
  logger.warn("automatically generate certificates", {
    "certificate-validity-bound-not-after": new Date(untilMs).toISOString(),
  });
  const pair = selfSignedPair(ORGANIZATION, own.names, untilMs);
  // The key is written first. If a crash leaves only one new file, the next start generates both again.
  for (const name of ["key", "cert"] as const) {
    const path = pathOf(own, name);
    await replaceFile(path, pair[name], name === "key" ? 0o600 : 0o644);
    logger.info(`created ${name} file`, { path });
  }
}

/** Reads the stored self-signed certificate and its key. A missing file yields an empty string. */
export function readAutoCertificate(own: OwnCertificate): KeyPair {
  return { cert: readIfThere(pathOf(own, "cert")), key: readIfThere(pathOf(own, "key")) };
}

function isValid({ cert, key }: KeyPair): boolean {
  const pair = readKeyPair(cert, key);
  return !("fault" in pair) && Date.parse(new X509Certificate(pair.cert).validTo) > Date.now();
}

function pathOf({ folder }: OwnCertificate, name: keyof KeyPair): string {
  return resolve(folder, `${name}.pem`);
}

function readIfThere(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "";
    throw error;
  }
}
