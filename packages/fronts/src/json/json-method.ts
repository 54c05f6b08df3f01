/** A method whose requests are JSON outside and objects inside. */
import type { ServedMethod } from "@quorate/api";
import type { MethodObserver } from "@quorate/grpc";
import { ProtoError } from "@quorate/proto";
import { JsonError, tooLarge } from "./json-error.ts";
import { wireOf } from "./json-request.ts";
import type { JsonMessage } from "./json-schema.ts";

export type JsonRequests = {
  readonly message: JsonMessage;
  /** Of a request in the wire format. */
  readonly maxBytes: number;
  readonly observer: MethodObserver | undefined;
};

/** The method with requests in JSON; without any text the request is empty. */
export function inJson(method: ServedMethod, { message, maxBytes, observer }: JsonRequests): ServedMethod {
  const { definition } = method;
  const decodeRequest = (json: Uint8Array): unknown => {
    const bytes = json.length === 0 ? json : wireOf(json, message);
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
