/**
 * The certificate of a member that was given none and is to speak TLS all the same, in files where etcd has them. It is kept from start to start for
 * whoever trusts it by itself, and made anew once it has ended or its files are no good.
 */
import { X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { OwnCertificate } from "@quorate/flags";
import type { StructuredLogger } from "@quorate/telemetry";
import { type KeyPair, readKeyPair, selfSignedPair } from "@quorate/tls";

const ORGANIZATION = "quorate";
const YEAR_MS = 365 * 86_400_000;
/** X.509 has no later time. */
const LAST_MS = Date.UTC(9_999, 11, 31);

/** @throws where the files cannot be read, or written. */
export function ownCertificate({ folder, names, validYears }: OwnCertificate, logger: StructuredLogger): KeyPair {
  const paths = { cert: resolve(folder, "cert.pem"), key: resolve(folder, "key.pem") };
  const kept = readKept(paths);
  if (kept !== undefined) return kept;
  const untilMs = Math.min(Date.now() + validYears * YEAR_MS, LAST_MS);
  logger.warn("automatically generate certificates", {
    "certificate-validity-bound-not-after": new Date(untilMs).toISOString(),
  });
  const pair = selfSignedPair(ORGANIZATION, names, untilMs);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  // The key comes first: a certificate without its key would only be made anew.
  for (const name of ["key", "cert"] as const) {
    const passing = join(folder, `${name}.tmp`);
    writeFileSync(passing, pair[name], { mode: name === "key" ? 0o600 : 0o644 });
    renameSync(passing, paths[name]);
    logger.info(`created ${name} file`, { path: paths[name] });
  }
  return pair;
}

/** What an earlier start has left, where it is still of use. */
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
