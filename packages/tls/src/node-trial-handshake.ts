/**
 * Finds out whether members would accept a certificate. Key usages, name constraints and key sizes have too many rules
 * to check a second time, so this runs the members' own handshake, over a pair of streams in memory.
 */
import type { Socket } from "node:net";
import { duplexPair } from "node:stream";
import { connect } from "node:tls";
import { tlsReason } from "./certificate-errors.ts";
import { CertificateRules } from "./node-certificate-rules.ts";
import { clientOptions, handshakeOf } from "./node-context.ts";
import { runHandshake } from "./node-handshake.ts";
import type { KeyPair } from "./node-key-pair.ts";

export type TrialRole =
  /** Without a host, the certificate's names are not checked. */
  | { readonly side: "server"; readonly host: string | undefined }
  /** Without common names, any is allowed. */
  | { readonly side: "client"; readonly commonNames: readonly string[] };

/** Returns why the other side, which trusts `ca`, refuses the certificate in this role. */
export async function trialHandshake(pair: KeyPair, ca: string, role: TrialRole): Promise<string | undefined> {
  const [clientEnd, serverEnd] = duplexPair();
  const credentials = { ...pair, ca };
  const host = role.side === "server" ? role.host : undefined;
  const rules = role.side === "client" ? new CertificateRules(role) : undefined;
  try {
    return await new Promise((resolve, reject) => {
      const server = handshakeOf({ ...credentials, requestCert: role.side === "client" }, []);
      const client = connect({
        ...clientOptions(credentials),
        ...(host === undefined ? { checkServerIdentity: () => undefined } : { host }),
        socket: clientEnd,
        rejectUnauthorized: role.side === "server",
      });
      for (const stream of [client, clientEnd, serverEnd]) stream.on("error", reject);
      // The client's verdict on the server is known when this byte has arrived.
      client.once("data", () => resolve(undefined));
      const accepted = (socket: Socket): void => void socket.on("error", reject).write(".");
      runHandshake(serverEnd as Socket, { ...server, rules }, { accepted, refused: resolve });
    });
  } catch (error) {
    return tlsReason(error as Error);
  }
}
