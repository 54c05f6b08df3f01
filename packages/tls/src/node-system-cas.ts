/** Loads the system's trusted CAs from where Go looks for them on Linux. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { certificatesIn } from "./pem.ts";

const FILES = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/pki/tls/certs/ca-bundle.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/pki/tls/cacert.pem",
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
  "/etc/ssl/cert.pem",
];
const DIRECTORIES = ["/etc/ssl/certs", "/etc/pki/tls/certs"];

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Returns the CAs of the first bundle in `FILES` that exists, and of all files in `DIRECTORIES`. The variables
 * `SSL_CERT_FILE` and `SSL_CERT_DIR` replace those lists.
 */
export function systemCas(env: Environment = process.env): string[] {
  const { SSL_CERT_FILE: file = "", SSL_CERT_DIR: directory = "" } = env;
  const texts: string[] = [];
  for (const path of file === "" ? FILES : [file]) {
    const text = readText(path);
    if (text === undefined) continue;
    texts.push(text);
    break;
  }
  for (const path of directory === "" ? DIRECTORIES : directory.split(":")) {
    for (const name of namesIn(path)) texts.push(readText(join(path, name)) ?? "");
  }
  return certificatesIn(texts.join("\n"));
}

function readText(path: string): string | undefined {
  try {
    return readFileSync(path, "latin1");
  } catch {
    return undefined;
  }
}

/** Lists a CA directory. It skips the links that are named by a hash, because they duplicate the other files. */
function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory).filter((name) => !/^[0-9a-f]{8}\.\d+$/.test(name));
  } catch {
    return [];
  }
}
