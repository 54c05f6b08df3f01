/** The Raft view. */
import { PageHeader } from "../ui/layout.tsx";

export function RaftView() {
  return <PageHeader title="Raft" />;
}
