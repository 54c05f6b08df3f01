/** The Keys view. */
import { PageHeader } from "../ui/layout.tsx";

export function KeysView() {
  return <PageHeader title="Keys" />;
}
