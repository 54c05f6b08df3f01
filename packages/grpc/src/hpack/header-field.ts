/**
 * One header field, classified once. Table entries are shared by every block that refers to them, so a field's kind and
 * its validity (RFC 9113 section 8.2) are computed when it is created, not per request.
 */

/** The meaning of a field to HTTP/2 and gRPC. All fields that belong to the application are `Metadata`. */
export const Kind = {
  Metadata: 0,
  Method: 1,
  Scheme: 2,
  Path: 3,
  Authority: 4,
  Status: 5,
  /** An unknown pseudo-header, which is malformed anywhere. */
  BadPseudo: 6,
  /** A field that is connection-specific (RFC 9113 section 8.2.2) or invalid. It makes any message malformed. */
  Forbidden: 7,
  ContentType: 8,
  ContentLength: 9,
  GrpcTimeout: 10,
  GrpcEncoding: 11,
  GrpcStatus: 12,
  GrpcMessage: 13,
  /** `te: trailers`, and other fields that gRPC itself uses and no handler wants. */
  Reserved: 14,
} as const;
export type Kind = (typeof Kind)[keyof typeof Kind];

/** The bytes that RFC 7541 section 4.1 counts for each table entry in addition to its name and value. */
export const ENTRY_OVERHEAD = 32;

const KINDS: ReadonlyMap<string, Kind> = new Map<string, Kind>([
  [":method", Kind.Method],
  [":scheme", Kind.Scheme],
  [":path", Kind.Path],
  [":authority", Kind.Authority],
  [":status", Kind.Status],
  ["connection", Kind.Forbidden],
  ["keep-alive", Kind.Forbidden],
  ["proxy-connection", Kind.Forbidden],
  ["transfer-encoding", Kind.Forbidden],
  ["upgrade", Kind.Forbidden],
  ["content-type", Kind.ContentType],
  ["content-length", Kind.ContentLength],
  ["grpc-timeout", Kind.GrpcTimeout],
  ["grpc-encoding", Kind.GrpcEncoding],
  ["grpc-status", Kind.GrpcStatus],
  ["grpc-message", Kind.GrpcMessage],
  ["grpc-accept-encoding", Kind.Reserved],
  ["grpc-message-type", Kind.Reserved],
]);

/** Names are lower-case tokens (RFC 9110 section 5.6.2), which leaves out upper case, blanks, colons and controls. */
const NAME = /^[!#$%&'*+\-.^_`|~0-9a-z]+$/;
/** Matches an invalid value: NUL, CR or LF, which could end the field in another protocol, or a blank at either end. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these controls are what is looked for.
const BAD_VALUE = /[\x00\x0a\x0d]|^[ \t]|[ \t]$/;

export class HeaderField {
  readonly name: string;
  /** One char per byte (latin1). */
  readonly value: string;
  /** The size of the field as a table entry, in bytes, including ENTRY_OVERHEAD. */
  readonly size: number;
  readonly kind: Kind;
  /** Sent as never-indexed, so that no intermediary's table holds it. */
  readonly isSecret: boolean;
  /** How many header lists of open calls have this field (header-memory.ts). */
  users = 0;

  constructor(name: string, value: string, isSecret = false) {
    this.name = name;
    this.value = value;
    this.size = name.length + value.length + ENTRY_OVERHEAD;
    this.kind = classify(name, value);
    this.isSecret = isSecret;
  }
}

function classify(name: string, value: string): Kind {
  if (BAD_VALUE.test(value)) return Kind.Forbidden;
  const known = KINDS.get(name);
  if (known !== undefined) return known;
  if (name.startsWith(":")) return Kind.BadPseudo;
  if (name === "te") return value === "trailers" ? Kind.Reserved : Kind.Forbidden;
  return NAME.test(name) ? Kind.Metadata : Kind.Forbidden;
}
