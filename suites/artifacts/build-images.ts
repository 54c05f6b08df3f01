/**
 * Runs the manual's `docker build` commands with buildah, which needs no engine. In place of `node:26-slim`, the base is
 * the Debian files of `.ci/install images` with the archive's Node, so that no image is downloaded. The suite
 * `machines` uses the same base and build context.
 */
import assert from "node:assert/strict";
import { cpSync, mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { examplesRunBy, findInstalled, findOnPath, notInstalled, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import type { Image, Images } from "./container.ts";
import { run, step } from "./steps.ts";

export type Buildah = (...args: readonly string[]) => Promise<string>;

export const BASE = "localhost/base";
export const BUILD_FLAGS: readonly string[] = [
  "--isolation=chroot",
  "--format=docker",
  "--pull-never",
  `--build-arg=BASE=${BASE}`,
];
const QUICK_TAGS = ["quorate", "quorate:etcd-3.6"];

/** Its images are in a temporary folder. */
export function newBuildah(): Buildah {
  const store = tempFolder();
  const storage = ["--storage-driver=vfs", `--root=${store}/root`, `--runroot=${store}/run`];
  return (...args) => run("buildah", [...storage, ...args]);
}

export async function buildImages(archive: string, isQuick: boolean): Promise<Images> {
  const buildah = newBuildah();
  await step("make the base image", () => makeBase(buildah, archive, isQuick));
  let source = isQuick ? [prebuiltContext(installationOf(archive))] : [...caMount(), ROOT];
  const examples = examplesRunBy("suites/artifacts/build-images.ts").map(({ text }) => text);
  const images: Record<string, Image> = {};
  for (const [, args = "", tag = ""] of examples.join("").matchAll(/^docker (build .*--tag (\S+)) \.$/gm)) {
    if (isQuick && !QUICK_TAGS.includes(tag)) continue;
    await step(`build ${tag}`, () => buildah(...args.split(" "), ...BUILD_FLAGS, ...source));
    const { Docker } = JSON.parse(await buildah("inspect", "--type=image", tag)) as { Docker: Pick<Image, "config"> };
    const root = await buildah("mount", await buildah("from", "--pull-never", tag));
    images[tag] = { config: Docker.config, root };
    // Only the first image compiles the package. The cache of layers would not help, because vfs copies each in full.
    if (source.includes(ROOT)) source = [prebuiltContext(join(root, "opt/quorate"))];
  }
  return images;
}

/** Like Node's image, the base has an entry point and a command, which our images must not inherit. */
export async function makeBase(buildah: Buildah, archive: string, isQuick: boolean): Promise<void> {
  const debian = findInstalled("debian/root.tar");
  assert.ok(debian !== undefined, notInstalled("base for the images", "images"));
  const container = await buildah("from", "scratch");
  const root = await buildah("mount", container);
  await run("tar", ["-xf", debian, "-C", root, "--exclude=./dev/*", "--exclude=./usr/share/*"]);
  cpSync(join(archive, "lib/node"), join(root, "usr/local/bin/node"));
  // No package's scripts have run, and Docker's `USER` needs these files.
  writeFileSync(join(root, "etc/passwd"), "root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/home/node:/bin/sh\n");
  writeFileSync(join(root, "etc/group"), "root:x:0:\nnode:x:1000:\n");
  if (!isQuick) {
    cpSync(join(realpathSync(findOnPath("npm")!), "../.."), join(root, "usr/local/lib/npm"), { recursive: true });
    symlinkSync("../lib/npm/bin/npm-cli.js", join(root, "usr/local/bin/npm"));
  }
  const variables = ["PATH=/usr/local/bin:/usr/bin:/bin", ...(isQuick ? [] : ["NODE_EXTRA_CA_CERTS=/run/ca.crt"])];
  const config = ['--entrypoint=["docker-entrypoint.sh"]', "--cmd=node", ...variables.map((one) => `--env=${one}`)];
  await buildah("config", ...config, container);
  await buildah("commit", "--format=docker", "--rm", container, BASE);
}

/** Lets npm in the build trust the CAs that this machine trusts. */
function caMount(): string[] {
  return [`--volume=${process.env["NODE_EXTRA_CA_CERTS"] ?? "/etc/ssl/certs/ca-certificates.crt"}:/run/ca.crt:ro`];
}

/** Lays out the archive's package as the Dockerfile's first stage would. `npm run suite -- install` runs that stage. */
export function installationOf(archive: string): string {
  const installed = join(tempFolder(), "installed");
  const modules = join(installed, "node_modules");
  cpSync(join(archive, "lib/quorate"), join(modules, "quorate"), { recursive: true, verbatimSymlinks: true });
  mkdirSync(join(modules, ".bin"));
  symlinkSync("../quorate/bin/installed.cjs", join(modules, ".bin/quorate"));
  return installed;
}

/** Returns a build context whose first stage only copies this result. */
export function prebuiltContext(installed: string): string {
  const context = tempFolder();
  cpSync(installed, join(context, "installed"), { recursive: true, verbatimSymlinks: true });
  const stages = readFileSync(join(ROOT, "Dockerfile"), "utf8").split(/^(?=FROM )/m);
  const prebuilt = "FROM scratch AS build\nCOPY installed /src/installed\n";
  writeFileSync(join(context, "Dockerfile"), stages.with(1, prebuilt).join(""));
  return context;
}
