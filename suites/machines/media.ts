/** Builds the files that a part's guests find in /media/suite, because they can download nothing. */
import { chmodSync, cpSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { findInstalled, notInstalled, tempFolder } from "@quorate/testkit";
import {
  BASE,
  BUILD_FLAGS,
  type Buildah,
  installationOf,
  makeBase,
  newBuildah,
  prebuiltContext,
} from "../artifacts/build-images.ts";
import { run } from "../artifacts/steps.ts";
import { ROOT } from "../common/root.ts";
import type { Part } from "./parts.ts";

const FILLERS: Readonly<Record<Part, (media: string) => Promise<void>>> = {
  systemd: addArchives,
  docker: addBuildContext,
  kubernetes: addNodeFiles,
};

/** Returns a folder. */
export async function makeMedia(part: Part): Promise<string> {
  const media = join(tempFolder(), "media");
  mkdirSync(media);
  await FILLERS[part](media);
  return media;
}

async function addArchives(media: string): Promise<void> {
  await packArchive(media);
  // The tools of 0.7.0 run only in their compiled form.
  await packArchive(media, installed("quorate-bb4a519/tools/dist/archive-main.js", "releases"));
}

/** Docker builds the images itself, from the second stage on. */
async function addBuildContext(media: string): Promise<void> {
  const { buildah, context } = await prepareBuild();
  await buildah("push", BASE, `docker-archive:${media}/node.tar:node:26-slim`);
  chmodSync(context, 0o755);
  renameSync(context, join(media, "checkout"));
  cpSync(join(ROOT, "contrib"), join(media, "checkout/contrib"), { recursive: true, filter: isNoSecret });
  cpSync(installed("etcd-3.6/etcd", "etcd"), join(media, "etcd"));
}

/** The images share their base in one archive, which containerd imports. */
async function addNodeFiles(media: string): Promise<void> {
  const { buildah, context, version } = await prepareBuild();
  const layout = join(tempFolder(), "images");
  const save = (image: string, name: string): Promise<string> =>
    buildah("push", "--disable-compression", image, `oci:${layout}:${name}`);
  await buildah("build", "--tag=quorate", ...BUILD_FLAGS, context);
  await save("quorate", `registry.example.com/quorate:${version}`);
  const pause = await buildah("from", "--pull-never", BASE);
  await buildah("config", '--entrypoint=["sleep"]', "--cmd=infinity", pause);
  await buildah("commit", pause, "pause");
  await save("pause", "registry.example.com/pause:1");
  await run("tar", ["-cf", join(media, "images.tar"), "-C", layout, "."]);
  rmSync(layout, { recursive: true });
  for (const name of ["kubelet", "kube-proxy"]) cpSync(installed(`conda/bin/${name}`, "conda"), join(media, name));
}

async function prepareBuild(): Promise<{ buildah: Buildah; context: string; version: string }> {
  const folder = tempFolder();
  const file = await packArchive(folder);
  await run("tar", ["-xzf", file, "-C", folder]);
  const archive = join(folder, basename(file, ".tar.gz"));
  const buildah = newBuildah();
  await makeBase(buildah, archive, true);
  return { buildah, context: prebuiltContext(installationOf(archive)), version: /-v([\d.]+)-/.exec(file)?.[1] ?? "" };
}

/** Returns the archive's path. */
function packArchive(out: string, tool: string = join(ROOT, "tools/archive-main.ts")): Promise<string> {
  const node = installed("node-26/bin/node", "node");
  return run(process.execPath, [tool, "--out", out, "--node", node]);
}

/** A developer's own settings for Compose would send the backup to a real bucket. */
function isNoSecret(path: string): boolean {
  return basename(path) !== ".env";
}

function installed(path: string, part: string): string {
  const found = findInstalled(path);
  if (found === undefined) throw new Error(notInstalled(path, part));
  return found;
}
