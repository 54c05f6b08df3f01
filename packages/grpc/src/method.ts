/** Method descriptors, which give the path and the codecs of a gRPC method. */
import type { MethodDescriptor } from "@quorate/base";

export type { MethodDescriptor };

/** A method whose messages stay bytes: for proxies and tests. */
export function bytesMethod(
  path: string,
  streams: { readonly isClientStreaming: boolean; readonly isServerStreaming: boolean },
): MethodDescriptor<Uint8Array, Uint8Array> {
  const same = (bytes: Uint8Array): Uint8Array => bytes;
  return { path, ...streams, encodeRequest: same, decodeRequest: same, encodeResponse: same, decodeResponse: same };
}
