/** Public surface of flags: etcd-style flags, their values, URLs and TLS settings, and redaction of secrets. */
export { parseEndpoints } from "./endpoints.ts";
export { FlagReader } from "./flag-reader.ts";
export { type SnapshotFlag, tableOf } from "./flag-table.ts";
export {
  bareText,
  formatGoDuration,
  type Parsed,
  parseGoBool,
  parseGoDuration,
  parseGoInt,
  quote,
} from "./go-values.ts";
export { findTlsFault } from "./node-certificate-check.ts";
export { nodeTlsHost } from "./node-tls-host.ts";
export { isCredentialFlag, redactCommandLine, redactFlagValue, redactText } from "./secrets.ts";
export { errorText, printable, printableLines, shellWord } from "./terminal-text.ts";
export {
  loadTls,
  NO_TEXTS,
  OWN_CERTIFICATES,
  type OwnCertificate,
  ownTls,
  type ReadFile,
  suitesWithoutHttp2,
  type TlsConfig,
  type TlsHost,
  type TlsRules,
  type TlsTexts,
  tlsRules,
} from "./tls.ts";
export { clientTlsOf, dialTlsOf, memberTlsOf, type ProxyTlsHost } from "./tls-flags.ts";
export { addressOfUrl, isIp, type MemberUrl, parseInitialCluster, parseOrigins, parseUrls, textsOf } from "./urls.ts";
export { readWords, type Words } from "./words.ts";
