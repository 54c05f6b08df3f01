import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { standaloneDeclarations } from "./declarations.ts";

const WRITTEN: Readonly<Record<string, string>> = {
  "raft/index.d.ts": `export { RawNode } from "./raw-node.ts";\nexport * from "./quorum/joint.ts";\n`,
  "raft/raw-node.d.ts": `import type { Entry } from "@quorate/proto";\nimport type { Socket } from "node:net";\n/** Comes from "afar". */\nexport declare class RawNode {}\n`,
  "raft/quorum/joint.d.ts": `import { X } from "../raw-node.ts";\nexport type Y = import("@quorate/proto").Entry;\n`,
  "proto/index.d.ts": `export * from "./gen/raftpb.ts";\n`,
  "proto/gen/raftpb.d.ts": `export type Entry = {};\n`,
  "proto/never-reached.d.ts": "",
};

describe("tools/package/declarations", () => {
  it("takes what an entry reaches, and lets it name the rest by its place", () => {
    const found = standaloneDeclarations(["raft/index.d.ts"], (path) => WRITTEN[path] ?? assert.fail(path));
    assert.deepEqual(Object.fromEntries(found), {
      "raft/index.d.ts": `export { RawNode } from "./raw-node.js";\nexport * from "./quorum/joint.js";\n`,
      "raft/raw-node.d.ts": `import type { Entry } from "../proto/index.js";\nimport type { Socket } from "node:net";\n/** Comes from "afar". */\nexport declare class RawNode {}\n`,
      "raft/quorum/joint.d.ts": `import { X } from "../raw-node.js";\nexport type Y = import("../../proto/index.js").Entry;\n`,
      "proto/index.d.ts": `export * from "./gen/raftpb.js";\n`,
      "proto/gen/raftpb.d.ts": `export type Entry = {};\n`,
    });
  });

  it("leaves out what is marked internal", () => {
    const kept = ["export declare class A {\n", "    /** Public. */\n    get(): void;\n", "}\n"];
    const constructs = "    /** @internal */\n    constructor(deps: {\n        a: 1;\n    });\n";
    const call = "    /**\n     * @internal Long.\n     */\n    call(): void;\n";
    const text = `${kept[0]}${constructs}${kept[1]}${call}${kept[2]}/** @internal */\nexport declare function f(): void;\n`;
    assert.equal(standaloneDeclarations(["a/index.d.ts"], () => text).get("a/index.d.ts"), kept.join(""));
  });

  it("fails where a declaration that is named was not written", () => {
    const read = (): string => assert.fail("not there");
    assert.throws(() => standaloneDeclarations(["raft/index.d.ts"], read), /not there/);
  });
});
