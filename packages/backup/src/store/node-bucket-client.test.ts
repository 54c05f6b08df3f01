/** Tests credentials and proxies against servers on loopback, which respond to every request with an empty bucket. */
import assert from "node:assert/strict";
import { renameSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { connect } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { beforeEach, describe, it, type TestContext } from "node:test";
import { type Certificate, createCertificateAuthority, listenOnLoopback, tempFolder } from "@quorate/testkit";
import { openStore } from "./node-open-store.ts";

const EMPTY = "<ListBucketResult><Name>b</Name><IsTruncated>false</IsTruncated></ListBucketResult>";
const ROLE =
  "<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>role</AccessKeyId>" +
  "<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>" +
  "</Credentials></AssumeRoleResult></AssumeRoleResponse>";
const { env } = process;

async function serve(t: TestContext, tls?: Certificate) {
  const requests: IncomingMessage[] = [];
  const handle = (request: IncomingMessage, response: ServerResponse): void => {
    requests.push(request);
    request.resume().on("end", () => response.end({ GET: EMPTY, POST: ROLE }[request.method!]));
  };
  const server = tls === undefined ? createServer(handle) : createTlsServer(tls, handle);
  const port = await listenOnLoopback(server);
  t.after(() => server.close().closeAllConnections());
  const keys = () => requests.map(({ headers }) => /Credential=(\w+)/.exec(headers.authorization ?? "")?.[1]);
  return { server, port, requests, keys, url: `${tls ? "https" : "http"}://127.0.0.1:${port}` };
}

async function open(t: TestContext, endpoint: string) {
  env["AWS_ENDPOINT_URL"] = endpoint;
  const store = await openStore("s3://bucket/p");
  t.after(() => store.close());
  return store;
}

function saveKey(key: string): void {
  const path = env["AWS_SHARED_CREDENTIALS_FILE"]!;
  writeFileSync(`${path}.new`, key && `[default]\naws_access_key_id=${key}\naws_secret_access_key=secret\n`);
  renameSync(`${path}.new`, path);
}

describe("backup/node-bucket-client", () => {
  beforeEach(() => {
    for (const name of Object.keys(env)) if (/^AWS_|_proxy$/i.test(name)) delete env[name];
    const dir = tempFolder();
    Object.assign(env, {
      AWS_REGION: "us-east-1",
      AWS_MAX_ATTEMPTS: "1",
      AWS_EC2_METADATA_DISABLED: "true",
      AWS_CONFIG_FILE: join(dir, "config"),
      AWS_SHARED_CREDENTIALS_FILE: join(dir, "credentials"),
    });
    saveKey("first");
  });

  it("uses a rotated credentials file, also after it was empty for a moment", async (t) => {
    const s3 = await serve(t);
    const store = await open(t, s3.url);
    await store.list();
    saveKey("other");
    await store.list();
    assert.deepEqual(s3.keys(), ["first", "other"]);
    saveKey("");
    await assert.rejects(store.list(), /set AWS_ACCESS_KEY_ID/);
    saveKey("third");
    await store.child("c").list();
    assert.equal(s3.keys().at(-1), "third");
  });

  it("sends requests to HTTP_PROXY, even for loopback, unless NO_PROXY has the host", async (t) => {
    const [s3, proxy] = [await serve(t), await serve(t)];
    // A URL's scheme may be in upper case.
    env["HTTP_PROXY"] = proxy.url.toUpperCase();
    const store = await open(t, s3.url);
    for (const name of ["a", "b"]) await store.write(name, Buffer.from("text"));
    const targets = proxy.requests.map(({ url }) => url?.split("?")[0]);
    assert.deepEqual(targets, [`${s3.url}/bucket/p/a`, `${s3.url}/bucket/p/b`]);
    env["NO_PROXY"] = "127.0.0.0/8";
    await (await open(t, s3.url)).list();
    assert.deepEqual([proxy.requests.length, s3.requests.length], [2, 1]);
  });

  it("assumes a role through the proxy, and only once", async (t) => {
    const [s3, proxy] = [await serve(t), await serve(t)];
    writeFileSync(env["AWS_CONFIG_FILE"]!, "[profile r]\nrole_arn=arn:aws:iam::1:role/r\nsource_profile=default\n");
    Object.assign(env, { HTTP_PROXY: proxy.url, AWS_PROFILE: "r" });
    const store = await open(t, s3.url);
    await store.list();
    await store.list();
    assert.deepEqual([proxy.keys(), s3.keys()], [["first", "role", "role"], []]);
  });

  it("logs in to HTTPS_PROXY, and verifies the service in the tunnel with AWS_CA_BUNDLE", async (t) => {
    const { ca, issue } = createCertificateAuthority("ca");
    const [s3, proxy] = [await serve(t, issue("s3")), await serve(t)];
    const tunnels: string[] = [];
    proxy.server.on("connect", ({ url, headers }, socket) => {
      tunnels.push(`${url} ${headers["proxy-authorization"]}`);
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
      pipeline(socket, connect(s3.port, "127.0.0.1"), socket, () => {});
    });
    env["https_proxy"] = `user:p%40ss@127.0.0.1:${proxy.port}`;
    await assert.rejects((await open(t, s3.url)).list(), /certificate/);
    assert.deepEqual(tunnels, [`127.0.0.1:${s3.port} Basic ${btoa("user:p@ss")}`]);
    env["AWS_CA_BUNDLE"] = join(tempFolder(), "ca.pem");
    writeFileSync(env["AWS_CA_BUNDLE"], ca);
    await (await open(t, s3.url)).list();
    assert.deepEqual([tunnels.length, s3.keys()], [2, ["first"]]);
  });
});
