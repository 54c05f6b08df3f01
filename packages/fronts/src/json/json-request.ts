/** Adapts a gRPC method so that it accepts requests in JSON. */
import type { ServedMethod } from "@quorate/api";
import type { MethodObserver } from "@quorate/grpc";
import { ListCounter, ProtoError } from "@quorate/proto";
import { JsonError, type JsonMessage, tooLarge, wireOf } from "@quorate/protojson";

export type JsonRequests = {
  readonly message: JsonMessage;
  /** The size limit of a request after its conversion to protobuf. */
  readonly maxBytes: number;
  readonly maxTxnOps: number | undefined;
  readonly observer: MethodObserver | undefined;
};

/** Returns a copy of `method` that decodes its requests from JSON. An empty body is an empty request. */
export function withJsonRequests(method: ServedMethod, requests: JsonRequests): ServedMethod {
  const { message, maxBytes, maxTxnOps, observer } = requests;
  const { definition } = method;
  const decodeRequest = (json: Uint8Array): unknown => {
    const bytes = json.length === 0 ? json : wireOf(json, message, new ListCounter(maxTxnOps));
    if (bytes.length > maxBytes) throw tooLarge(bytes.length, maxBytes);
    try {
      const request = definition.decodeRequest(bytes);
      observer?.received(bytes.length);
      return request;
    } catch (error) {
      throw error instanceof ProtoError ? new JsonError("BadJson", error.message) : error;
    }
  };
  return { ...method, definition: { ...definition, decodeRequest } };
}
