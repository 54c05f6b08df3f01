/** Which connections a running member accepts, on each port and in both directions. */
import assert from "node:assert/strict";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import * as http2 from "node:http2";
import * as https from "node:https";
import { describe, it, type TestContext } from "node:test";
import { connect } from "node:tls";
import { Metadata } from "@quorate/grpc";
import { enableAuth, get, LabClient, LabMember, newPlace, put, tlsFlags } from "@quorate/harness";
import {
  AuthService,
  encodeUtf8,
  KVService,
  LoadService,
  newAuthRoleAddRequest,
  newAuthRoleGrantPermissionRequest,
  newAuthUserAddRequest,
  newAuthUserGrantRoleRequest,
  newPermission,
  PermissionType,
} from "@quorate/proto";
import { type Certificate, createCertificateAuthority, freePort, request, tempFolder } from "@quorate/testkit";

const HOST = "127.0.0.1";
const authority = createCertificateAuthority("ours");
const stranger = createCertificateAuthority("theirs");

type Owner = { readonly host: string; readonly port: number; readonly ca: string } & Certificate;
type Page = { readonly status: number | undefined; readonly body: string };

async function askHttp1(owner: Owner, method: string, path: string, headers = {}): Promise<Page> {
  const outgoing = https.request({ ...owner, method, path, headers, agent: false }).end();
  const [response] = (await once(outgoing, "response")) as [IncomingMessage];
  return { status: response.statusCode, body: (await response.toArray()).join("") };
}

async function askHttp2({ host, port, ...tls }: Owner, method: string, path: string): Promise<Page> {
  const session = http2.connect(`https://${host}:${port}`, tls);
  const stream = session.request({ ":method": method, ":path": path }, { endStream: true });
  const [headers] = (await once(stream, "response")) as [http2.IncomingHttpHeaders & { readonly ":status": number }];
  const body = (await stream.toArray()).join("");
  session.close();
  return { status: headers[":status"], body };
}

