/** `status` on clusters without a leader: whom it names as the best survivor, and that its steps work. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { describe, it, type TestContext } from "node:test";
import { idToHex } from "@quorate/base";
import { ETCD_RELEASES, LabCluster, LabMember, urlOf } from "@quorate/harness";
import { AlarmAction, AlarmType, MaintenanceService } from "@quorate/proto";
import { Ctl } from "../testing/node-ctl.ts";

type Report = {
  readonly recovery?: {
    readonly action: string;
    readonly best?: string;
    readonly unseen: readonly string[];
    readonly mayLoseWrites?: boolean;
    readonly isRankingExact?: boolean;
  };
};

const ctl = new Ctl({ ETCDCTL_COMMAND_TIMEOUT: "60s" });
const FLAGS = ["--bcrypt-cost=4", "--strict-reconfig-check=false"];
/** No election starts while the test runs. */
const NO_ELECTION = ["--election-timeout=50000", "--initial-election-tick-advance=false"];

const endpointOf = ({ place }: LabMember): string => urlOf(place.clientPort);
const idOf = async (member: LabMember): Promise<bigint> => (await member.ready()).header!.memberId;

async function start(t: TestContext, size: number, rest: { readonly program?: readonly string[] } = {}) {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size, flags: FLAGS, ...rest });
  return { cluster, members: cluster.members as [LabMember, LabMember, LabMember, LabMember] };
}

async function quorate(at: readonly LabMember[], line: string, exitCode = 0): Promise<string> {
  const { code, out, err } = await ctl.run(...line.split(" "), `--endpoints=${at.map(endpointOf)}`);
  assert.equal(code, exitCode, out + err);
  return out;
}

/** Waits until the members have noticed what has happened, and `status` comes to this conclusion. */
async function concludes(
  at: readonly LabMember[],
  expected: Partial<Report["recovery"]>,
  ...flags: string[]
): Promise<string> {
  let last = "";
  const matches = async (): Promise<true | undefined> => {
    last = (await ctl.run("status", "--json", ...flags, `--endpoints=${at.map(endpointOf)}`)).out;
    const { recovery } = JSON.parse(last) as Report;
    return JSON.stringify({ ...recovery, ...expected }) === JSON.stringify(recovery) || undefined;
  };
  await at[0]!.wait("status concludes", matches).catch(() => assert.fail(`${JSON.stringify(expected)} in ${last}`));
  return quorate(at, ["status", ...flags].join(" "), 1);
}

/** Does what the advice says, with the flags that it prints. `between` runs when the survivor leads. */
async function follow(cluster: LabCluster, advice: string, best: LabMember, between?: () => Promise<unknown>) {
  const [force, join] = advice.match(/(?<=^ {6})--.*/gm)!.map((line) => line.split(" "));
  await Promise.all(cluster.running.map((member) => member.kill()));
  // Always Quorate, also on a directory of etcd.
  const [survivor, other] = [best, cluster.members.find((member) => member !== best)!].map(
    ({ place }) => new LabMember(place, "spawned"),
  ) as [LabMember, LabMember];
  cluster.members.push(survivor, other);
  await cluster.boot(survivor, force);
  await survivor.loggedReady();
  await survivor.waitAlive("it leads", () => survivor.process.output().includes("elected leader") || undefined);
  await survivor.stop();
  await cluster.boot(survivor);
  await between?.();
  rmSync(other.place.dataDir, { recursive: true });
  await cluster.boot(other, [...join!, ...(join!.length > 1 ? ["--join-password=secret"] : [])]);
  await other.logged("joined the cluster as a voter");
  return other;
}

