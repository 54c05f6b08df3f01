/**
 * The server side of a TLS handshake on an accepted socket, including verification of the client. It replaces
 * node:tls's `createServer`, which can neither use our own context nor tell a client why it is rejected.
 */
import type { Socket } from "node:net";
import { type SecureContext, TLSSocket, type TLSSocketOptions } from "node:tls";
import { Alert, type Refusal, refusalOf, tlsReason } from "./certificate-errors.ts";
import { type CertificateNames, parseSubjectAltName } from "./certificate-names.ts";
import { sealAlert } from "./node-alert.ts";
import type { CertificateRules } from "./node-certificate-rules.ts";

/** The refusal of a client whose certificate a trusted CA has signed. "address" means that `check` refused it. */
export type Denial = {
  readonly cause: "revoked" | "name" | "address";
  readonly remoteAddress: string;
  readonly names: CertificateNames;
};

export type HandshakeOptions = {
  /** Called for each handshake, so that certificates can be replaced while the server runs. */
  readonly context: () => SecureContext;
  /** Clients must present a certificate that the context trusts. */
  readonly asksClients: boolean;
  /** Additional checks of certificates. */
  readonly rules?: CertificateRules | undefined;
  /** Further node:tls options, such as the ALPN protocols. */
  readonly settings?: TLSSocketOptions;
  /** A final check of a client with a valid certificate; returns why it is rejected. As in etcd, no alert is sent. */
  readonly check?: (socket: TLSSocket) => Promise<string | undefined>;
  readonly onDenied?: ((denial: Denial) => void) | undefined;
};

export type HandshakeResult = {
  readonly accepted: (socket: TLSSocket) => void;
  /** Called with the reason if the handshake fails. The connection is closed automatically. */
  readonly refused: (why: string) => void;
};

/** Server-side internals of TLSSocket that its types omit. `createServer` uses the same ones. */
type ServerSide = TLSSocket & {
  readonly ssl: {
    /** The result of OpenSSL's verification of the client's certificate. */
    verifyError(): (Error & { readonly code?: string }) | null;
    setVerifyMode(asks: boolean, insists: boolean): void;
  } | null;
  /** After this call, the socket emits its errors as ordinary `error` events. */
  _releaseControl(): boolean;
  secureConnecting: boolean;
};

/**
 * The ALPN protocol of a client that only reads our certificate, as `quorate status` does at a peer port. Its
 * connection is closed after the handshake, whatever its own certificate, so there is no rejection to report.
 */
export const CERTIFICATE_ONLY = "quorate-certificate";

/** How long a rejected client has to read the alert. */
const LINGER_MS = 1_000;
/**
 * The size of a session ticket's record when resumption is off. After a handshake, OpenSSL sends either two tickets or
 * none. Our alert's sequence number depends on that count, so `sendAlert` divides the bytes written by this size.
 */
const TICKET_RECORD_BYTES = 79;
/**
 * The reason that is logged when a client closes the connection during the handshake. A node:tls client hangs up like
 * this if it distrusts our certificate, whereas a Go client sends an alert. With TLS 1.2, the node:tls client hangs up
 * only after our side of the handshake has finished, so nothing is logged.
 */
const HUNG_UP =
  "tls: the client hung up in the handshake; it may have timed out, or not trust this certificate (remote error: tls: bad certificate)";
const SECRET = /^SERVER_TRAFFIC_SECRET_0 \S+ ([0-9a-f]+)/;

