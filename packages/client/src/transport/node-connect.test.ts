import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { createServer } from "node:tls";
import { promisify } from "node:util";
import { ETCD_RELEASES, initialCluster, LabMember, newPlace } from "@quorate/harness";
import {
  collectWarnings,
  createCertificateAuthority,
  DnsServer,
  freePort,
  listenOnLoopback,
  tempFolder,
  until,
} from "@quorate/testkit";
import { type ConnectOptions, connect, createClient } from "../library.ts";
import { resolveSrv } from "./node-connect.ts";

const WITHIN_MS = 60_000;
const authority = createCertificateAuthority("ca");
const { ca } = authority;
const trusted = { ca, ...authority.issue("app") };
const stranger = createCertificateAuthority("other");
const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === "::1"));
const SERVERS = [
  { minor: "", program: undefined, skip: false },
  ...ETCD_RELEASES.filter(({ minor }) => minor !== "3.6"),
];

/** Writes and reads a key, and returns the URLs of the endpoints. */
async function use(options: ConnectOptions): Promise<string[]> {
  const db = await connect({ connectTimeoutMs: WITHIN_MS, timeoutMs: WITHIN_MS, sync: false, ...options });
  try {
    await db.put("key", "value");
    assert.equal((await db.get("key"))?.text(), "value");
    return db.endpoints.map(({ url }) => url);
  } finally {
    await db.close();
  }
}

/** Waits until a connection attempt has failed with this explanation. */
async function fails(options: ConnectOptions, explanation: RegExp): Promise<void> {
  const problems = new Set<string>();
  const db = createClient({ ...options, onEndpointChange: ({ problem, state }) => problems.add(problem || state) });
  try {
    const seen = (): string => `${explanation} in ${JSON.stringify([...problems])}`;
    await until(
      () => problems.has("ready") || [...problems].some((problem) => explanation.test(problem)),
      seen,
      30_000,
    );
    assert.ok(!problems.has("ready"), "it connected");
  } finally {
    await db.close();
  }
}

for (const { minor, program, skip } of SERVERS) {
  describe(`client/transport/node-connect with ${minor === "" ? "Quorate" : `etcd ${minor}`}`, { skip }, () => {
    const folder = tempFolder();
    const [socket, tlsSocket] = [`unix://${folder}/plain:1`, `unixs://${folder}/tls:1`];
    let member: LabMember;
    let dns: DnsServer;
    let [plain, secure, ipv6] = [0, 0, 0];
    const srv = (domain: string, more = {}) => ({ domain, nameServers: [dns.address], ...more });

    before(async () => {
      const place = await newPlace(folder, "default");
      [plain, secure, ipv6] = [place.clientPort, await freePort(), await freePort()];
      const pair = authority.issue("member", { hosts: ["localhost", "example.test"], ipv4: ["127.0.0.1", "::1"] });
      for (const [name, text] of Object.entries({ ca, ...pair })) writeFileSync(join(folder, name), text);
      const urls = [`http://127.0.0.1:${plain}`, `https://127.0.0.1:${secure}`, "unix://plain:1", "unixs://tls:1"];
      member = new LabMember(place, "spawned", program, { spawn: { cwd: folder } });
      await member.start([
        initialCluster([place]),
        `--listen-client-urls=${[...urls, ...(hasIpv6 ? [`https://[::1]:${ipv6}`] : [])].join()}`,
        ...["--cert-file=cert", "--key-file=key", "--trusted-ca-file=ca", "--client-cert-auth"],
      ]);
      const at = (port: number) => [{ name: "localhost", port, priority: 0, weight: 0 }];
      dns = await DnsServer.start({
        "_etcd-client-ssl._tcp.example.test": at(secure),
        "_etcd-client._tcp.example.test": at(plain),
        "_etcd-client-blue._tcp.example.test": at(plain),
        "_etcd-client-ssl._tcp.other.test": at(secure),
      });
      await member.ready();
    });
    after(async () => {
      dns.close();
      await member.dispose();
    });

    it("connects with a client certificate, by address and by name", async () => {
      assert.deepEqual(await use({ endpoints: `127.0.0.1:${secure}`, tls: trusted }), [`https://127.0.0.1:${secure}`]);
      await use({ endpoints: `localhost:${secure}`, tls: { ...trusted, ca: Buffer.from(ca) } });
      await use({ endpoints: `localhost:${secure}`, tls: { ...trusted, ca: undefined, insecureSkipVerify: true } });
    });

    it("connects to unix sockets", async () => {
      await use({ endpoints: socket });
      await use({ endpoints: tlsSocket, tls: trusted });
    });

    it("connects over IPv6", { skip: !hasIpv6 && "no IPv6 on loopback" }, async () => {
      await use({ endpoints: `[::1]:${ipv6}`, tls: trusted });
    });

    it("says why a connection fails", async () => {
      const endpoints = `127.0.0.1:${secure}`;
      await fails({ endpoints, tls: { ...trusted, ca: stranger.ca } }, /not signed by a trusted CA/);
      await fails({ endpoints, tls: { ca } }, /requires a trusted client certificate/);
      await fails(
        { endpoints, tls: { ca, ...stranger.issue("app") } },
        /client certificate is not (from a CA|accepted)/,
      );
      const early = authority.issue("app", undefined, { fromMs: Date.UTC(2048, 0), untilMs: Date.UTC(2049, 0) });
      await fails({ endpoints, tls: { ca, ...early } }, /client certificate is not valid before 2048-01-01 00:00 UTC/);
      await fails({ endpoints, tls: { ...trusted, serverName: "wrong.test" } }, /wrong\.test.*example\.test/);
      await fails({ endpoints, tls: { ...trusted, serverName: "127.0.0.9" } }, /127\.0\.0\.9/);
      await fails({ endpoints }, /does it need https/);
      await fails({ endpoints: `127.0.0.1:${plain}`, tls: trusted }, /use TLS/);
      await fails({ endpoints: `${socket}-missing` }, /ENOENT.*missing/);
    });

    it("reads renewed certificates for the next connection", async () => {
      const expired = { ca, ...authority.issue("app", undefined, { untilMs: Date.now() - 1_000 }) };
      await fails(
        { endpoints: `127.0.0.1:${secure}`, tls: expired },
        /client certificate has expired .* UTC\): renew it/,
      );
      let current = expired;
      const onEndpointChange = (): void => {
        current = trusted;
      };
      await use({ endpoints: `127.0.0.1:${secure}`, tls: () => current, onEndpointChange });
    });

    it("finds endpoints in SRV records", async () => {
      const [withTls, without] = [`https://localhost:${secure}`, `http://localhost:${plain}`];
      assert.deepEqual(await use({ srv: srv("example.test") }), [withTls, without]);
      assert.deepEqual(await use({ srv: srv("example.test", { serviceName: "blue" }) }), [without]);
      assert.deepEqual(await use({ srv: srv("example.test."), tls: () => trusted }), [withTls]);
      await assert.rejects(use({ srv: srv("example.test", { serviceName: "blue" }), tls: trusted }), /none uses TLS/);
      await assert.rejects(use({ srv: srv("none.test") }), { code: "Unavailable", message: /_tcp.none.test: no such/ });
    });

    it("requires the domain in a certificate, unless DNS is trusted", async () => {
      await fails(await resolveSrv({ srv: srv("other.test"), tls: trusted }), /other\.test.*example\.test/);
      await use({ srv: srv("other.test", { insecure: true }), tls: trusted });
    });

    it("trusts NODE_EXTRA_CA_CERTS, and lets the process exit after close", async () => {
      const options = {
        endpoints: `127.0.0.1:${secure}`,
        tls: { ...trusted, ca: undefined },
        connectTimeoutMs: WITHIN_MS,
      };
      const program = `import { connect } from ${JSON.stringify(import.meta.resolve("../library.ts"))};
        await (await connect(${JSON.stringify(options)})).close();`;
      const env = { ...process.env, NODE_EXTRA_CA_CERTS: join(folder, "ca") };
      await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program], { env });
    });
  });
}

