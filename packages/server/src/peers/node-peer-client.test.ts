import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import * as https from "node:https";
import { join } from "node:path";
import { describe, it } from "node:test";
import type { TLSSocket } from "node:tls";
import { createLogger } from "@quorate/telemetry";
import { createCertificateAuthority, listenOnLoopback, tempFolder } from "@quorate/testkit";
import { createConfigHost } from "../config/node-config-host.ts";
import { readConfig } from "../config/read-config.ts";
import { peerTlsOf } from "../member/node-options.ts";
import { PeerClient } from "./node-peer-client.ts";

const SILENT = createLogger({ level: "fatal", format: "json" }, { sink: { write: () => {} }, wallMs: () => 0 });

describe("server/peers/node-peer-client", () => {
  it("trusts the given CAs, also without a key pair, or else the system's CAs", async (t) => {
    const serve = async (authority): Promise<string> => {
      const pair = authority.issue("peer", { hosts: ["example.com"], ipv4: ["127.0.0.1"] });
      const server = https.createServer(pair, (_request, response) => response.end("fine"));
      t.after(() => server.close());
      return `https://127.0.0.1:${await listenOnLoopback(server)}`;
    };
    const dir = tempFolder();
    const [[file, system], [otherFile, other]] = ["system", "other"].map((name) => {
      const authority = createCertificateAuthority(name);
      writeFileSync(join(dir, `${name}.pem`), authority.ca);
      return [join(dir, `${name}.pem`), authority];
    });
    // Node reads the system's CAs once.
    process.env["SSL_CERT_FILE"] = file;
    let url = await serve(other);
    const ask = async (...flags: string[]): Promise<number | undefined> => {
      const reading = readConfig(flags, {}, createConfigHost("0"));
      assert.equal(reading.kind, "run");
      const client = new PeerClient(reading.kind === "run" ? peerTlsOf(reading.config, SILENT) : undefined);
      const reply = await client.ask({ method: "GET", url, path: "/members", timeoutMs: 60_000 });
      client.close();
      return reply?.status;
    };
    assert.equal(await ask(), undefined);
    assert.equal(await ask(`--peer-trusted-ca-file=${otherFile}`), 200);
    url = await serve(system);
    assert.equal(await ask(), 200);

    // Peers from DNS need the domain, unless there is a CA file or the member has started before.
    const foreign = ["--discovery-srv=example.org", `--data-dir=${dir}`];
    assert.equal(await ask("--discovery-srv=example.com", `--data-dir=${dir}`), 200);
    assert.equal(await ask(...foreign), undefined);
    assert.equal(await ask(...foreign, `--peer-trusted-ca-file=${file}`), 200);
    mkdirSync(join(dir, "member/wal"), { recursive: true });
    writeFileSync(join(dir, "member/wal/0000000000000000-0000000000000000.wal"), "");
    assert.equal(await ask(...foreign), 200);
  });

  it("presents its client certificate if it has one", async (t) => {
    const authority = createCertificateAuthority("ca");
    const options = { ...authority.issue("peer"), ca: authority.ca, requestCert: true };
    const server = https.createServer(options, ({ socket }, response) => {
      response.end((socket as TLSSocket).getPeerX509Certificate()?.subject);
    });
    const url = `https://127.0.0.1:${await listenOnLoopback(server)}`;
    const dir = tempFolder();
    t.after(() => server.close());
    writeFileSync(join(dir, "ca"), authority.ca);
    const pair = (name: string, prefix: string): string[] => {
      for (const [kind, text] of Object.entries(authority.issue(name)))
        writeFileSync(join(dir, `${name}.${kind}`), text);
      return ["cert", "key"].map((kind) => `--peer-${prefix}${kind}-file=${join(dir, `${name}.${kind}`)}`);
    };
    const own = [`--peer-trusted-ca-file=${join(dir, "ca")}`, ...pair("both", "")];
    for (const [flags, shown] of [
      [own, "CN=both"],
      [[...own, ...pair("dialling", "client-")], "CN=dialling"],
    ] as const) {
      const reading = readConfig(flags, {}, createConfigHost("0"));
      assert.ok(reading.kind === "run");
      const client = new PeerClient(peerTlsOf(reading.config, SILENT));
      const reply = await client.ask({ method: "GET", url, path: "/", timeoutMs: 60_000 });
      client.close();
      assert.equal(new TextDecoder().decode(reply?.body), shown);
    }
  });
});
