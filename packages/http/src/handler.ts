/**
 * A handler: a function from a request to a response, whatever carries the two. Here are the answers that all handlers share, with the bytes that
 * etcd's have.
 */
import { latin1FromBytes } from "@quorate/base";
import { decodeUtf8 } from "@quorate/proto";
import { percentDecode } from "./percent.ts";

/** What a request asks for. */
export type Target = {
  /** Path and query as they came, one character an octet. */
  readonly target: string;
  /** Without the query, percent-decoded: as text, or a character for each octet where it is none. %2F stays, since it separates no segments. */
  readonly path: string;
  readonly query: URLSearchParams;
};

/** Everything of a request but its body. */
export type RequestHead = Target & {
  readonly method: string;
  /** The value of a header by its name in lower case. */
  readonly header: (name: string) => string | undefined;
  /** Host header or :authority, as it came. */
  readonly host: string;
  readonly isSecure: boolean;
  /** The request is a handshake that was accepted; body and response are the messages of its WebSocket. */
  readonly isWebSocket?: boolean;
  /** The name in the client's certificate. It is there where certificates stand for users. */
  readonly commonName?: () => string | undefined;
};

export type HandlerRequest = RequestHead & { readonly body: Uint8Array };

export type HandlerResponse = {
  readonly status: number;
  readonly headers: readonly Header[];
  readonly body: Uint8Array | string;
  /** Large text that may be sent in gzip to who takes it. */
  readonly isCompressible?: boolean;
};

export type Header = readonly [name: string, value: string];

export type Respond = (response: HandlerResponse) => void;

/** Answers by `respond`, once, now or later. */
export type Handler = (request: HandlerRequest, respond: Respond) => void;

/** Bytes of a body that any handler takes. etcd's bound for leases, and more than the others have use for. */
export const MAX_BODY_BYTES: number = 64 * 1024;

const PLAIN_TEXT: Header = ["Content-Type", "text/plain; charset=utf-8"];
/** Browsers take nothing for a page, or a script, that does not say so. */
export const NO_SNIFF: Header = ["X-Content-Type-Options", "nosniff"];

/** A line of text, as Go's http.Error writes it. */
export function textLine(status: number, text: string, headers: readonly Header[] = []): HandlerResponse {
  return { status, headers: [PLAIN_TEXT, NO_SNIFF, ...headers], body: `${text}\n` };
}

export function plainText(body: string): HandlerResponse {
  return { status: 200, headers: [PLAIN_TEXT], body };
}

export function json(status: number, body: string, headers: readonly Header[] = []): HandlerResponse {
  return { status, headers: [["Content-Type", "application/json"], ...headers], body };
}

export function notFound(): HandlerResponse {
  return textLine(404, "404 page not found");
}

/** @param allowed the value of the Allow header. */
export function methodNotAllowed(allowed: string): HandlerResponse {
  return textLine(405, "Method Not Allowed", [["Allow", allowed]]);
}

/** The answer to a body of more than `MAX_BODY_BYTES`. */
export function bodyTooLarge(): HandlerResponse {
  return textLine(413, "http: request body too large");
}

/** The answer to a request that is malformed, such as one whose target is no path. */
export function badRequest(why?: string): HandlerResponse {
  return textLine(400, why === undefined ? "400 Bad Request" : `400 Bad Request: ${why}`);
}

/** A handler that only answers GET, and HEAD like it (RFC 9110 section 9.1). The transport omits the body. */
export function getOnly(handler: Handler): Handler {
  return (request, respond) => {
    if (request.method === "GET" || request.method === "HEAD") handler(request, respond);
    else respond(methodNotAllowed("GET, HEAD"));
  };
}

/** Tells caches of the responses that depend on Accept-Encoding. */
export function varyingByEncoding(handler: Handler): Handler {
  return (request, respond) =>
    handler(request, (response) => {
      if (response.isCompressible !== true) return respond(response);
      const vary = response.headers.filter(([name]) => name === "Vary").map(([, value]) => value);
      const others = response.headers.filter(([name]) => name !== "Vary");
      respond({ ...response, headers: [...others, ["Vary", [...vary, "Accept-Encoding"].join(", ")]] });
    });
}

/** JSON text as Go's encoder writes it: characters that mean something to HTML are escaped. */
export function jsonString(text: string): string {
  const codes: Readonly<Record<string, string>> = {
    "<": "\\u003c",
    ">": "\\u003e",
    "&": "\\u0026",
    "\u2028": "\\u2028",
    "\u2029": "\\u2029",
  };
  return JSON.stringify(text).replace(/[<>&\u2028\u2029]/g, (character) => codes[character] ?? character);
}

/** Splits the target of a request into path and query. Undefined if it is no path, or not well encoded. */
export function parseTarget(target: string): Target | undefined {
  const mark = target.indexOf("?");
  const encoded = mark < 0 ? target : target.slice(0, mark);
  if ((!encoded.startsWith("/") && target !== "*") || /[^ -~\x80-\xff]/.test(target)) return undefined;
  const path = percentDecode(encoded.replace(/%2f/gi, "%252F"));
  if (path === undefined) return undefined;
  const text = decodeUtf8(path) ?? latin1FromBytes(path);
  return { target, path: text, query: new URLSearchParams(mark < 0 ? "" : target.slice(mark + 1)) };
}