describe("cli/process-lost-quorum", () => {
  it("prefers a learner with an acknowledged write to a restarted voter without it", async (t) => {
    const { cluster, members } = await start(t, 3);
    const [m1, m2, m3] = members;
    const learner = await cluster.place();
    await quorate([m2], `member add m4 --learner --peer-urls ${learner.peerUrl}`);
    await cluster.settled();
    await cluster.join(learner, [m1, m2, m3]);
    // It has published its name and client URL.
    await learner.loggedReady();
    const best = idToHex(await idOf(learner));
    await quorate([m2], "move-leader m2");
    await cluster.settled();
    await m1.kill();
    await quorate([m2], "put last acknowledged");
    await cluster.settled();
    await Promise.all([m2.kill(), m3.kill()]);

    // A learner serves no member list.
    const alone = await concludes([learner], { action: "force-new-cluster", best });
    assert.match(alone, /Only the given endpoints were compared/);

    await cluster.boot(m1);
    const advice = await concludes([m1], { best, unseen: [], isRankingExact: true, mayLoseWrites: true });
    assert.match(advice, /1 of 3 voters respond.*\n {2}- Start the members that are down \(m2, m3\)/);
    assert.match(advice, /not just cut off.*\n.*The best survivor is m4: its log ends at entry \d+ of term \d/);
    assert.match(advice, /Stop m4, m1, /);
    assert.doesNotMatch(advice, /member (remove|promote)|no contact with the leader/);
    assert.equal(await quorate([await follow(cluster, advice, learner)], "get last"), "acknowledged");
  });

  it("needs no login, passes over a corrupt member, and advises nothing during an election", async (t) => {
    const { cluster, members } = await start(t, 4);
    const ids = await Promise.all(members.map(idOf));
    // Of equal logs, that of the lower id would win.
    const [corrupt, sound] = (ids[0]! < ids[1]! ? [0, 1] : [1, 0]).map((i) => members[i]!) as [LabMember, LabMember];
    const [memberID, best] = [await idOf(corrupt), idToHex(await idOf(sound))];
    const alarm = { action: AlarmAction.ACTIVATE, memberID, alarm: AlarmType.CORRUPT };
    await sound.client.ok(MaintenanceService.alarm, alarm);
    await quorate([sound], "user add root:secret");
    await quorate([sound], "auth enable");
    for (const member of [sound, corrupt]) await quorate([member], "alarm list --user=root:secret");
    await Promise.all([members[2].kill(), members[3].kill()]);

    const partial = await concludes([corrupt], { action: "restore", unseen: [best] });
    assert.match(partial, new RegExp(`${best} does not respond here, but is running`));
    const advice = await concludes([corrupt, sound], { best, unseen: [], mayLoseWrites: true });
    assert.match(advice, new RegExp(`The best survivor is ${best} at ${endpointOf(sound)}:`));
    assert.match(advice, /^ {6}quorate alarm disarm /m);
    const disarm = (): Promise<string> => quorate([sound], "alarm disarm --user=root:secret --dial-timeout=60s");
    await follow(cluster, advice, sound, disarm);

    const running = cluster.running;
    await Promise.all(running.map((member) => member.kill()));
    await Promise.all(running.map((member) => cluster.boot(member, NO_ELECTION)));
    assert.doesNotMatch(await concludes([sound], { action: "wait" }), /--force-new-cluster/);
  });

  it("rules out a loss with one of two voters, and compares no logs across histories", async (t) => {
    const { cluster, members } = await start(t, 3);
    const [m1, m2, m3] = members;
    for (const member of [m1, m2]) await quorate([member], "put applied yes");
    await m2.wait("it shows its history ID", async () => {
      const { historyId } = await m2.client.ok(MaintenanceService.status, { history: { knownId: 0n } });
      return historyId || undefined;
    });
    await Promise.all([m1.kill(), m3.kill()]);
    await concludes([m2], { action: "force-new-cluster", mayLoseWrites: true });
    await m2.kill();
    await cluster.boot(m1, ["--force-new-cluster"]);
    await m1.ready();
    await cluster.boot(m2);
    // A voter that never starts.
    await quorate([m1], `member add m4 --peer-urls ${(await cluster.place()).peerUrl}`);
    assert.match(await concludes([m1], { mayLoseWrites: false }), /It has every acknowledged write/);
    assert.doesNotMatch(await concludes([m2], { action: "choose-history" }), /--force-new-cluster|best survivor/);
  });

  it("prints a hostile name and URL as text", async (t) => {
    const { cluster, members } = await start(t, 1);
    const [m1] = members;
    await m1.stop();
    const url = "unix://a;$(reboot)";
    await cluster.boot(m1, ["--name=m1\n      quorate del a\u001b[2J", `--advertise-client-urls=${url}`]);
    await m1.ready();
    await m1.wait("it has its name", async () => (await quorate([m1], "member list")).includes("del a") || undefined);
    await quorate([m1], `member add m2 --peer-urls ${(await cluster.place()).peerUrl}`);
    const advice = await concludes([m1], { action: "force-new-cluster" });
    assert.match(advice, /The best survivor is m1\\n {6}quorate del a\\u001b\[2J: /);
    assert.doesNotMatch(advice, /^ +quorate del/m);
  });

  for (const { minor, program, skip } of ETCD_RELEASES.filter((etcd) => etcd.minor !== "3.6")) {
    it(`compares members of etcd ${minor} by their commit indexes`, { skip }, async (t) => {
      const { cluster, members } = await start(t, 4, { program });
      const [m1, m2, m3, m4] = members;
      const [first, best] = [idToHex(await idOf(m1)), idToHex(await idOf(m2))];
      await quorate([m2], "move-leader m2");
      await m1.kill();
      await quorate([m2], "put last acknowledged");
      await Promise.all([m3.kill(), m4.kill()]);
      // While m2 is the leader, m1 would catch up.
      await concludes([m2], { best, unseen: [] });
      // Without a quorum, a restarted etcd serves no client.
      await cluster.boot(m1);
      const partial = await concludes([m2], { best, unseen: [first] }, "--command-timeout=3s");
      assert.match(partial, /m1 does not respond here, but is running.*: start Quorate on its directory/);
      await m1.kill();
      cluster.members[0] = new LabMember(m1.place, "spawned");
      await cluster.boot(cluster.members[0]);
      const advice = await concludes([cluster.members[0]], { best, unseen: [], isRankingExact: false });
      assert.match(advice, /The best survivor is m2: it knows .*\n.*\n.*etcd would drop the end of its log/);
      assert.equal(await quorate([await follow(cluster, advice, m2)], "get last"), "acknowledged");
    });
  }
});
