/**
 * Supports `GODEBUG=http2debug=2`, which etcd users set to see what a client sends: prints the header fields of calls
 * on stderr in Go's format.
 */

import { printable, quote } from "@quorate/flags";
import type { OnFields } from "@quorate/grpc";

/** The headers whose values are hidden, including the `grpc-metadata-` forms that the JSON gateway accepts. */
const SECRET = /^(?:(?:grpc-metadata-)?(?:token|authorization)|cookie)$/;

/** Returns a function that prints header fields, or undefined unless GODEBUG has http2debug=2. */
export function headerPrinter(
  env: NodeJS.ProcessEnv,
  write: (text: string) => void = (text) => void process.stderr.write(text),
): OnFields | undefined {
  if (!(env["GODEBUG"] ?? "").split(",").includes("http2debug=2")) return undefined;
  return (fields) => {
    for (const { name, value } of fields) {
      const shown = SECRET.test(name) ? "hidden" : printable(quote(value));
      write(`http2: decoded hpack field header field ${quote(name)} = ${shown}\n`);
    }
  };
}
