import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newMember } from "@quorate/machine";
import { formatSummary } from "./summary.ts";

describe("cli/export/summary", () => {
  const request = { dataDir: "data/n1", to: "/var/lib/my etcd", walDir: undefined };
  const exported = {
    member: newMember({
      id: 0xabcn,
      name: "n1",
      peerUrls: ["http://10.0.0.1:2380"],
      clientUrls: ["http://10.0.0.1:2379"],
    }),
    memberCount: 3,
    clusterId: 0xdefn,
    version: "3.6.0",
    revision: 12,
    keys: 5,
    behind: 0,
  };

  it("prints the member, its data and the command that starts etcd", () => {
    assert.equal(
      formatSummary(request, exported),
      `exported data/n1 to /var/lib/my etcd
  member    abc, n1, one of 3
  cluster   def, version 3.6.0
  revision  12
  keys      5

Only one of the two may run from now on. To start etcd 3.6:

etcd --name n1 \\
  --data-dir '/var/lib/my etcd' \\
  --listen-peer-urls http://10.0.0.1:2380 \\
  --listen-client-urls http://10.0.0.1:2379 \\
  --advertise-client-urls http://10.0.0.1:2379
`,
    );
  });

  it("does not suggest listening on all addresses without TLS", () => {
    const member = newMember({ id: 1n, name: "m", peerUrls: ["http://db-1:2380"], clientUrls: ["http://db-1:2379"] });
    const text = formatSummary(request, { ...exported, member });
    assert.match(
      text,
      /replace ADDRESS with .*--listen-peer-urls http:\/\/ADDRESS:2380 .*urls http:\/\/ADDRESS:2379 /s,
    );
  });

  it("listens on 0.0.0.0 for a host name with TLS, quotes for the shell, and omits unknown values", () => {
    const urls = { peerUrls: ["https://db-1.internal:2380"], clientUrls: ["https://[::1]:2379", "unix:///run/e.sock"] };
    const member = newMember({ id: 1n, name: "it's; $x", ...urls });
    const text = formatSummary(request, { ...exported, member, version: undefined, keys: undefined, behind: 7 });
    assert.match(
      text,
      /which has not agreed on a version yet\n {2}revision {2}12\n {2}log {7}7 more entries, which etcd applies/,
    );
    assert.match(text, /To start etcd \(add the TLS flags\):/);
    assert.match(text, /--name 'it'\\''s; \$x'/);
    assert.match(text, /--listen-peer-urls https:\/\/0\.0\.0\.0:2380 /);
    assert.match(text, /--listen-client-urls 'https:\/\/\[::1\]:2379,unix:\/\/\/run\/e\.sock'/);
    assert.match(text, /--advertise-client-urls 'https:/);
  });
});
