/**
 * Public surface of flags: etcd-style flags, their values, URLs and TLS settings, and redaction of secrets. This
 * package never knows a particular command.
 */

export {
  type Command,
  type EarlyExit,
  printHelp,
  readCommand,
  readGroup,
  refuse,
  unknownCommand,
  usageError,
} from "./command.ts";
export { type Environment, environmentName, type Flag, type FlagValue, FlagValues, flag } from "./flag.ts";
export {
  bareText,
  formatGoDuration,
  type Parsed,
  parseGoBool,
  parseGoDuration,
  parseGoInt,
  quote,
} from "./go-values.ts";
export { formatHelp } from "./help.ts";
export { findTlsFault, nodeTlsHost } from "./node-tls-host.ts";
export { type CommandLine, explainProblem, type ParsedFlags, parseFlags } from "./parse.ts";
export { type DroppedRestriction, droppedRestriction, RESTRICTIONS, termsOf } from "./restrictions.ts";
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
export {
  addressOfUrl,
  isIp,
  LOOPBACK_ORIGINS,
  type MemberUrl,
  parseEndpoints,
  parseHosts,
  parseInitialCluster,
  parseOrigins,
  parseUrls,
  textsOf,
} from "./urls.ts";
