/** How members are dialled: with TLS or without, with which certificate, and whom to trust. Certificates are read again when their files change. */
import type { ConnectionOptions } from "node:tls";
import type { MemberUrl } from "@quorate/flags";
import { GrpcClient, type Turn } from "@quorate/grpc";
import { renewedTls } from "@quorate/http";
import type { StructuredLogger } from "@quorate/telemetry";
import type { Credentials } from "@quorate/tls";
import type { Dial } from "./node-member-link.ts";
import type { MemberSide } from "./request.ts";

/** For one connection: what node:tls is told of certificates. */
export type MemberCredentials = () => Pick<ConnectionOptions, "cert" | "key" | "ca" | "rejectUnauthorized">;

/** A slow client holds up so much of each of its calls here, and no more. */
const STREAM_WINDOW_BYTES = 256 * 1024;

export function memberCredentials(side: MemberSide, logger: StructuredLogger): MemberCredentials {
  const source: () => Credentials = side.tls === undefined ? () => ({}) : renewedTls(side.tls, logger).dialling;
  const rejectUnauthorized = !side.skipsVerification;
  return () => ({ ...given(source()), rejectUnauthorized });
}

export function memberDial(
  { pings, maxReceiveBytes }: MemberSide,
  credentials: MemberCredentials,
  turn: Turn,
): (endpoint: MemberUrl) => Dial {
  return ({ host, port, secure }) =>
    (events) =>
      new GrpcClient({
        host,
        port,
        ...(secure ? { tls: credentials() } : {}),
        ...events,
        maxReceiveBytes,
        keepalive: pings,
        limits: { streamWindowBytes: STREAM_WINDOW_BYTES },
        turn,
      });
}

function given({ cert, key, ca }: Credentials): Pick<ConnectionOptions, "cert" | "key" | "ca"> {
  return {
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(ca === undefined ? {} : { ca }),
  };
}
