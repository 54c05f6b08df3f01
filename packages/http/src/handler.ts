/** Defines HTTP handlers independently of the transport. The common responses here match etcd's byte for byte. */
import { decodeUtf8, latin1FromBytes } from "@quorate/base";

/** A parsed request target. */
export type Target = {
  /** The raw path and query, one character per byte. */
  readonly target: string;
  /**
   * The percent-decoded path, read as UTF-8, or as latin1 if it is not valid UTF-8. %2F stays encoded, so that it is
   * not mistaken for a slash between two segments.
   */
  readonly path: string;
  readonly query: URLSearchParams;
};

/** A request without its body. */
export type RequestHead = Target & {
  readonly method: string;
  /** The value of a header by its name in lower case. */
  readonly header: (name: string) => string | undefined;
  /** The raw Host header or :authority. */
  readonly host: string;
  readonly isSecure: boolean;
  /** The request is an accepted WebSocket handshake. The request and response bodies travel as WebSocket messages. */
  readonly isWebSocket?: boolean;
  /** The common name of the client certificate, if client certificate authentication is enabled. */
  readonly commonName?: () => string | undefined;
  /** The client's end of a TCP connection. */
  readonly remote?: { readonly address?: string | undefined; readonly port?: number | undefined };
};

export type HandlerRequest = RequestHead & { readonly body: Uint8Array };

export type HandlerResponse = {
  readonly status: number;
  readonly headers: readonly Header[];
  readonly body: Uint8Array | string;
  /** True for a large text body. Such a body is gzipped if the client accepts gzip. */
  readonly isCompressible?: boolean;
};

export type Header = readonly [name: string, value: string];

export type Respond = (response: HandlerResponse) => void;

/** Calls `respond` exactly once, synchronously or later. */
export type Handler = (request: HandlerRequest, respond: Respond) => void;

/** The size limit of a buffered request body. It is etcd's limit for lease requests, and no handler needs more. */
export const MAX_BODY_BYTES: number = 64 * 1024;

const PLAIN_TEXT: Header = ["Content-Type", "text/plain; charset=utf-8"];
/** Keeps browsers from guessing that a response is HTML or a script. */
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

/** Returns a 405 response with `allowed` as its Allow header. */
export function methodNotAllowed(allowed: string): HandlerResponse {
  return textLine(405, "Method Not Allowed", [["Allow", allowed]]);
}

/** The response to a body larger than `MAX_BODY_BYTES`. */
export function bodyTooLarge(): HandlerResponse {
  return textLine(413, "http: request body too large");
}

/** The response to a malformed request, such as one whose target is not a path. */
export function badRequest(why?: string): HandlerResponse {
  return textLine(400, why === undefined ? "400 Bad Request" : `400 Bad Request: ${why}`);
}

/** Restricts a handler to GET and HEAD (RFC 9110 section 9.1). For HEAD, the transport omits the body. */
export function getOnly(handler: Handler): Handler {
  return (request, respond) => {
    if (request.method === "GET" || request.method === "HEAD") handler(request, respond);
    else respond(methodNotAllowed("GET, HEAD"));
  };
}

/** Adds `Vary: Accept-Encoding` to compressible responses. */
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

/** Splits a request target into path and query. Undefined if it is not a path, or is badly encoded. */
export function parseTarget(target: string): Target | undefined {
  const mark = target.indexOf("?");
  const encoded = mark < 0 ? target : target.slice(0, mark);
  if ((!encoded.startsWith("/") && target !== "*") || /[^ -~\x80-\xff]/.test(target)) return undefined;
  const path = percentDecode(encoded.replace(/%2f/gi, "%252F"));
  if (path === undefined) return undefined;
  const text = decodeUtf8(path) ?? latin1FromBytes(path);
  return { target, path: text, query: new URLSearchParams(mark < 0 ? "" : target.slice(mark + 1)) };
}

const PERCENT = 0x25;
const HEX_PAIR = /^[0-9a-f]{2}$/i;

/**
 * Decodes the %XX escapes in `text`, which has one character per byte. Returns undefined for a malformed escape or a
 * character above 0xff.
 */
export function percentDecode(text: string): Uint8Array | undefined {
  const bytes = new Uint8Array(text.length);
  let length = 0;
  for (let i = 0; i < text.length; i++) {
    const character = text.charCodeAt(i);
    if (character > 0xff) return undefined;
    if (character !== PERCENT) bytes[length++] = character;
    else {
      const pair = text.slice(i + 1, i + 3);
      if (!HEX_PAIR.test(pair)) return undefined;
      bytes[length++] = Number.parseInt(pair, 16);
      i += 2;
    }
  }
  return bytes.subarray(0, length);
}
