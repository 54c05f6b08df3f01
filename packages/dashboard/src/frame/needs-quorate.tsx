/** Shown instead of a view that needs the reports of Quorate's members, when `quorate ui` is connected to etcd. */
import { MemberList } from "../cluster/member-list.tsx";
import { Card, PageHeader } from "../ui/layout.tsx";
import { Empty } from "../ui/states.tsx";
import { href, route } from "./router.ts";
import { VIEWS } from "./views.ts";

const WHY = "This member runs etcd, or has its dashboard turned off.";

export function NeedsQuorate() {
  const { id, title } = VIEWS.find((view) => view.id === route.value.view) ?? VIEWS[0]!;
  if (id === "cluster") return <MemberList subtitle={`Health, charts and maintenance need Quorate. ${WHY}`} />;
  return (
    <>
      <PageHeader title={title} />
      <Card>
        <Empty title="This view needs Quorate" action={<a href={href("keys")}>Go to the keys</a>}>
          {WHY} Keys and leases work with any member.
        </Empty>
      </Card>
    </>
  );
}
