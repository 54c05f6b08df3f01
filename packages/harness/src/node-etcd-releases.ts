/** The releases of etcd whose data a member goes on with, and they with its own. Where their binaries are, and that they may be missing, is said here. */
import { etcdBinary, skipWithoutEtcd } from "@quorate/testkit";

export type EtcdRelease = {
  readonly minor: string;
  /** What a member of ours claims in such a cluster. */
  readonly claim: string;
  readonly program: readonly string[];
  /** For the `skip` option of a test: false, or the reason. */
  readonly skip: string | false;
};

export const ETCD_RELEASES: readonly EtcdRelease[] = [
  { minor: "3.5", claim: "3.5.30", program: [etcdBinary() ?? ""], skip: skipWithoutEtcd() },
  named("3.6", "3.6.14", "QUORATE_ETCD_36"),
  named("3.7", "3.7.1", "QUORATE_ETCD_37"),
];

function named(minor: string, claim: string, variable: string): EtcdRelease {
  const binary = process.env[variable];
  const skip = binary === undefined && `no etcd ${minor} here: set ${variable} to its binary`;
  return { minor, claim, program: [binary ?? ""], skip };
}
