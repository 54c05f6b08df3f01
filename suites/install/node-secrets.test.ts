/** What a user leaves in a checkout must not reach the packages, git or the image's build context. */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { before, describe, it } from "node:test";
import { commandOutput, ownToolchain, packBuilt, tempFolder } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import { buildContextOf } from "./build-context.ts";

const FOLDERS = [
  ...[".", "bin", "contrib", "contrib/prometheus", "dist", "dist/ui", "dist/types", "docs"],
  ...["docs/guides", "docs/images", "docs/reference"],
  ...["packages/raft", "packages/raft/src", "packages/dashboard/src", "tools"],
];
const inEachFolder = (names: readonly string[]): string[] =>
  FOLDERS.flatMap((folder) => names.map((name) => posix.join(folder, name)));

const SECRETS = inEachFolder([
  ...[".env", ".env.production", "aws.env", ".aws/credentials", "identity.txt", "key.txt", "compose.override.yaml"],
  ...[
    "server.key",
    "ca.crt",
    "tls/private.pem",
    "client.p12",
    "id_ed25519",
    "backup.db",
    "backup/changes-1.seg",
    "snapshot.db.age",
  ],
  ...[".env~", "key.txt.bak", ".key.txt.swp", "config.jsonl"],
  ...["m1/member/wal/0.wal", "m1/member/snap/db", "m1/member/backend/0/db.lmdb", "m1/member/history.json"],
]);
/** Git cannot tell these files from a contributor's work, but they must not be shipped either. */
const UNKNOWN = inEachFolder(["secret.yaml", "credentials.json"]);
/** Among the sources, .dockerignore cannot tell a file without an extension from a folder. */
const WITHOUT_EXTENSION = inEachFolder(["password"]);
const NOTES = inEachFolder(["notes.md"]);
const SHIPPED = ["bin/quorate", "contrib/compose.yaml", "docs/guides/deploy.md"];

describe("suites/install/node-secrets", () => {
  const checkout = tempFolder();
  const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(checkout, path)), { recursive: true });
    writeFileSync(join(checkout, path), text);
  };

  before(() => {
    for (const path of [...SECRETS, ...UNKNOWN, ...WITHOUT_EXTENSION, ...NOTES]) write(path, "secret");
    for (const path of [...SHIPPED, ".gitignore", ".dockerignore", "package.json"]) write(path, read(path));
  });

  it("keeps a user's files out of the package", () => {
    assert.deepEqual(packBuilt(ownToolchain(), checkout, tempFolder()).paths.toSorted(), [...SHIPPED, "package.json"]);
  });

  it("keeps secrets and unknown kinds of files out of the build context", () => {
    const sent = buildContextOf(checkout);
    const outsideSources = WITHOUT_EXTENSION.filter((path) => !/^tools\/|\/src\//.test(path));
    assert.deepEqual(
      [...SHIPPED, ...SECRETS, ...UNKNOWN, ...outsideSources].filter((path) => sent.includes(path)),
      SHIPPED,
    );
  });

  it("keeps secrets out of git", async () => {
    await commandOutput("git", ["init", "--quiet", checkout]);
    const list = ["-C", checkout, "ls-files", "--others", "--exclude-per-directory=.gitignore"];
    const offered = (await commandOutput("git", list)).split("\n");
    assert.deepEqual(
      [...SHIPPED, ...SECRETS].filter((path) => offered.includes(path)),
      SHIPPED,
    );
  });
});