describe("server/node-tls", () => {
  const root = tempFolder();
  const serverFlags = (): string[] => tlsFlags(authority.issue("server"), authority.ca);
  const place = async (name: string): Promise<LabMember> => new LabMember(await newPlace(root, name), "inside");

  const start = async (t: TestContext, name: string, flags: readonly string[]): Promise<LabMember> => {
    const member = await place(name);
    return member.serveFor(t, [`--initial-cluster=${name}=${member.peerUrl}`, ...flags]);
  };

  it("uses the common name of a client's certificate as its user, unless the client has logged in", async (t) => {
    const member = await place("users");
    const { clientPort: port } = member.place;
    const urls = `--listen-client-urls=http://${HOST}:${port},https://${HOST}:${port}`;
    const flags = [`--initial-cluster=users=${member.peerUrl}`, urls, "--bcrypt-cost=4"];
    flags.push(...serverFlags());
    await member.serveFor(t, [...flags, "--client-cert-auth"]);
    const { client } = member;
    const perm = newPermission({ permType: PermissionType.READ, key: encodeUtf8("a") });
    await client.ok(AuthService.roleAdd, newAuthRoleAddRequest({ name: "readers" }));
    await client.ok(AuthService.roleGrantPermission, newAuthRoleGrantPermissionRequest({ name: "readers", perm }));
    await client.ok(AuthService.userAdd, newAuthUserAddRequest({ name: "alice", options: { noPassword: true } }));
    await client.ok(AuthService.userGrantRole, newAuthUserGrantRoleRequest({ user: "alice", role: "readers" }));
    // While auth is disabled, every front names the caller by its certificate.
    const named = (name: string): Owner => ({ host: HOST, port, ca: authority.ca, ...authority.issue(name) });
    for (const [i, ask] of [askHttp1, askHttp2].entries()) {
      await ask(named(`json${i + 1}`), "POST", "/v3/maintenance/status");
      await ask(named(`rest${i + 1}`), "GET", "/kv/a");
    }
    const gateway = new LabClient(port, { tls: { ca: authority.ca, ...authority.issue("gateway") } });
    await gateway.ok(KVService.range, get("a"), { metadata: Metadata.of([["grpcgateway-accept", "*/*"]]) });
    gateway.close();
    const { members } = await client.ok(LoadService.report, { cluster: false, limit: 0 });
    const names = members[0]!.load!.users!.rows.map(({ name }) => Buffer.from(name!.text).toString());
    assert.deepEqual(names.sort(), ["", "gateway", "json1", "json2", "rest1", "rest2"]);

    await enableAuth(client, "r");
    const unnamed = await askHttp1(named("root"), "POST", "/v3/auth/user/list", { "quorate-ignore-common-name": true });
    assert.match(unnamed.body, /user name is empty/);
    const { token } = await client.ok(AuthService.authenticate, { name: "root", password: "r" });
    const read = async (name: string, key: string, fields: readonly (readonly [string, string])[] = []) => {
      const tls = { ca: authority.ca, ...authority.issue(name) };
      const caller = new LabClient(port, { tls });
      const { status } = await caller.call(KVService.range, get(key), { metadata: Metadata.of(fields) });
      caller.close();
      return status.message;
    };
    const denied = "etcdserver: permission denied";
    assert.deepEqual(
      [await read("alice", "a"), await read("alice", "b"), await read("bob", "a")],
      ["", denied, denied],
    );
    assert.equal(await read("alice", "b", [["token", token]]), "");
    // A proxy's certificate does not identify a user.
    const proxied = await read("alice", "a", [["grpcgateway-accept", "application/json"]]);
    const nobody = "etcdserver: user name is empty";
    assert.equal(proxied, nobody);
    // REST uses the common name too. The JSON gateway refuses it.
    const owner = { host: HOST, port, ca: authority.ca, ...authority.issue("alice") };
    const ignored = "CommonName of client sending a request against gateway will be ignored and not used as expected\n";
    for (const ask of [askHttp1, askHttp2]) {
      assert.equal((await ask(owner, "GET", "/kv/a")).status, 404);
      assert.equal((await ask(owner, "GET", "/kv/b")).status, 403);
      assert.deepEqual(await ask(owner, "POST", "/v3/kv/range"), { status: 400, body: ignored });
    }
    // A CA file alone requires certificates, but does not map them to users.
    await member.stop();
    await member.start(flags);
    await member.wait(
      "nobody is known by a certificate",
      async () => (await read("alice", "a")) === nobody || undefined,
    );
  });

  it("serves http and https on one port, and requires certificates for https", async (t) => {
    const member = await place("both");
    const { clientPort: port } = member.place;
    await member.serveFor(t, [
      `--initial-cluster=both=${member.peerUrl}`,
      `--listen-client-urls=http://${HOST}:${port},https://${HOST}:${port}`,
      ...serverFlags(),
    ]);
    await member.client.ok(KVService.put, put("a", "1"));
    const read = async (pair: Partial<Certificate>): Promise<number> => {
      const client = new LabClient(port, { tls: { ca: authority.ca, ...pair } });
      const { status } = await client.call(KVService.range, get("a"));
      client.close();
      return status.code;
    };
    assert.equal(await read(authority.issue("client")), 0);
    assert.equal(await read(stranger.issue("client")), 14);
    assert.equal(await read({}), 14);
    assert.equal((await request(port, "GET", "/version")).status, 200);
    assert.equal(await page(port, authority.issue("client")), 200);
    await member.logged("rejected connection on client endpoint");
    for (const how of ["securely", "insecurely; this is strongly discouraged!"]) {
      await member.logged(`"serving client traffic ${how}","traffic":"grpc+http","address":"${HOST}:${port}"`);
    }
  });

  it("serves HTTP endpoints over http and https on a separate port", async (t) => {
    const port = await freePort();
    const urls = `--listen-client-http-urls=http://${HOST}:${port},https://${HOST}:${port}`;
    await start(t, "pages", [urls, ...serverFlags()]);
    assert.equal((await request(port, "GET", "/version")).status, 200);
    assert.equal(await page(port, authority.issue("client")), 200);
    assert.equal(await page(port, stranger.issue("client")), "refused");
  });

  it("serves metrics over https only to clients whose certificate matches their address", async (t) => {
    const port = await freePort();
    const pair = serverFlags();
    await start(t, "metrics", [`--listen-metrics-urls=https://${HOST}:${port}`, ...pair]);
    assert.equal(await page(port, authority.issue("client"), "/metrics"), 200);
    const elsewhere = authority.issue("client", { hosts: [], ipv4: ["10.1.2.3"] });
    assert.equal(await page(port, elsewhere, "/metrics"), "refused");
  });

  it("speaks TLS 1.3 whatever suites are listed", async (t) => {
    const port = await freePort();
    const suites = "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    const pair = serverFlags();
    await start(t, "suites", [suites, `--listen-metrics-urls=https://${HOST}:${port}`, ...pair]);
    const talk = (options: object): Promise<string | null> =>
      new Promise((resolve, reject) => {
        const socket = connect({ host: HOST, port, ca: authority.ca, ...authority.issue("client"), ...options });
        socket.on("error", reject);
        socket.on("secureConnect", () => {
          resolve(`${socket.getProtocol()} ${socket.getCipher().name}`);
          socket.destroy();
        });
      });
    assert.match((await talk({})) ?? "", /^TLSv1.3 /);
    assert.equal(await talk({ maxVersion: "TLSv1.2" }), "TLSv1.2 ECDHE-ECDSA-AES128-GCM-SHA256");
  });

  it("logs once on both sides why members cannot reach each other", async (t) => {
    const members = [await place("a"), await place("b")];
    const urls = members.map(({ place: { peerPort } }) => `https://${HOST}:${peerPort}`);
    const pairs = [authority.issue("a"), stranger.issue("b")];
    for (const [i, member] of members.entries()) {
      await member.start([
        `--initial-cluster=a=${urls[0]},b=${urls[1]}`,
        `--listen-peer-urls=${urls[i]}`,
        `--initial-advertise-peer-urls=${urls[i]}`,
        ...tlsFlags(pairs[i]!, authority.ca, "peer-"),
      ]);
      t.after(() => member.stop());
    }
    const [a, b] = members as [LabMember, LabMember];
    const unknown = "tls: failed to verify certificate: x509: certificate signed by unknown authority";
    const said = (member: LabMember, line: string): number => member.log.split(line).length - 1;
    const lines: readonly (readonly [LabMember, string])[] = [
      [a, `"cannot reach peer","peer-url":"${urls[1]}","error":"${unknown}"`],
      [b, `"cannot reach peer","peer-url":"${urls[0]}","error":"remote error: tls: unknown ca"`],
      [a, `"rejected connection on peer endpoint","remote-addr":"${HOST}","error":"${unknown}"`],
      [b, `"rejected connection on peer endpoint","remote-addr":"${HOST}","error":"tls: the client hung up `],
    ];
    for (const [member, line] of lines) await member.logged(line);
    await a.wait("many dials to fail", () => {
      const failures = members.map(({ running }) => {
        if (running.kind !== "inside") return 0;
        const { transport, machine, memberId } = running.server.member;
        const other = machine.parts.cluster.list().find(({ id }) => id !== memberId);
        return other === undefined ? 0 : (transport.stats(other.id)?.failures ?? 0);
      });
      return failures.every((count) => count > 20) ? true : undefined;
    });
    for (const [member, line] of lines) assert.equal(said(member, line), 1, line);
  });
});

/** The status of an https request, or "refused". */
function page(port: number, pair: Certificate, path = "/version"): Promise<number | "refused"> {
  return new Promise((resolve) => {
    const asked = https.get({ host: HOST, port, path, ca: authority.ca, ...pair, agent: false }, (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    });
    asked.on("error", () => resolve("refused"));
  });
}
