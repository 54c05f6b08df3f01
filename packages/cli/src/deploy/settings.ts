/** Generates the text of the settings, the units and Prometheus's configuration from a cluster's plan. */
import { shellWord } from "@quorate/flags";
import { endpointsOf, hostPort, kindOf, MEMBER_USER, type Member, type Plan, votersOf } from "./plan.ts";

/** Certificates and keys are installed in this directory. */
export const ETC = "/etc/quorate";

/** `deploy auth` creates a marker file with this name, to record that the cluster has started. */
export const STARTED = "cluster-started";

export function memberSettings(plan: Plan, { name, addresses: [address], isReplica }: Member): string {
  const { client, peer, metrics } = plan.ports;
  const listen = listenAddress(address);
  const voters = votersOf(plan).map((voter) => `${voter.name}=https://${hostPort(voter.addresses[0], peer)}`);
  return `# Each variable stands for a flag of the member. You can edit this file, and "quorate deploy" keeps your changes.
ETCD_NAME=${name}
${isReplica ? "ETCD_REPLICA=true" : `ETCD_INITIAL_CLUSTER=${voters.join(",")}`}
ETCD_AUTO_COMPACTION_RETENTION=1h
ETCD_LISTEN_METRICS_URLS=http://${hostPort(listen, metrics)}

# Clients need a certificate from the CA.
ETCD_LISTEN_CLIENT_URLS=https://${hostPort(listen, client)}
ETCD_ADVERTISE_CLIENT_URLS=https://${hostPort(address, client)}
ETCD_CERT_FILE=${ETC}/${name}.crt
ETCD_KEY_FILE=${ETC}/${name}.key
ETCD_TRUSTED_CA_FILE=${ETC}/ca.crt
ETCD_CLIENT_CERT_AUTH=true
ETCD_CLIENT_CRL_FILE=${ETC}/revoked.crl

# Peers need a member's certificate.
ETCD_LISTEN_PEER_URLS=https://${hostPort(listen, peer)}
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://${hostPort(address, peer)}
ETCD_PEER_CERT_FILE=${ETC}/${name}.crt
ETCD_PEER_KEY_FILE=${ETC}/${name}.key
ETCD_PEER_TRUSTED_CA_FILE=${ETC}/ca.crt
ETCD_PEER_CLIENT_CERT_AUTH=true
ETCD_PEER_CERT_ALLOWED_CN=${MEMBER_USER}
ETCD_PEER_CRL_FILE=${ETC}/revoked.crl
${isReplica || voters.length > 1 ? joinSettings(plan, name) : ""}`;
}

function joinSettings(plan: Plan, name: string): string {
  return `
# If this member is new or has lost its data, it joins the running cluster.
ETCD_JOIN=${endpointsOf(plan).join(",")}
ETCD_REPLACE=true
ETCD_JOIN_CACERT=${ETC}/ca.crt
ETCD_JOIN_CERT=${ETC}/${name}.crt
ETCD_JOIN_KEY=${ETC}/${name}.key
`;
}

export function backupSettings(plan: Plan): string {
  return `# You can edit this file, and "quorate deploy" keeps your changes.
QUORATE_BACKUP_TO=/var/lib/quorate-backup
METRICS_ADDRESS=${hostPort(listenAddress(plan.admin), backupMetricsPort(plan))}
ETCDCTL_ENDPOINTS=${endpointsOf(plan).join(",")}
ETCDCTL_CACERT=${ETC}/ca.crt
ETCDCTL_CERT=${ETC}/backup.crt
ETCDCTL_KEY=${ETC}/backup.key
`;
}

/**
 * Adapts the unit in contrib, in which the settings are optional. Without them, a deployed member would serve its data
 * without TLS. So this unit fails if the file is missing, empty, or rejected by systemd.
 */
export function memberUnit(contribUnit: string): string {
  return contribUnit
    .slice(contribUnit.indexOf("[Unit]"))
    .replace("\n\n[Service]", "\nAssertFileNotEmpty=/etc/default/quorate$&")
    .replace("EnvironmentFile=-", "EnvironmentFile=");
}

