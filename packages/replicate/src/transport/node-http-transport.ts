/** The TCP transport: etcd's peer protocol (rafthttp), which is HTTP/1.1 with long-lived streams. */
import type { Server } from "node:http";
import { silentTrace, type TracePoints } from "@quorate/base";
import { MessageType } from "@quorate/proto";
import { bindAddress, createPeerServer, Transport } from "@quorate/rafthttp";
import { addressOf, bad, checkNames, checkType } from "../check-options.ts";
import { ReplicaError } from "../errors.ts";
import type { Identity, OpenTransport, Receiver, ReplicaTransport } from "../ports.ts";
import { type Certificates, certificateFiles, fixedCertificates } from "./node-certificates.ts";

/** The etcd version that is advertised to peers. */
const PROTOCOL_VERSION = "3.5.30";
/** The limit is higher than etcd's 64 MiB, because the message may have to hold the state machine's whole state. */
const MAX_SNAPSHOT_MESSAGE_BYTES = 1 << 30;
/** With Node's default of a second, TCP's probes of unused connections would be half of an idle replica's packets. */
const KEEP_ALIVE_MS = 10_000;

/** Certificates in PEM or, for `tlsFiles`, the paths of their files. */
export type TransportTls = {
  /** Used as both the server and the client certificate. */
  readonly cert: string;
  readonly key: string;
  /** The CA. Only peers with a certificate that it signed are accepted. */
  readonly ca: string;
};

export type HttpTransportOptions = {
  /** The certificates, in PEM. Members with https URLs need this option or `tlsFiles`. */
  readonly tls?: TransportTls | undefined;
  /** Like `tls`, but from files. When they change, new connections use the new certificates, without a restart. */
  readonly tlsFiles?: TransportTls | undefined;
  /**
   * Allows certificates although this replica's own URL has http. It then listens without TLS, but can dial members
   * that already have https. Set it only during a change to https.
   */
  readonly allowHttp?: boolean | undefined;
  /**
   * Where to listen, such as `0.0.0.0:7000` behind NAT or in a container. Default: the host and port of the replica's
   * own URL.
   */
  readonly listen?: string | undefined;
};

type Address = { readonly host: string; readonly port: number };

export function httpTransport(options: HttpTransportOptions = {}): OpenTransport {
  checkNames("httpTransport", options, ["tls", "tlsFiles", "allowHttp", "listen"]);
  checkType("allowHttp", options.allowHttp, "boolean");
  const { tls, tlsFiles, allowHttp } = options;
  if (tls !== undefined) checkTls("tls", tls);
  if (tlsFiles !== undefined) checkTls("tlsFiles", tlsFiles);
  if (tls !== undefined && tlsFiles !== undefined) throw bad("pass either tls or tlsFiles");
  const address = options.listen === undefined ? undefined : listenAddress(options.listen);
  return async (self, receiver) => {
    const hasCertificates = (tls ?? tlsFiles) !== undefined;
    if (isSecure(self.url) && !hasCertificates) throw bad(`the URL ${self.url} needs tls or tlsFiles`);
    if (!isSecure(self.url) && hasCertificates && !allowHttp)
      throw bad("certificates are for URLs with https; during a change to https, set allowHttp");
    const certificates = tlsFiles
      ? certificateFiles(tlsFiles, self.logger)
      : tls && fixedCertificates(tls, self.logger);
    return openHttpTransport(self, receiver, { certificates, address });
  };
}

function isSecure(url: string): boolean {
  return url.startsWith("https:");
}

function checkTls(option: string, tls: TransportTls): void {
  checkNames(`httpTransport's ${option}`, tls, ["cert", "key", "ca"]);
  for (const name of ["cert", "key", "ca"] as const) if (!tls[name]) throw bad(`${option}.${name} is missing`);
}

/** Parses the `listen` option. An empty host means all interfaces. */
function listenAddress(listen: string): Address {
  checkType("listen", listen, "string");
  const address = /^[^/?#@\s]*:\d+$/.test(listen) ? addressOf(`http://${listen}`) : undefined;
  if (address === undefined || address.port === 0) throw bad(`listen is an address like 0.0.0.0:7000, not ${listen}`);
  return address;
}

type OpenOptions = {
  readonly certificates?: Certificates | undefined;
  readonly address?: Address | undefined;
  /** Receives the trace points of the write path. */
  readonly trace?: TracePoints;
};

export async function openHttpTransport(
  { id, clusterId, url, logger }: Identity,
  receiver: Receiver,
  { certificates, address = addressOf(url), trace = silentTrace }: OpenOptions,
): Promise<ReplicaTransport> {
  if (address === undefined) throw bad(`${url} is no URL of a member`);
  const { createState } = receiver;
  const snapshots = createState === undefined ? {} : { snapshots: { openSink: createState } };
  const pem = certificates && ((): TransportTls => certificates().pem);
  const secure = pem && { ...pem(), renewed: { serving: pem, dialling: pem }, clientCertAuth: true };
  const transport = new Transport(
    {
      identity: { id, clusterId, version: PROTOCOL_VERSION, urls: [url] },
      limits: { maxSnapshotMessageBytes: MAX_SNAPSHOT_MESSAGE_BYTES, keepAliveMs: KEEP_ALIVE_MS },
      ...(secure === undefined ? {} : { tls: secure }),
    },
    { raft: receiver, logger, formatId: String, trace, ...snapshots, onRemoved: () => receiver.removed() },
  );
  const server = createPeerServer(isSecure(url) ? secure : undefined, (request, response) => {
    if (transport.handle(request, response)) return;
    response.writeHead(404);
    response.end();
  });
  await listen(server, address);
  return {
    send: (messages) => {
      transport.send(messages.filter((m) => m.type !== MessageType.MsgSnap));
      for (const m of messages) if (m.type === MessageType.MsgSnap) transport.sendSnapshot(m);
    },
    sendSnapshot: (message, state) => transport.sendSnapshot(message, state),
    addPeer: (peer, at) => {
      if (secure !== undefined && at.startsWith("http:"))
        logger.warn(`member ${peer} has the URL ${at}, so it is sent commands and snapshots without TLS`);
      transport.addPeer(peer, [at]);
    },
    removePeer: (peer) => transport.removePeer(peer),
    checkUrl: (at) => {
      if (secure === undefined && isSecure(at))
        throw bad(`this replica needs certificates to dial ${at}; restart it with tls or tlsFiles, and allowHttp`);
    },
    certificateExpiresAt: () => certificates?.().expiresAt,
    close: () => {
      transport.stop();
      const closed = new Promise<void>((done) => server.close(() => done()));
      server.closeAllConnections();
      return closed;
    },
  };
}

function listen(server: Server, { host, port }: Address): Promise<void> {
  return new Promise((resolve, reject) => {
    const failed = (error: NodeJS.ErrnoException): void => {
      const reason = error.code === "EADDRINUSE" ? "the port is taken" : error.message;
      reject(
        new ReplicaError(
          "ListenFailed",
          `cannot listen on ${host.includes(":") ? `[${host}]` : host}:${port}: ${reason}`,
          error,
        ),
      );
    };
    server.once("error", failed);
    bindAddress(host)
      .then((address) => server.listen(port, address, resolve))
      .catch(failed);
  });
}