export function runHandshake(raw: Socket, options: HandshakeOptions, { accepted, refused }: HandshakeResult): void {
  const { asksClients, context, check, rules, onDenied } = options;
  const asked = asksClients ? { requestCert: true, rejectUnauthorized: true } : { rejectUnauthorized: false };
  const settings = { ...options.settings, ...asked, isServer: true, secureContext: context() };
  const socket = new TLSSocket(raw, settings) as ServerSide;
  let secret: string | undefined;
  const onSecret = (line: Buffer): void => {
    const found = SECRET.exec(line.toString("latin1"))?.[1];
    if (found === undefined) return;
    secret = found;
    // Let OpenSSL accept a missing certificate, so that `verifyClient` rejects it and we send the alert. OpenSSL's own
    // alert would be lost, because node:tls closes the socket at once.
    socket.ssl?.setVerifyMode(true, false);
  };
  if (asksClients) socket.on("keylog", onSecret);
  const hungUp = (): void => {
    if (raw.bytesRead > 0) refused(HUNG_UP);
  };
  const failed = (error: Error): void => {
    if (isEnd(error)) hungUp();
    else refused(tlsReason(error));
    socket.off("end", hungUp);
    socket.destroy();
  };
  socket.once("_tlsError", failed);
  socket.once("end", hungUp);
  socket.once("secure", () => {
    socket.off("keylog", onSecret);
    socket.off("end", hungUp);
    if (socket.alpnProtocol === CERTIFICATE_ONLY) {
      socket.off("_tlsError", failed);
      // Close in the next turn, when OpenSSL has written the end of a TLS 1.2 handshake.
      return void setImmediate(() => socket.destroy());
    }
    const written = raw.bytesWritten;
    // Read the chain first. `verifyClient` calls getPeerX509Certificate, which removes a certificate from the chain.
    const shown = asksClients && rules !== undefined ? socket.getPeerCertificate(true) : undefined;
    const distrust = asksClients ? verifyClient(socket) : undefined;
    const refusal = distrust ?? (shown && rules?.refusalOf(shown));
    if (refusal !== undefined) {
      if (distrust === undefined)
        onDenied?.(denialOf(socket, refusal.alert === Alert.CertificateRevoked ? "revoked" : "name"));
      refused(refusal.why);
      // Send the alert in the next turn, when OpenSSL has written its post-handshake records.
      setImmediate(() => sendAlert(raw, socket, { refusal, secret, written }));
      return;
    }
    const accept = (): void => {
      if (shown !== undefined) rules?.watch(socket, shown);
      if (socket.destroyed) return;
      secret = undefined;
      socket.off("_tlsError", failed);
      socket._releaseControl();
      socket.secureConnecting = false;
      socket.authorized = asksClients;
      accepted(socket);
    };
    if (!asksClients || check === undefined) return accept();
    void check(socket).then((why) => {
      if (why === undefined) return accept();
      if (socket.destroyed) return;
      onDenied?.(denialOf(socket, "address"));
      refused(why);
      socket.destroy();
    });
  });
}

function denialOf(socket: TLSSocket, cause: Denial["cause"]): Denial {
  const names = parseSubjectAltName(socket.getPeerX509Certificate()?.subjectAltName);
  return { cause, remoteAddress: socket.remoteAddress ?? "", names };
}

/**
 * Returns why the client is rejected, if it is. A client without a certificate is rejected even if node:tls accepts it.
 */
function verifyClient(socket: ServerSide): Refusal | undefined {
  if (socket.getPeerX509Certificate() === undefined) {
    return { alert: Alert.CertificateRequired, why: "tls: client didn't provide a certificate" };
  }
  const error = socket.ssl?.verifyError();
  return error === null ? undefined : refusalOf(error ?? new Error("the connection is gone"));
}

/** Sends an alert and closes the connection. A TLS 1.2 client gets no alert, because we build only TLS 1.3 records. */
function sendAlert(
  raw: Socket,
  socket: TLSSocket,
  { refusal, secret, written }: { refusal: Refusal; secret: string | undefined; written: number },
): void {
  if (raw.destroyed || socket.destroyed) return;
  const sequence = (raw.bytesWritten - written) / TICKET_RECORD_BYTES;
  const suite = socket.getCipher()?.standardName;
  const isKnown = secret !== undefined && Number.isInteger(sequence);
  const record = isKnown
    ? sealAlert(refusal.alert, { suite, secret: Buffer.from(secret, "hex"), sequence })
    : undefined;
  if (record === undefined) return void socket.destroy();
  // Drains the input: closing a socket with unread bytes resets it, which discards the alert.
  socket.resume();
  raw.end(record);
  const timer = setTimeout(() => socket.destroy(), LINGER_MS);
  socket.once("close", () => clearTimeout(timer));
}

/** Returns true if the error means that the client has closed the connection. */
function isEnd({ code }: NodeJS.ErrnoException): boolean {
  return code === "ECONNRESET" || code === "EPIPE";
}
