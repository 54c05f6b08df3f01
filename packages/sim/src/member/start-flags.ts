/** The inputs of `decideStart` that simulated processes have in common. */
import type { Directory, StartFlags } from "@quorate/control";
import { dataDir } from "@quorate/storage";

/** The flags of an initial member that has only --initial-cluster. */
export const PLAIN_FLAGS: StartFlags = {
  clusterState: "new",
  hasInitialPeers: true,
  discovers: false,
  joinsAs: undefined,
  restores: false,
  force: "off",
};

export const EMPTY_DIRECTORY: Directory = { ...dataDir("/data"), holds: "nothing" };
