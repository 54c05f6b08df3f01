/** Finds PEM blocks, tolerating surrounding text, other line endings, no final newline, and concatenated files. */

export type PemBlock = {
  /** The label, such as CERTIFICATE or EC PRIVATE KEY. */
  readonly kind: string;
  readonly isEncrypted: boolean;
  readonly base64: string;
};

const BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----([^-]*(?:-(?!----)[^-]*)*)-----END \1-----/g;
const HEADER = /^.*:.*$/gm;
/** Splits base64 into PEM's usual lines of 64 characters, because OpenSSL rejects very long lines. */
const LINE = /.{1,64}/g;

export function blocksIn(text: string): PemBlock[] {
  return [...text.matchAll(BLOCK)].map(([, kind = "", content = ""]) => ({
    kind,
    isEncrypted: kind.startsWith("ENCRYPTED ") || /^Proc-Type:.*ENCRYPTED/m.test(content),
    base64: content.replace(HEADER, "").replace(/\s+/g, ""),
  }));
}

/** The certificates of a text, normalized and without duplicates. */
export function certificatesIn(text: string): string[] {
  const certificates = blocksIn(text).filter(({ kind }) => kind === "CERTIFICATE");
  return [...new Set(certificates.map(({ kind, base64 }) => pemOf(kind, base64)))];
}

/** The first private key of a text, of whatever kind. */
export function privateKeyIn(text: string): PemBlock | undefined {
  return blocksIn(text).find(({ kind }) => /(?:^| )PRIVATE KEY$/.test(kind));
}

/** Whether a block has no END line, as in a file that is being written. */
export function isTruncated(text: string): boolean {
  return [...text.matchAll(/-----BEGIN /g)].length > blocksIn(text).length;
}

/** A normalized block, without a final newline. */
export function pemOf(kind: string, base64: string): string {
  return `-----BEGIN ${kind}-----\n${(base64.match(LINE) ?? []).join("\n")}\n-----END ${kind}-----`;
}
