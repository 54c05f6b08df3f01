/** A method whose messages can also be written straight into an output buffer. Independent of transports. */
import type { MethodDescriptor } from "@quorate/base";
import type { Writer } from "./writer.ts";

/** A method descriptor that can also size its messages and write them in place. Its decoders throw ProtoError. */
export type Method<Request, Response> = MethodDescriptor<Request, Response> & {
  readonly sizeRequest: (request: Request) => number;
  readonly writeRequest: (w: Writer, request: Request) => void;
  readonly sizeResponse: (response: Response) => number;
  readonly writeResponse: (w: Writer, response: Response) => void;
};
