/**
 * Manages the CA, the keys and the certificates in a cluster's folder. Revoking a certificate requires its serial
 * number, even after a renewal has replaced the file. So every certificate is archived in `issued/NAME` before it is
 * used. Replaced keys are archived there too, and the file `days` has the lifetime that was last asked for. A renewal
 * normally keeps the key, so a revocation covers every certificate of a key.
 */

import { createHash, createPrivateKey, X509Certificate } from "node:crypto";
import { join } from "node:path";
import { pathExists } from "@quorate/files";
import {
  Ca,
  isNamed,
  isRevoked,
  type KeyPair,
  newCaCertificate,
  newEcPair,
  parseCertificates,
  parseSubjectAltName,
  privateKeyPem,
  type RevokedSerials,
  renewCaCertificate,
  serialOf,
} from "@quorate/tls";
import { Failure } from "../ctl/failure.ts";
import { chainProblem, hasExpired, isIssuedBy, RENEW_CA } from "./node-chain.ts";
import { namesIn, PRIVATE, PUBLIC, readRevoked, readText, requirePair, requireText, write } from "./node-files.ts";

/** The owner of a certificate: a member, an application, the root user or the backup service. */
export type Identity = {
  readonly name: string;
  /** The user's name. An application that logs in with a password has none. */
  readonly commonName: string | undefined;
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

type Owner = Pick<Identity, "name" | "folder">;

export type IssueOptions = { readonly days?: number | undefined; readonly newKey?: boolean };

export const CRL = "revoked.crl";
const DAY_MS = 86_400_000;
const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;
/** The subject that `createCa` gives a CA. */
const CREATED_CA = /^CN=Quorate CA [\da-f]{12}$/;
const CA_DAYS = 3_650;
const DEFAULT_DAYS = 365;
/** Each rank lengthens a certificate's lifetime by this fraction, which is a week for a one-year certificate. */
const LIFETIME_PER_RANK = 7 / 365;

export class Certificates {
  readonly #dir: string;

  constructor(dir: string) {
    this.#dir = dir;
  }

  /**
   * Creates the CA and an empty revocation list. Existing files, from the operator or an earlier run, are kept. Members
   * get the empty list, so that the first revocation needs no restart.
   */
  async createCa(): Promise<void> {
    const [cert, key] = [join(this.#dir, "ca.crt"), join(this.#dir, "ca.key")];
    if (!pathExists(cert)) {
      if (!pathExists(key)) await write(key, generateKey(), PRIVATE);
      const pem = requireText(key);
      // A client may trust the CAs of several clusters, so their names must differ.
      await write(cert, newCaCertificate(`Quorate CA ${digestOf(pem)}`, pem, Date.now() + CA_DAYS * DAY_MS), PUBLIC);
    }
    const list = this.ca().revoke([]);
    if (!pathExists(join(this.#dir, CRL))) await write(join(this.#dir, CRL), list, PUBLIC);
  }

  /**
   * Loads the CA and its key. Call this only to sign something: commands that sign nothing must work even if the
   * operator keeps the key offline.
   */
  ca(): Ca {
    const pair = requirePair(join(this.#dir, "ca"));
    if (hasExpired(new X509Certificate(pair.cert))) throw new Failure(`the CA has expired: ${RENEW_CA}`);
    return new Ca(pair);
  }

  /** Extends the CA that belongs to ca.key, and nothing else in ca.crt. Returns true if its serial number is new. */
  async renewCa(owners: readonly Owner[]): Promise<boolean> {
    const path = join(this.#dir, "ca.crt");
    const pair = requirePair(join(this.#dir, "ca"));
    const { raw, serialNumber } = new X509Certificate(pair.cert);
    const renewed = renewedCa(
      pair,
      owners.flatMap((owner) => this.knownOf(owner)),
    ).trim();
    const text = requireText(path).replace(PEM_CERTIFICATE, (pem) =>
      parseCertificates(pem)[0]?.raw.equals(raw) ? renewed : pem,
    );
    await write(path, text, text.includes("PRIVATE KEY") ? PRIVATE : PUBLIC);
    return new X509Certificate(renewed).serialNumber !== serialNumber;
  }

  /** Returns why members would refuse an identity's certificate. A revoked certificate is meant to be refused. */
  problemOf(identity: Identity): string | undefined {
    if (this.isRevoked(identity)) return undefined;
    const [cert, ca] = [requireText(this.#path(identity, "crt")), requireText(join(this.#dir, "ca.crt"))];
    return chainProblem(`${identity.name}.crt`, cert, ca);
  }

  lacksCommonName(owner: Owner): boolean {
    const certificate = this.#current(owner);
    return certificate !== undefined && !/(^|\+ )CN=/m.test(certificate.subject ?? "");
  }

  /** Issues a certificate, unless the identity already has one for its key and all of its addresses. */
  async ensure(identity: Identity, options: IssueOptions): Promise<void> {
    const certificate = this.#current(identity);
    // Keep a certificate whose key file is missing, as the operator may have moved the key to the machine that uses it.
    const fitsKey = (one: X509Certificate): boolean =>
      !pathExists(this.#path(identity, "key")) || this.#hasCurrentKey(identity, one);
    if (certificate && fitsKey(certificate) && coversAddresses(certificate, identity)) return;
    await this.issue(identity, options);
  }

  /** Signs a new certificate, and returns the time at which it expires. */
  async issue(identity: Identity, { days, newKey = false }: IssueOptions): Promise<number> {
    const { name, commonName, addresses, rank } = identity;
    const [keyPath, certPath] = [this.#path(identity, "key"), this.#path(identity, "crt")];
    if (!newKey && this.isRevoked(identity))
      throw new Failure(`the key of ${name} is revoked: run \`quorate deploy renew ${name} --new-key\``);
    const [oldKey, oldCertificate] = [readText(keyPath), this.#current(identity)];
    // If the key file is missing, use the old certificate instead. It has the public key, which is all the CA needs.
    const kept = newKey ? undefined : (oldKey ?? oldCertificate?.toString());
    const key = kept ?? generateKey();
    const untilMs = Date.now() + (days ?? this.#lastDays(name)) * DAY_MS * (1 + rank * LIFETIME_PER_RANK);
    const certificate = new X509Certificate(
      this.ca().issue(commonName ?? { organization: name }, addresses, key, untilMs),
    );
    const archive = join(this.#dir, "issued", name);
    for (const one of oldCertificate ? [oldCertificate, certificate] : [certificate])
      await write(join(archive, `${one.serialNumber}.crt`), one.toString(), PUBLIC);
    if (days !== undefined) await write(join(archive, "days"), `${days}\n`, PUBLIC);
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

  /** Returns the archived certificates and the current one, which is not archived if it was signed by hand. */
  knownOf(owner: Owner): X509Certificate[] {
    const [issued, current] = [this.issuedTo(owner.name), this.#current(owner)];
    return current === undefined || issued.some(({ raw }) => raw.equals(current.raw)) ? issued : [...issued, current];
  }

  /** A revocation list applies only to the certificates of the CA that has signed the list. */
  canRevoke(certificate: X509Certificate): boolean {
    return isIssuedBy(certificate, new X509Certificate(requirePair(join(this.#dir, "ca")).cert));
  }

  /** Returns the certificates whose key is not the key of the identity's current certificate. */
  issuedForOldKeys(identity: Identity): X509Certificate[] {
    const { publicKey } = new X509Certificate(requireText(this.#path(identity, "crt")));
    return this.issuedTo(identity.name).filter((one) => !one.publicKey.equals(publicKey));
  }

  async revoke(certificates: readonly X509Certificate[], owners: readonly Owner[]): Promise<void> {
    const path = join(this.#dir, CRL);
    // Never recreate a missing revocation list, because all revoked certificates would become valid again.
    if (!pathExists(path)) throw new Failure(`${path} is missing: copy it back from a member's folder`);
    const revoked = readRevoked(path);
    const freed = this.#ownerRevokedByOldCa(revoked, owners);
    if (freed !== undefined)
      throw new Failure(
        `a list of the new CA would make a revoked certificate of ${freed.name} valid again\nFirst remove the old CA from ca.crt: docs/guides/security.md#replacing-the-ca`,
      );
    const serials = new Set([...revoked, ...certificates.map((one) => serialOf(one.serialNumber))]);
    await write(path, this.ca().revoke([...serials]), PUBLIC);
  }

  /** While the CA is being replaced, members still trust the old one. Only its own list revokes its certificates. */
  #ownerRevokedByOldCa(revoked: RevokedSerials, owners: readonly Owner[]): Owner | undefined {
    const trusted = parseCertificates(requireText(join(this.#dir, "ca.crt")));
    const needsOldList = (one: X509Certificate): boolean =>
      isRevoked(revoked, serialOf(one.serialNumber), one.raw) &&
      !hasExpired(one) &&
      !this.canRevoke(one) &&
      trusted.some((ca) => isIssuedBy(one, ca));
    const removed = namesIn(join(this.#dir, "issued")).map((name) => ({ name, folder: join("machines", name) }));
    return [...owners, ...removed].find((owner) => this.knownOf(owner).some(needsOldList));
  }

  #lastDays(name: string): number {
    const path = join(this.#dir, "issued", name, "days");
    const days = Number(readText(path) ?? DEFAULT_DAYS);
    if (!Number.isInteger(days) || days < 1) throw new Failure(`${path} is damaged: give --days`);
    return days;
  }

  #current(owner: Owner): X509Certificate | undefined {
    return parseCertificates(readText(this.#path(owner, "crt")) ?? "")[0];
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

  #path({ folder, name }: Owner, extension: "crt" | "key"): string {
    return join(this.#dir, folder, `${name}.${extension}`);
  }
}

/**
 * NSS refuses two different certificates with the same issuer and serial number, so a renewed CA should get a new
 * number. But a certificate that another tool has signed can name its CA by that number, and would become invalid.
 */
function renewedCa(pair: KeyPair, known: readonly X509Certificate[]): string {
  const untilMs = Date.now() + CA_DAYS * DAY_MS;
  const [old, renumbered] = [
    new X509Certificate(pair.cert),
    new X509Certificate(renewCaCertificate(pair, untilMs, false)),
  ];
  const isNumberNamed = known.some((one) => !hasExpired(one) && isIssuedBy(one, old) && !isIssuedBy(one, renumbered));
  return CREATED_CA.test(old.subject) && !isNumberNamed ? renumbered.toString() : renewCaCertificate(pair, untilMs);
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
