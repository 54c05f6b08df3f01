/**
 * Manages the CA, the keys and the certificates in a cluster's folder. Revoking a certificate requires its serial
 * number, even after a renewal has replaced the file. So every certificate is archived in `issued/NAME` before it is
 * used. Replaced keys are archived there too.
 */
import { createHash, createPrivateKey, X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import {
  Ca,
  isNamed,
  newCaCertificate,
  newEcPair,
  parseCertificates,
  parseSubjectAltName,
  privateKeyPem,
  serialOf,
} from "@quorate/tls";
import { Failure } from "../ctl/failure.ts";
import { namesIn, PRIVATE, PUBLIC, readRevoked, readText, requirePair, requireText, write } from "./node-files.ts";

/** The owner of a certificate: a member, an application, the root user or the backup service. */
export type Identity = {
  readonly name: string;
  readonly commonName: string;
  /** The addresses of a member. A client has none. */
  readonly addresses: readonly string[];
  /** The folder that has `NAME.crt` and `NAME.key`, relative to the cluster's folder. */
  readonly folder: string;
  /**
   * A higher rank gives the certificate a longer lifetime. If the operator forgets to renew, the certificates then
   * expire one after another and not all at once.
   */
  readonly rank: number;
};

export type IssueOptions = { readonly days?: number | undefined; readonly newKey?: boolean };

export const CRL = "revoked.crl";
const DAY_MS = 86_400_000;
const CA_DAYS = 3_650;
const DEFAULT_DAYS = 365;
/** Each rank lengthens a certificate's lifetime by this fraction, which is a week for a one-year certificate. */
const LIFETIME_PER_RANK = 7 / 365;

export class Certificates {
  readonly #dir: string;

  constructor(dir: string) {
    this.#dir = dir;
  }

  /** Creates the CA and an empty revocation list. Existing files, from the operator or an earlier run, are kept. */
  async createCa(): Promise<void> {
    const [cert, key] = [join(this.#dir, "ca.crt"), join(this.#dir, "ca.key")];
    if (!existsSync(cert)) {
      if (!existsSync(key)) await write(key, generateKey(), PRIVATE);
      const pem = requireText(key);
      // A client may trust the CAs of several clusters, so their names must differ.
      await write(cert, newCaCertificate(`Quorate CA ${digestOf(pem)}`, pem, Date.now() + CA_DAYS * DAY_MS), PUBLIC);
    }
    const list = this.ca().revoke([]);
    if (!existsSync(join(this.#dir, CRL))) await write(join(this.#dir, CRL), list, PUBLIC);
  }

  /**
   * Loads the CA and its key. Call this only to sign something: commands that sign nothing must work even if the
   * operator keeps the key offline.
   */
  ca(): Ca {
    return new Ca(requirePair(join(this.#dir, "ca")));
  }

  /** Issues a certificate, unless the identity already has one for its key and all of its addresses. */
  async ensure(identity: Identity, options: IssueOptions): Promise<void> {
    const certificate = this.#current(identity);
    // Keep a certificate whose key file is missing, as the operator may have moved the key to the machine that uses it.
    const fitsKey = (one: X509Certificate): boolean =>
      !existsSync(this.#path(identity, "key")) || this.#hasCurrentKey(identity, one);
    if (certificate && fitsKey(certificate) && coversAddresses(certificate, identity)) return;
    await this.issue(identity, options);
  }

  /** Signs a new certificate, and returns the time at which it expires. */
  async issue(identity: Identity, { days = DEFAULT_DAYS, newKey = false }: IssueOptions): Promise<number> {
    const { name, commonName, addresses, rank } = identity;
    const [keyPath, certPath] = [this.#path(identity, "key"), this.#path(identity, "crt")];
    if (!newKey && this.isRevoked(identity))
      throw new Failure(`the key of ${name} is revoked: run \`quorate deploy renew ${name} --new-key\``);
    const [oldKey, oldCertificate] = [readText(keyPath), this.#current(identity)];
    // If the key file is missing, use the old certificate instead. It has the public key, which is all the CA needs.
    const kept = newKey ? undefined : (oldKey ?? oldCertificate?.toString());
    const key = kept ?? generateKey();
    const untilMs = Date.now() + days * DAY_MS * (1 + rank * LIFETIME_PER_RANK);
    const certificate = new X509Certificate(this.ca().issue(commonName, addresses, key, untilMs));
    const archive = join(this.#dir, "issued", name);
    for (const one of oldCertificate ? [oldCertificate, certificate] : [certificate])
      await write(join(archive, `${one.serialNumber}.crt`), one.toString(), PUBLIC);
    if (kept === undefined) {
      if (oldKey !== undefined) await write(join(archive, `${digestOf(oldKey)}.key`), oldKey, PRIVATE);
      await write(keyPath, key, PRIVATE);
    }
    await write(certPath, certificate.toString(), PUBLIC);
    return Date.parse(certificate.validTo);
  }

  /** Returns true if the operator has supplied the current certificate, and it lists all required addresses. */
  isSupplied(identity: Identity): boolean {
    const certificate = this.#current(identity);
    if (certificate === undefined || !coversAddresses(certificate, identity)) return false;
    return !this.issuedTo(identity.name).some(({ raw }) => raw.equals(certificate.raw));
  }

  isRevoked(identity: Identity): boolean {
    const certificate = this.#current(identity);
    return certificate !== undefined && readRevoked(join(this.#dir, CRL)).has(serialOf(certificate.serialNumber));
  }

  /** Returns every certificate that was issued under a name, even if its owner has since been removed. */
  issuedTo(name: string): X509Certificate[] {
    const archive = join(this.#dir, "issued", name);
    const files = namesIn(archive).filter((file) => file.endsWith(".crt"));
    return files.flatMap((file) => parseCertificates(requireText(join(archive, file))));
  }

  /** Returns the certificates whose key is not the key of the identity's current certificate. */
  issuedForOldKeys(identity: Identity): X509Certificate[] {
    const { publicKey } = new X509Certificate(requireText(this.#path(identity, "crt")));
    return this.issuedTo(identity.name).filter((one) => !one.publicKey.equals(publicKey));
  }

  async revoke(certificates: readonly X509Certificate[]): Promise<void> {
    const path = join(this.#dir, CRL);
    // Never recreate a missing revocation list, because all revoked certificates would become valid again.
    if (!existsSync(path)) throw new Failure(`${path} is missing: copy it back from a member's folder`);
    const serials = new Set([...readRevoked(path), ...certificates.map((one) => serialOf(one.serialNumber))]);
    await write(path, this.ca().revoke([...serials]), PUBLIC);
  }

  #current(identity: Identity): X509Certificate | undefined {
    return parseCertificates(readText(this.#path(identity, "crt")) ?? "")[0];
  }

  #hasCurrentKey(identity: Identity, certificate: X509Certificate): boolean {
    const path = this.#path(identity, "key");
    const key = requireText(path);
    try {
      return certificate.checkPrivateKey(createPrivateKey(key));
    } catch {
      throw new Failure(`${path} is damaged: restore it, or run \`quorate deploy renew ${identity.name} --new-key\``);
    }
  }

  #path({ folder, name }: Identity, extension: "crt" | "key"): string {
    return join(this.#dir, folder, `${name}.${extension}`);
  }
}

function coversAddresses({ subjectAltName }: X509Certificate, { addresses }: Identity): boolean {
  const names = parseSubjectAltName(subjectAltName);
  return addresses.every((address) => isNamed(names, address));
}

function generateKey(): string {
  return privateKeyPem(newEcPair().privateKey);
}

function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 12);
}
