/** The Playground view. */
import { PageHeader } from "../ui/layout.tsx";

export function PlaygroundView() {
  return <PageHeader title="Playground" />;
}