/** The backup gets the member's sandbox, which is the end of the member's unit, from `UMask` on. */
export function backupUnit(contribUnit: string): string {
  return `[Unit]
Description=Continuous backup of Quorate
Wants=network-online.target
After=network-online.target

[Service]
ExecStart=quorate backup run --wait-if-refused --listen-metrics \${METRICS_ADDRESS}
EnvironmentFile=/etc/default/quorate-backup
User=quorate
StateDirectory=quorate-backup
StateDirectoryMode=0700
Environment=XDG_CACHE_HOME=%C/quorate-backup
CacheDirectory=quorate-backup
CacheDirectoryMode=0700
Restart=always
RestartSec=5
${contribUnit.slice(contribUnit.indexOf("UMask="))}`;
}

/** Returns a drop-in for the backup's unit, which opens the sandbox for the paths in the backup's settings. */
export function backupPaths(variables: ReadonlyMap<string, string>): string {
  const written = ["QUORATE_BACKUP_TO", "TMPDIR"].flatMap((name) => variables.get(name)?.match(/^\/.*/) ?? []);
  // The sandbox has its own /tmp and /var/tmp, which are enough for temporary files.
  const values = [...variables].flatMap(([name, value]) =>
    name === "TMPDIR" && /^(\/var)?\/tmp\/?$/.test(value) ? [] : value,
  );
  const uses = (place: RegExp): boolean => values.some((value) => place.test(value));
  const lines = [
    ...written.map((path) => `ReadWritePaths=${JSON.stringify(`-${path.replaceAll("%", "%%")}`)}`),
    ...(uses(/^\/(home|root|run\/user)(\/|$)/) ? ["ProtectHome=read-only"] : []),
    // Unlike a private /tmp, the machine's is read-only in the sandbox. A snapshot waits there to be encrypted.
    ...(uses(/^(\/var)?\/tmp(\/|$)/) ? ["PrivateTmp=no", "ReadWritePaths=/tmp"] : []),
  ];
  return `# "quorate deploy install" overwrites this file.\n[Service]\n${lines.join("\n")}\n`;
}

export function adminShell(plan: Plan, dir: string): string {
  return `# Source this file to connect "quorate" and "etcdctl" to the cluster, as the user root.
export ETCDCTL_ENDPOINTS=${shellWord(endpointsOf(plan).join(","))}
export ETCDCTL_CACERT=${shellWord(`${dir}/ca.crt`)}
export ETCDCTL_CERT=${shellWord(`${dir}/root.crt`)}
export ETCDCTL_KEY=${shellWord(`${dir}/root.key`)}
`;
}

export function prometheusConfig(plan: Plan, rulesPath: string): string {
  const members = plan.members.map(({ addresses }) => hostPort(addresses[0], plan.ports.metrics));
  return `rule_files:
  - ${JSON.stringify(rulesPath)}
scrape_configs:
  # The rules need this job name to notice a member that has never responded.
  - job_name: quorate
    static_configs:
      - targets: ${JSON.stringify(members)}
  - job_name: quorate-backup
    static_configs:
      - targets: ${JSON.stringify([hostPort(plan.admin, backupMetricsPort(plan))])}
`;
}

/**
 * Returns the address to listen on. As in etcd, a member cannot listen on a host name other than localhost. Such a name
 * becomes 0.0.0.0, which covers all IPv4 and IPv6 addresses of the machine.
 */
function listenAddress(address: string): string {
  return kindOf(address) !== "name" || address === "localhost" ? address : "0.0.0.0";
}

/** If the backup shares its machine with a member, it needs a port that the member does not use. */
function backupMetricsPort({ members, admin, ports }: Plan): number {
  const isShared = members.some(({ addresses }) => addresses.includes(admin));
  return isShared ? Math.max(...Object.values(ports)) + 1 : ports.metrics;
}
