/**
 * Tries a machine's certificate in each role that its settings give it. An operator may have set other files for some
 * roles, and a member without peers never uses its peer port, so those roles are not tried.
 */
import { isDateRefusal, type KeyPair, type TrialRole, trialHandshake } from "@quorate/tls";
import { list as listIn } from "../ctl/values.ts";
import { ETC } from "./settings.ts";

export type Installation = {
  readonly name: string;
  readonly pair: KeyPair;
  readonly ca: string;
  readonly variables: ReadonlyMap<string, string>;
  /** The text of the unit and its drop-ins. */
  readonly units: string;
};

export async function roleProblem(installation: Installation): Promise<string | undefined> {
  const { name, pair, ca } = installation;
  for (const role of rolesOf(installation)) {
    const why = await trialHandshake(pair, ca, role);
    // The dates were checked before, with a tolerance for the CA's clock.
    if (why === undefined || isDateRefusal(why)) continue;
    return `${name}.crt would be refused as a ${role.side}: ${why}\nSee docs/reference/deployment.md#certificates-from-your-own-ca`;
  }
  return undefined;
}

function rolesOf({ name, variables, units }: Installation): TrialRole[] {
  const isOurs = (variable: string): boolean => variables.get(variable) === `${ETC}/${name}.crt`;
  const list = (variable: string): string[] => listIn(variables.get(variable) ?? "");
  const roles: TrialRole[] = [];
  if (isOurs("ETCDCTL_CERT")) roles.push({ side: "client", commonNames: [] });
  if (isOurs("ETCD_CERT_FILE")) roles.push({ side: "server", host: undefined });
  const hasPeers = list("ETCD_JOIN").length > 0 || list("ETCD_INITIAL_CLUSTER").length > 1;
  const peerUrl = list("ETCD_INITIAL_ADVERTISE_PEER_URLS").map((text) => URL.parse(text))[0];
  if (!hasPeers || peerUrl?.protocol !== "https:" || !isOurs("ETCD_PEER_CERT_FILE")) return roles;
  roles.push({ side: "server", host: peerUrl.hostname.replaceAll(/[[\]]/g, "") });
  const dialsWithOther = variables.get("ETCD_PEER_CLIENT_CERT_FILE") || /^[^#;\n]*peer.client.cert.file/im.test(units);
  const checksPeers = variables.get("ETCD_PEER_TRUSTED_CA_FILE");
  if (checksPeers && (!dialsWithOther || isOurs("ETCD_PEER_CLIENT_CERT_FILE")))
    roles.push({ side: "client", commonNames: list("ETCD_PEER_CERT_ALLOWED_CN") });
  return roles;
}
