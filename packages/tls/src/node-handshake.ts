/**
 * The server's side of a TLS handshake on a socket that was accepted, up to a verdict on the client. node:tls has no way to give a server a
 * context of one's own making, and none to tell a client why it is refused; so this stands in the place of its `createServer`.
 */
import type { Socket } from "node:net";
import { type SecureContext, TLSSocket, type TLSSocketOptions } from "node:tls";
import { Alert, type Refusal, refusalOf, tlsReason } from "./certificate-errors.ts";
import { sealAlert } from "./node-alert.ts";
import type { CertificateRules } from "./node-certificate-rules.ts";

export type HandshakeOptions = {
  /** Asked for at each handshake, so that certificates can be exchanged while a server runs. */
  readonly context: () => SecureContext;
  /** Clients have to show a certificate that the context trusts. */
  readonly asksClients: boolean;
  /** What certificates have to be besides. */
  readonly rules?: CertificateRules | undefined;
  /** What else node:tls is told: the protocols that are spoken, for one. */
  readonly settings?: TLSSocketOptions;
  /** A last look at a client with a good certificate: why it is refused all the same. It is told nothing, as with etcd. */
  readonly check?: (socket: TLSSocket) => Promise<string | undefined>;
};

export type HandshakeResult = {
  readonly accepted: (socket: TLSSocket) => void;
  /** The connection ends by itself. */
  readonly refused: (why: string) => void;
};

/** What a TLSSocket does on a server's side, where the types of node:tls end. `createServer` uses the same. */
type ServerSide = TLSSocket & {
  readonly ssl: {
    /** OpenSSL's verdict on the client's certificate. */
    verifyError(): (Error & { readonly code?: string }) | null;
    setVerifyMode(asks: boolean, insists: boolean): void;
  } | null;
  /** From here on errors are events of the socket. */
  _releaseControl(): boolean;
  secureConnecting: boolean;
};

/** A refused client has so long to read why. */
const LINGER_MS = 1_000;
/** A session ticket that says only that there is none, as OpenSSL writes it behind a handshake: two, or none. */
const TICKET_RECORD_BYTES = 79;
/** What clients on node:tls do, other members among them, where Go's send an alert. In TLS 1.2 it comes too late to be seen here. */
const HUNG_UP =
  "tls: the client hung up in the handshake; it may not trust this certificate (remote error: tls: bad certificate)";
const SECRET = /^SERVER_TRAFFIC_SECRET_0 \S+ ([0-9a-f]+)/;

export function shakeHands(raw: Socket, options: HandshakeOptions, { accepted, refused }: HandshakeResult): void {
  const { asksClients, context, check, rules } = options;
  const asked = asksClients ? { requestCert: true, rejectUnauthorized: true } : { rejectUnauthorized: false };
  const settings = { ...options.settings, ...asked, isServer: true, secureContext: context() };
  const socket = new TLSSocket(raw, settings) as ServerSide;
  let secret: string | undefined;
  const onSecret = (line: Buffer): void => {
    const found = SECRET.exec(line.toString("latin1"))?.[1];
    if (found === undefined) return;
    secret = found;
    // Who shows nothing is told so by us as well: OpenSSL's alert would be lost, because node:tls closes at once.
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
    const written = raw.bytesWritten;
    // First of all: each look through getPeerX509Certificate takes a certificate from the chain.
    const shown = asksClients && rules !== undefined ? socket.getPeerCertificate(true) : undefined;
    const refusal = asksClients ? (judge(socket) ?? (shown && rules?.refusalOf(shown))) : undefined;
    if (refusal !== undefined) {
      refused(refusal.why);
      // What OpenSSL writes behind a handshake is on its way in the next turn.
      setImmediate(() => sayWhy(raw, socket, { refusal, secret, written }));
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
      if (!socket.destroyed) refused(why);
      socket.destroy();
    });
  });
}

/** What is wrong with the client's certificate. None is never fine, whatever node:tls makes of sessions without one. */
function judge(socket: ServerSide): Refusal | undefined {
  if (socket.getPeerX509Certificate() === undefined) {
    return { alert: Alert.CertificateRequired, why: "tls: client didn't provide a certificate" };
  }
  const error = socket.ssl?.verifyError();
  return error === null ? undefined : refusalOf(error ?? new Error("the connection is gone"));
}

/** Ends the connection with an alert. In TLS 1.2 nobody outside OpenSSL can write one: there it ends without. */
function sayWhy(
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
  // What the client has sent is read: a socket that is closed over unread bytes takes the alert back.
  socket.resume();
  raw.end(record);
  const timer = setTimeout(() => socket.destroy(), LINGER_MS);
  socket.once("close", () => clearTimeout(timer));
}

/** The client went away. */
function isEnd({ code }: NodeJS.ErrnoException): boolean {
  return code === "ECONNRESET" || code === "EPIPE";
}
