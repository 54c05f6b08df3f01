/** Why a connection failed, in words that say what to do. */

const CAUSES: readonly (readonly [pattern: RegExp, words: string])[] = [
  [/^frame of /, "this is no etcd: it does not speak gRPC"],
  [/^the other end closed the connection$/, "it closed the connection: see whether it is http or https"],
  [/RST_STREAM with error code: CANCEL$/, "no answer in time"],
  [/wrong version number/, "it does not use TLS: use http"],
  [/alert certificate required|alert bad certificate/, "it wants a certificate that it trusts: see --cert and --key"],
  [/issuer certificate|self-signed|verify the first/, "its certificate is not by an authority of --cacert"],
];

/** What does not appear above is passed on as it is. */
export function plainFault(message: string): string {
  const bare = message.replace(/^connection lost: /, "");
  return CAUSES.find(([pattern]) => pattern.test(bare))?.[1] ?? bare;
}
