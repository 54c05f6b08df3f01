/** The status codes and method descriptions that gRPC, the JSON gateway, the services and the client share. */

export const StatusCode = {
  OK: 0,
  Canceled: 1,
  Unknown: 2,
  InvalidArgument: 3,
  DeadlineExceeded: 4,
  NotFound: 5,
  AlreadyExists: 6,
  PermissionDenied: 7,
  ResourceExhausted: 8,
  FailedPrecondition: 9,
  Aborted: 10,
  OutOfRange: 11,
  Unimplemented: 12,
  Internal: 13,
  Unavailable: 14,
  DataLoss: 15,
  Unauthenticated: 16,
} as const;
export type StatusCode = (typeof StatusCode)[keyof typeof StatusCode];

/** What both ends know of a method: its path, which sides stream, and how messages become bytes. */
export type MethodDescriptor<Req, Res> = {
  /** "/package.Service/Method", exactly as on the wire. */
  readonly path: string;
  readonly isClientStreaming: boolean;
  readonly isServerStreaming: boolean;
  /** The codecs. A decoder may keep views of its input, and throws if the input is malformed. */
  readonly encodeRequest: (request: Req) => Uint8Array;
  readonly decodeRequest: (bytes: Uint8Array) => Req;
  readonly encodeResponse: (response: Res) => Uint8Array;
  readonly decodeResponse: (bytes: Uint8Array) => Res;
};
