/**
 * Decides whether a machine's settings say that its member can only join. Without that setting, members that all lose
 * their data form an empty cluster without auth. With it, they cannot restore a backup. So the operator must be able to
 * remove it for good, and it is not part of the generated settings.
 */

export const CLUSTER_STATE = "ETCD_INITIAL_CLUSTER_STATE";
const COMMENT =
  "# This member never forms a new cluster. Remove the next line to restore a backup, or to start again without data.";
const JOIN_ONLY = `\n${COMMENT}\n${CLUSTER_STATE}=existing\n`;
const RESTORES = /^[^#;\n]*(ETCD_RESTORE_FROM\s*=[ "']*[^\s"']|--restore-from)/m;
/** A member refuses to start if it gets both a flag and its variable. */
const HAS_FLAG = /^[^#;\n]*-initial-cluster-state/m;

export type JoinOnly = {
  readonly settings: string;
  /** The machine has had the setting. If the setting is missing now, the operator has removed it. */
  readonly wasSet: boolean;
};

/** @param units the text of the unit and its drop-ins, which can ask for a restore too. */
export function decideJoinOnly({ settings, wasSet }: JoinOnly, units: string, hasClusterStarted: boolean): JoinOnly {
  const restores = RESTORES.test(`${settings}\n${units}`);
  if (restores && settings.includes(JOIN_ONLY)) return { settings: settings.replace(JOIN_ONLY, "\n"), wasSet: false };
  // 0.4.0 kept no record, so only the remaining comment shows that the operator has removed the setting.
  if (wasSet || settings.includes(COMMENT) || settings.includes(CLUSTER_STATE)) return { settings, wasSet: true };
  if (restores || !hasClusterStarted || HAS_FLAG.test(units)) return { settings, wasSet };
  return { settings: settings + JOIN_ONLY, wasSet: true };
}
