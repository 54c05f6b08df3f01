/**
 * `npm run libraries [FOLDER]` packs the client and the raft libraries as packages of their own, for programs that need
 * no server. Their code is taken from the bundles of the whole package.
 */
import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { standaloneDeclarations } from "./package/declarations.ts";
import { replaceFolder } from "./package/replace-folder.ts";
import { ROOT } from "./tidy/repository.ts";

type Library = {
  readonly manifest: object;
  readonly readme: string;
  /** The texts of the files in `dist/`, by name. */
  readonly files: Readonly<Record<string, string>>;
  /** The modules whose declarations it needs. */
  readonly types: readonly string[];
};

const { version, license, engines, dependencies } = JSON.parse(read("package.json"));

/** On Node, `import` gets the CommonJS file too. With a second copy of the code, the package would exceed 2 MB. */
const client: Library = {
  manifest: {
    name: "@quorate/client",
    description: "A client for Quorate and etcd, with watches, locks, elections and queues",
    exports: {
      ".": { browser: "./dist/client-fetch.js", import: "./dist/client.js", default: "./dist/client.cjs" },
      "./fetch": "./dist/client-fetch.js",
      "./package.json": "./package.json",
    },
  },
  readme: "packages/client/README.md",
  files: {
    "client.js": 'export * from "./client.cjs";\n',
    ...built("client.cjs", "client.d.ts", "client.d.cts", "client-fetch.js", "client-fetch.d.ts"),
  },
  types: ["client/library", "client/fetch-library"],
};

const raft: Library = {
  manifest: {
    name: "@quorate/raft",
    description: "The Raft consensus algorithm, and replicated state machines on it",
    exports: { ".": "./dist/raft.js", "./replicate": "./dist/replicate.js", "./package.json": "./package.json" },
    dependencies: { "fs-native-extensions": dependencies["fs-native-extensions"] },
  },
  readme: "packages/raft/README.md",
  files: built("raft.js", "raft.d.ts", "replicate.js", "replicate.d.ts", "node-storage-worker-main.js"),
  types: ["raft/index", "replicate/library"],
};

for (const library of [client, raft]) pack(library, resolve(process.env["INIT_CWD"] ?? "", process.argv[2] ?? ""));

function pack({ manifest, readme, files, types }: Library, destination: string): void {
  using folder = mkdtempDisposableSync(join(tmpdir(), "quorate-library-"));
  const declarations = standaloneDeclarations(
    types.map((module) => `${module}.d.ts`),
    (path) => read(`dist/types/${path}`),
  );
  replaceFolder(
    folder.path,
    new Map([
      ["package.json", `${JSON.stringify({ ...manifest, version, license, engines, type: "module" }, null, 2)}\n`],
      ["README.md", read(readme)],
      ["LICENSE", read("LICENSE")],
      ...Object.entries({ ...files, ...built("types/package.json") }).map(
        ([name, text]) => [`dist/${name}`, text] as const,
      ),
      ...[...declarations].map(([path, text]) => [`dist/types/${path}`, text] as const),
    ]),
  );
  const args = [process.env["npm_execpath"]!, "pack", "--loglevel=error", "--pack-destination", destination];
  execFileSync(process.execPath, args, { cwd: folder.path, stdio: "inherit" });
}

/** Source maps are left out, because they are twice as large as the code. */
function built(...names: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    names.map((name) => [name, read(`dist/${name}`).replace(/^\/\/# sourceMappingURL=.*$/m, "")]),
  );
}

function read(path: string): string {
  return readFileSync(join(ROOT, path), "utf8");
}
