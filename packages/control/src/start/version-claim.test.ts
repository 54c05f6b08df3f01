import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { claimVersion, runningClusterVersion, versionToJoin } from "./version-claim.ts";

const speaks = (version) => ({ version, by: "the cluster" });

describe("control/start/version-claim", () => {
  it("claims the cluster version, with a late patch", () => {
    for (const [cluster, claim] of [
      ["3.4.0", "3.4.45"],
      ["3.5.0", "3.5.30"],
      ["3.6.0", "3.6.14"],
      ["3.7.0", "3.7.1"],
    ]) {
      assert.equal(claimVersion(undefined, speaks(cluster)), claim);
    }
  });

  it("claims the default if no version is agreed", () => {
    const initial = "3.5.30";
    assert.equal(claimVersion(undefined, undefined), initial);
    // The version of a leader that could not reach all members, and values that are no version.
    for (const cluster of ["3.0.0", "", "not_decided"]) assert.equal(claimVersion(undefined, speaks(cluster)), initial);
  });

  it("accepts a given version: the same minor version, or the next", () => {
    for (const [given, cluster] of [
      ["3.6.1", undefined],
      ["3.7.0", "3.0.0"],
      ["3.5.1", "3.5.0"],
      ["3.6.4", "3.5.0"],
      ["3.7.1", "3.6.0"],
    ]) {
      assert.equal(claimVersion(given, cluster && speaks(cluster)), given);
    }
  });

  it("refuses a version that etcd would refuse, and says what to do", () => {
    for (const [given, cluster, message] of [
      [
        "3.5.30",
        "3.6.0",
        /^incompatible with the cluster, which speaks 3\.6\.0: .*3\.5\.30 is older.*downgrade enable 3\.5$/,
      ],
      ["3.7.1", "3.5.0", /3\.7\.1 is more than one minor version newer; first start every member with 3\.6\.14$/],
      [
        undefined,
        "3.8.0",
        /^incompatible with the cluster, which speaks 3\.8\.0: this release knows 3\.4 to 3\.7; another release/,
      ],
      ["3.8.1", "3.8.0", /which speaks 3\.8\.0: this release knows/],
      [undefined, "2.3.0", /which speaks 2\.3\.0/],
      [
        "3.8.0",
        undefined,
        /^--advertise-version=3\.8\.0 cannot be claimed: this release knows 3\.4 to 3\.7; without the flag/,
      ],
      ["4.0.0", "3.7.0", /^--advertise-version=4\.0\.0 cannot be claimed/],
    ]) {
      assert.throws(() => claimVersion(given, cluster && speaks(cluster)), { code: "Incompatible", message });
    }
  });

  it("derives the cluster version from the members' responses", () => {
    const said = (...answers) => runningClusterVersion(answers.map(([server, cluster]) => ({ server, cluster })));
    assert.equal(said(["3.6.14", "3.6.0"], ["3.5.30", "3.5.0"]), "3.6.0");
    assert.equal(said(["3.6.14", "3.5.0"], ["3.6.14", "not_decided"]), "3.5.0");
    assert.equal(said(["3.8.0-alpha.0", "3.8.0"]), "3.8.0");
    // The leader has not reached all members yet.
    assert.equal(said(["3.7.1", "3.0.0"], ["3.6.14", "3.0.0"]), "3.6.14");
    assert.equal(said(["3.6.14", "not_decided"]), undefined);
    assert.equal(said(), undefined);
  });

  it("joins with the oldest claim only if a member rules out a downgrade", () => {
    const claim = (given, ...members) => {
      const responses = members.map(([server, isDowngrading]) => ({ server, cluster: "3.5.0", isDowngrading }));
      return claimVersion(given, versionToJoin(responses, "the cluster"));
    };
    assert.equal(claim(undefined, ["3.7.1", false], ["3.6.2"]), "3.6.14");
    assert.equal(claim(undefined, ["3.6.2", false], ["3.5.1"]), "3.5.30");
    assert.equal(claim(undefined, ["3.6.2", false], ["3.6.2", true]), "3.5.30");
    assert.equal(claim(undefined, ["3.6.2"]), "3.5.30");
    assert.equal(claim(undefined, ["3.8.0", false]), "3.7.1");
    assert.equal(claim("3.5.1", ["3.6.2", false]), "3.5.1");
    assert.equal(claim("3.7.1", ["3.7.0"]), "3.7.1");
    assert.throws(() => claim("3.7.1", ["3.7.1", false], ["3.6.2", false]), /more than one minor version/);
  });
});