describe("client/transport/node-connect", () => {
  it("lets the process exit although a TLS handshake never ends", async () => {
    // This timer is shorter than a server's wait for a peer to read, and far longer than the client needs.
    const program = `import { connect } from ${JSON.stringify(import.meta.resolve("../library.ts"))};
      import { createServer } from "node:net";
      const silent = createServer((socket) => socket.unref()).listen(0, "127.0.0.1", async () => {
        await connect({ endpoints: "https://127.0.0.1:" + silent.address().port, connectTimeoutMs: 100 }).catch(() => {});
        silent.unref();
        setTimeout(() => process.exit(1), 15_000).unref();
      });`;
    await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program]);
  });

  it("sends a name as SNI, and never an address", async (t) => {
    const names: unknown[] = [];
    const pair = authority.issue("member", { hosts: ["localhost", "example.test"], ipv4: ["127.0.0.1"] });
    const server = createServer(pair, (socket) => {
      names.push(socket.servername);
      socket.destroy();
    });
    const port = await listenOnLoopback(server);
    const { warnings, stop } = collectWarnings();
    t.after(() => void [stop(), server.close()]);
    for (const [host, serverName, sent] of [
      ["localhost", undefined, "localhost"],
      ["127.0.0.1", undefined, false],
      ["127.0.0.1", "example.test", "example.test"],
      ["127.0.0.1", "127.0.0.1", false],
    ] as const) {
      names.length = 0;
      const db = createClient({ endpoints: `${host}:${port}`, tls: { ca, serverName } });
      t.after(() => db.close());
      await until(() => names.includes(sent), `SNI ${sent}`);
      await db.close();
    }
    assert.deepEqual(warnings, []);
  });

  it("gives up on a silent name server at its timeout or signal", async (t) => {
    const dns = await DnsServer.start({});
    t.after(() => dns.close());
    dns.silent.add("_etcd-client").add("_etcd-client-ssl");
    const srv = { domain: "example.test.", nameServers: [dns.address] };
    await assert.rejects(connect({ srv, connectTimeoutMs: 20 }), { code: "Unavailable", message: /within 20 ms/ });
    await assert.rejects(connect({ srv, signal: AbortSignal.timeout(1) }), { code: "Aborted" });
  });

  it("names a bad option", async () => {
    for (const [options, message] of [
      [{ tls: { ca: "/etc/ca.pem" } }, /not a file name/],
      [{ tls: { cert: trusted.cert } }, /go together/],
      [{ tls: { cert: trusted.cert, key: stranger.issue("app").key } }, /tls\.key/],
      [{ tls: { ca }, endpoints: "http://127.0.0.1:1" }, /no endpoint uses TLS/],
      [{ srv: "https://example.test" }, /domain name/],
      [{ srv: "example.test", endpoints: "127.0.0.1:1" }, /either endpoints or srv/],
      [{ srv: { domain: "example.test", nameServers: ["dns"] } }, /nameServers/],
    ] as const)
      await assert.rejects(connect(options), { code: "InvalidArgument", message });
    assert.throws(() => createClient({ srv: "example.test" }), /use connect/);
  });
});
