/** The Cluster view. */
import { PageHeader } from "../ui/layout.tsx";

export function ClusterView() {
  return <PageHeader title="Cluster" />;
}
