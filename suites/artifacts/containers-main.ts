/** Uses the built images. main.ts starts this program in an empty network namespace, with the images as its argument. */
import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { etcdRelease, request, tempFolder } from "@quorate/testkit";
import { Container, type ContainerSpec, type Image, type Images, runIn } from "./container.ts";
import { NODE_ADDRESS, tryStaticPod } from "./kubeadm.ts";
import { run, step } from "./steps.ts";

const CLIENT_PORT = 2379;
const PATIENT = ["ETCDCTL_DIAL_TIMEOUT=1m", "ETCDCTL_COMMAND_TIMEOUT=1m"];
const GIVEN_URL = "http://given:2379";

/** Whatever else is set, the member must be reachable from outside, on a volume that has the owner of the image's folder. */
async function tryDefaultImage(image: Image): Promise<void> {
  assert.equal(image.config.User, "1000:1000");
  const cases: readonly (readonly [ContainerSpec, advertised: string])[] = [
    [{}, "http://127.0.0.1:2379"],
    [{ args: ["--name=one"], env: ["XDG_CACHE_HOME=/var/lib/quorate/cache"] }, "http://127.0.0.1:2379"],
    [{ env: [`ETCD_ADVERTISE_CLIENT_URLS=${GIVEN_URL}`] }, GIVEN_URL],
    [{ args: ["--config-file=config.yaml"] }, GIVEN_URL],
  ];
  const env = [...PATIENT, `ETCDCTL_ENDPOINTS=${NODE_ADDRESS}:${CLIENT_PORT}`];
  for (const [spec, advertised] of cases) {
    const volume = join(tempFolder(), "volume");
    await run("cp", ["-a", join(image.root, "var/lib/quorate"), volume]);
    writeFileSync(join(volume, "config.yaml"), `advertise-client-urls: ${GIVEN_URL}`);
    const member = new Container(image, { ...spec, volumes: { "/var/lib/quorate": volume } });
    await member.passes(CLIENT_PORT, "/readyz");
    await runIn(image, { env, args: ["put", "greeting", "hello"] });
    assert.equal(await runIn(image, { env, args: ["get", "greeting"] }), "hello");
    assert.ok((await runIn(image, { env, args: ["member", "list"] })).includes(advertised), advertised);
    await member.stop("SIGTERM");
    assert.ok(!existsSync(join(volume, "cache")), "a member that accepts the image's code cache saves none");
  }
}

/** Runs the image's own command, and then what a backup job calls. */
async function tryEtcdImage(image: Image, version: string): Promise<void> {
  assert.deepEqual([image.config.User, image.config.Entrypoint ?? []], ["0", []]);
  const volumes = { "/var/lib/etcd": tempFolder() };
  const exec = (line: string) => runIn(image, { volumes, env: PATIENT, args: `/usr/local/bin/${line}`.split(" ") });
  const member = new Container(image, { volumes });
  await member.passes(CLIENT_PORT, "/readyz");
  assert.equal(JSON.parse((await request(CLIENT_PORT, "GET", "/version")).body).etcdserver, version);
  for (const line of ["etcd --version", "etcdctl version", "etcdutl version"])
    assert.equal(/ersion: (.*)/.exec(await exec(line))?.[1], version, line);
  assert.equal(await exec("etcdctl put greeting hello"), "OK");
  await exec("etcdctl snapshot save saved.db");
  await member.stop("SIGTERM");
  assert.equal(JSON.parse(await exec("etcdutl -w json snapshot status saved.db")).revision, 2);
  await exec("etcdutl --data-dir restored snapshot restore saved.db");
  await exec("etcdutl defrag --data-dir default.etcd");
  assert.equal(await exec("etcdutl hashkv restored"), await exec("etcdutl hashkv default.etcd"));
}

const { images, isQuick } = JSON.parse(process.argv[2]!) as { images: Images; isQuick: boolean };
await run("ip", ["link", "set", "lo", "up"]);
await run("ip", ["address", "add", NODE_ADDRESS, "dev", "lo"]);
for (const [tag, image] of Object.entries(images)) {
  const [, minor] = tag.split(":etcd-");
  await step(`use ${tag}`, () => (minor ? tryEtcdImage(image, etcdRelease(minor).claim) : tryDefaultImage(image)));
}
await tryStaticPod(images["quorate:etcd-3.6"]!, isQuick);
