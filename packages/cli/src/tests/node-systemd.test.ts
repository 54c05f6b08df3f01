/** A member's notifications to systemd, through systemd's own command and a real notify socket. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { LabCluster, LabMember } from "@quorate/harness";
import { createLogger, notifySystemd } from "@quorate/telemetry";
import { freePort, skipWithoutLinux, tempFolder, until } from "@quorate/testkit";

/** Node has no such sockets. Prints each message as a line, and closes passed descriptors, as senders expect. */
const LISTENER = `
import socket, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind(sys.argv[1].replace("@", "\\0", 1) if sys.argv[1][0] == "@" else sys.argv[1])
print("bound", flush=True)
while True: print(s.recv(4096).decode(), flush=True)
`;

const skip = skipWithoutLinux("systemd-notify and python3", ["sh", "-c", "systemd-notify --version && python3 -V"]);

describe("cli/node-systemd", () => {
  const root = tempFolder();

  const listen = async (t: TestContext, address: string): Promise<() => string[]> => {
    const listener: ChildProcess = spawn("python3", ["-c", LISTENER, address], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    t.after(() => listener.kill());
    let heard = "";
    listener.stdout?.on("data", (chunk) => {
      heard += chunk;
    });
    await until(() => heard.startsWith("bound\n"), "the socket", WITHIN_MS);
    // The command asks for a sign that it was read.
    return () => heard.split("\n").filter((line) => line !== "bound" && line !== "BARRIER=1" && line !== "");
  };

  for (const [kind, address] of [
    ["a path", () => join(root, "notify")],
    ["a name", () => `@quorate-${process.pid}`],
  ] as const)
    it(`is notified at ${kind} when a member is ready and when it stops`, { skip }, async (t) => {
      const all = await listen(t, address());
      // On a busy machine the start is long enough to ask for more time, and to show a status line.
      const heard = () => all().filter((word) => !/^(EXTEND_TIMEOUT_USEC|STATUS)=/.test(word));
      const place = { name: "m", clientPort: await freePort(), peerPort: await freePort() };
      const member = new LabMember({ ...place, dataDir: join(root, kind) }, "spawned");
      process.env["NOTIFY_SOCKET"] = address();
      t.after(() => delete process.env["NOTIFY_SOCKET"]);
      await member.start([`--initial-cluster=m=${member.peerUrl}`]);
      await until(() => heard().length === 1, "the first word", WITHIN_MS);
      assert.match(member.log, /ready to serve client requests/);
      await member.stop();
      await until(() => heard().length === 2, "the second word", WITHIN_MS);
      assert.deepEqual(heard(), ["READY=1", "STOPPING=1"]);
    });

  it("learns what members wait for, while their client ports stay closed", { skip }, async (t) => {
    const address = join(root, "waiting");
    const heard = await listen(t, address);
    const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 3 });
    const [founder, restorer, absent] = cluster.members;
    process.env["NOTIFY_SOCKET"] = address;
    t.after(() => delete process.env["NOTIFY_SOCKET"]);
    await cluster.boot(founder, [`--join=${absent.clientUrl}`, "--initial-cluster-state=new"]);
    await cluster.boot(restorer, [`--restore-from=${tempFolder()}`, "--restore-required"]);
    for (const what of [`the other members: .*${absent.peerUrl}`, "the other members or the backup: ."])
      await cluster.wait(what, () => heard().find((word) => new RegExp(`^STATUS=waiting for ${what}`).test(word)));
    for (const { clientUrl } of [founder, restorer]) await assert.rejects(fetch(`${clientUrl}/livez`));
    assert.ok(!heard().includes("READY=1"));
  });

  it("gets the status as one line, which is cleared when the member is ready", { skip }, async (t) => {
    const address = join(root, "status");
    const heard = await listen(t, address);
    const env = { ...process.env, NOTIFY_SOCKET: address };
    const ready = until(() => heard().length > 0, "the status", WITHIN_MS);
    await notifySystemd(Promise.resolve({ ready }), {
      logger: logger([]),
      env,
      extendEveryMs: 10,
      status: () => "a\nb",
    });
    await until(() => heard().length >= 3, "three words", WITHIN_MS);
    assert.match(heard().sort().join(), /^READY=1,STATUS=,STATUS=a\\\w+b$/);
  });

  it("is notified repeatedly during a long start", { skip }, async (t) => {
    const address = join(root, "long");
    const heard = await listen(t, address);
    const env = { ...process.env, NOTIFY_SOCKET: address };
    const server = { ready: new Promise<void>(() => {}) };
    const starting = until(() => heard().length > 2, "three words", WITHIN_MS).then(() => server);
    assert.equal(await notifySystemd(starting, { logger: logger([]), env, extendEveryMs: 10 }), server);
    assert.deepEqual([...new Set(heard())], ["EXTEND_TIMEOUT_USEC=60000000"]);
  });

  it("logs once if the notify command is missing", async () => {
    const lines: string[] = [];
    const env = { PATH: root, NOTIFY_SOCKET: join(root, "nobody") };
    const starting = until(() => lines.length > 0, "the line", WITHIN_MS).then(() => ({ ready: Promise.resolve() }));
    await notifySystemd(starting, { logger: logger(lines), env, extendEveryMs: 10 });
    assert.equal(lines.length, 1);
    assert.match(lines[0] ?? "", /"level":"warn".*cannot notify systemd.*ENOENT/);
  });
});

const WITHIN_MS = 60_000;

function logger(lines: string[]) {
  const sink = { write: (line: string): void => void lines.push(line) };
  return createLogger({ level: "info", format: "json" }, { sink, wallMs: () => 0 });
}
