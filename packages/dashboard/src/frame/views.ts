/** The views, in the order of the navigation. All but the Cluster view are downloaded on first use. */
import type { FunctionComponent } from "preact";
import { ClusterView } from "../cluster/cluster-view.tsx";
import type { IconName } from "../ui/icon.tsx";
import { lazyView } from "./lazy-view.tsx";

export type View = {
  /** The first segment of its route. */
  readonly id: string;
  readonly title: string;
  readonly icon: IconName;
  readonly needsSession: boolean;
  /** The view uses methods that etcd does not have. */
  readonly needsQuorate?: true;
  readonly component: FunctionComponent;
};

const KeysView = lazyView(async () => (await import("../keys/keys-view.tsx")).KeysView);
const RaftView = lazyView(async () => (await import("../raft/raft-view.tsx")).RaftView);

export const VIEWS: readonly View[] = [
  { id: "cluster", title: "Cluster", icon: "cluster", needsSession: true, needsQuorate: true, component: ClusterView },
  { id: "keys", title: "Keys", icon: "key", needsSession: true, component: KeysView },
  {
    id: "load",
    title: "Load",
    icon: "load",
    needsQuorate: true,
    needsSession: true,
    component: lazyView(async () => (await import("../load/load-view.tsx")).LoadView),
  },
  {
    id: "users",
    title: "Users",
    icon: "user",
    needsSession: true,
    component: lazyView(async () => (await import("../users/users-view.tsx")).UsersView),
  },
  { id: "raft", title: "Raft", icon: "raft", needsSession: true, needsQuorate: true, component: RaftView },
  {
    id: "playground",
    title: "Playground",
    icon: "play",
    needsSession: false,
    component: lazyView(async () => (await import("../playground/playground-view.tsx")).PlaygroundView),
  },
];
