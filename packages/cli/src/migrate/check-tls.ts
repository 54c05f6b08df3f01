/** Checks whether OpenSSL accepts the keys of the members' certificates. It is stricter than Go. Does no I/O. */
import { type ClusterView, reachableIn, type Weakness } from "./cluster-view.ts";
import { about, type Finding, listed, nameOf } from "./finding.ts";

const HOLDERS: Readonly<Record<Weakness, string>> = {
  key: "the file of",
  issuer: "the CA of",
  root: "the root CA of",
};

export function checkTls(cluster: ClusterView): Finding[] {
  const { look, stop } = about("tls");
  return (["peer", "server"] as const).flatMap((use) =>
    Object.entries(HOLDERS).flatMap(([weakness, holder]) => {
      const members = reachableIn(cluster).filter(({ weak }) => weak?.[use] === weakness);
      if (members.length === 0) return [];
      // In the other cases it depends on the member's CA file, which we cannot see, or the member has no peers.
      const isCertain = weakness === "key" || (weakness === "issuer" && use === "peer" && cluster.members.length > 1);
      const names = listed(members.map(({ member }) => nameOf(member)));
      const text = `${names}: ${holder} the ${use} certificate has a key that is too weak for OpenSSL`;
      return [
        isCertain ? stop(`${text}: replace it first`) : look(`${text}, so Quorate may not start: replace it first`),
      ];
    }),
  );
}
