/** The files of TLS that a proxy is started with. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { certificatesIn, commonNameOf } from "@quorate/tls";
import { findTlsFault } from "./node-certificate-check.ts";
import type { ProxyTlsHost } from "./tls-flags.ts";

export const nodeTlsHost: ProxyTlsHost = {
  readFile: (path) => readFileSync(path, "latin1"),
  findTlsFault,
  commonNameIn: (text) => {
    const [first] = certificatesIn(text);
    return first === undefined ? "" : (commonNameOf(new X509Certificate(first).toLegacyObject().subject) ?? "");
  },
};
