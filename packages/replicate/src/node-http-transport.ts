/** The transport over TCP: etcd's protocol between members, which is HTTP/1.1 with streams that stay open. */
import type { Server } from "node:http";
import { silentTrace, type TracePoints } from "@quorate/base";
import { MessageType } from "@quorate/proto";
import { createPeerServer, systemResolver, Transport } from "@quorate/rafthttp";
import { ReplicaError } from "./errors.ts";
import type { Identity, OpenTransport, Receiver, ReplicaTransport } from "./ports.ts";

/** The version claimed towards peers. */
const PROTOCOL_VERSION = "3.5.30";
/** The whole state travels inside the snapshot message, which etcd's 64 MiB would cap. */
const MAX_SNAPSHOT_MESSAGE_BYTES = 1 << 30;

/** Certificates, in PEM. */
export type TransportTls = {
  /** Serves and dials. */
  readonly cert: string;
  readonly key: string;
  /** Who signs the certificates of the others. Only replicas with one of its certificates are let in. */
  readonly ca: string;
};

export type HttpTransportOptions = {
  /** For members with URLs that begin with https. */
  readonly tls?: TransportTls;
};

/** Listens at the host and port of the replica's own URL. */
export function httpTransport({ tls }: HttpTransportOptions = {}): OpenTransport {
  return async (self, receiver) => {
    if (self.url.startsWith("https:") !== (tls !== undefined)) {
      throw new ReplicaError("BadOption", "certificates are for URLs with https, and needed for these");
    }
    return openHttpTransport(self, receiver, { tls });
  };
}

/** The same with the steps of a write told to `trace`. */
export async function openHttpTransport(
  { id, clusterId, url, logger }: Identity,
  receiver: Receiver,
  { tls, trace = silentTrace }: { readonly tls?: TransportTls | undefined; readonly trace?: TracePoints },
): Promise<ReplicaTransport> {
  const secure = tls === undefined ? undefined : { ...tls, clientCertAuth: true };
  const transport = new Transport(
    {
      identity: { id, clusterId, version: PROTOCOL_VERSION, urls: [url] },
      limits: { maxSnapshotMessageBytes: MAX_SNAPSHOT_MESSAGE_BYTES },
      ...(secure === undefined ? {} : { tls: secure }),
    },
    { raft: receiver, logger, trace, onRemoved: () => receiver.removed() },
  );
  const server = createPeerServer(secure, (request, response) => {
    if (transport.handle(request, response)) return;
    response.writeHead(404);
    response.end();
  });
  await listen(server, url);
  return {
    send: (messages) => {
      transport.send(messages.filter((m) => m.type !== MessageType.MsgSnap));
      for (const m of messages) if (m.type === MessageType.MsgSnap) transport.sendSnapshot(m);
    },
    addPeer: (peer, at) => transport.addPeer(peer, [at]),
    removePeer: (peer) => transport.removePeer(peer),
    close: () => {
      transport.stop();
      const closed = new Promise<void>((done) => server.close(() => done()));
      server.closeAllConnections();
      return closed;
    },
  };
}

function listen(server: Server, url: string): Promise<void> {
  const { hostname, port } = new URL(url);
  return new Promise((resolve, reject) => {
    const failed = (error: NodeJS.ErrnoException): void => {
      const reason = error.code === "EADDRINUSE" ? "the port is taken" : error.message;
      reject(new ReplicaError("ListenFailed", `cannot listen on ${hostname}:${port}: ${reason}`, error));
    };
    server.once("error", failed);
    systemResolver
      .addressesOf(hostname.replace(/^\[|\]$/g, ""))
      .then(([address]) => server.listen(Number(port), address, resolve))
      .catch(failed);
  });
}
