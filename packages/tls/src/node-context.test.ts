import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import * as tls from "node:tls";
import { createCertificateAuthority, listenOnLoopback } from "@quorate/testkit";
import { clientOptions } from "./index.ts";

const HOST = "127.0.0.1";
const authority = createCertificateAuthority("ca");
const other = createCertificateAuthority("other");

/** Why a client does not trust a server with these names; undefined if it does. */
async function refusal(
  t: TestContext,
  names: { readonly hosts: readonly string[]; readonly ipv4: readonly string[] },
  { host = HOST, ca = authority.ca, subject = "x", issuer = authority } = {},
): Promise<string | undefined> {
  const server = tls.createServer(issuer.issue(subject, names), (socket) => socket.destroy());
  server.on("tlsClientError", () => {});
  t.after(() => server.close());
  const port = await listenOnLoopback(server);
  const socket = tls.connect({ port, host: HOST, ...clientOptions({ ca }), servername: host === HOST ? "" : host });
  t.after(() => socket.destroy());
  return new Promise((resolve) => {
    socket.on("secureConnect", () => resolve(undefined));
    socket.on("error", ({ message }) => resolve(message));
  });
}

describe("tls/node-context, whom a client trusts", () => {
  it("identifies a server by its alternative names, never by the common name", async (t) => {
    const none = { hosts: [], ipv4: [] };
    assert.equal(await refusal(t, { hosts: ["localhost"], ipv4: [] }, { host: "localhost" }), undefined);
    assert.equal(await refusal(t, { hosts: [], ipv4: [HOST] }), undefined);
    assert.match((await refusal(t, none, { host: "localhost", subject: "localhost" })) ?? "", /legacy Common Name/);
    const address = { hosts: [], ipv4: [HOST] };
    assert.match((await refusal(t, address, { host: "localhost", subject: "localhost" })) ?? "", /altnames/);
  });

  it("trusts only the given CAs, and none if the list is empty", async (t) => {
    const names = { hosts: [], ipv4: [HOST] };
    assert.match((await refusal(t, names, { ca: other.ca })) ?? "", /issuer|verify/);
    assert.match((await refusal(t, names, { ca: "" })) ?? "", /issuer|verify/);
    assert.equal(await refusal(t, names, { ca: `${other.ca}\n${authority.ca}` }), undefined);
    const issuer = authority.delegate("branch");
    assert.equal(await refusal(t, names, { ca: issuer.ca, issuer }), undefined);
    assert.match((await refusal(t, names, { issuer })) ?? "", /issuer|verify/);
  });
});
