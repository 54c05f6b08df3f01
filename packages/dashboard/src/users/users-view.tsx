/** The Users view: users, roles and their permissions. It reads them when it opens and after each change. */
import { useState } from "preact/hooks";
import { useLoad } from "../frame/hooks.ts";
import { NeedsRoot } from "../frame/needs-root.tsx";
import { href, route } from "../frame/router.ts";
import { useSession } from "../frame/session.ts";
import { Pager, pageOf } from "../keys/pager.tsx";
import { Button, IconButton } from "../ui/button.tsx";
import { Card, PageHeader, Tabs } from "../ui/layout.tsx";
import { Await, Empty, Notice } from "../ui/states.tsx";
import { type Accounts, readAccounts } from "./accounts.ts";
import type { Open } from "./change-dialog.tsx";
import { RoleCard, UserTable } from "./lists.tsx";
import { AddRole } from "./role-dialogs.tsx";
import { AddUser, DisableAuth, EnableAuth } from "./user-dialogs.tsx";

const PAGE_ROWS = 50;

export function UsersView() {
  if (useSession().isRoot) return <Manager />;
  return (
    <div class="stack">
      <PageHeader title="Users" />
      <NeedsRoot what="Users and roles" />
    </div>
  );
}

function Manager() {
  const { client, isReadOnly } = useSession();
  const loaded = useLoad((signal) => readAccounts(client.auth, signal), []);
  const [dialog, setDialog] = useState<{ readonly render: Parameters<Open>[0] }>();
  const accounts = loaded.value;
  const open: Open | undefined = isReadOnly || accounts === undefined ? undefined : (render) => setDialog({ render });
  const isRoles = route.value.section === "roles";
  const tabs = [
    { label: "Users", href: href("users"), isCurrent: !isRoles },
    { label: "Roles", href: href("users/roles"), isCurrent: isRoles },
  ];
  const Add = isRoles ? AddRole : AddUser;
  const enable = open && (
    <Button small onClick={() => open((props) => <EnableAuth {...props} />)}>
      Enable auth
    </Button>
  );
  return (
    <div class="stack">
      <PageHeader title="Users">
        <IconButton icon="refresh" label="Refresh" onClick={loaded.reload} />
        {open && accounts?.isEnabled && (
          <Button onClick={() => open((props) => <DisableAuth {...props} />)}>Disable auth</Button>
        )}
        {open && (
          <Button kind="primary" icon="plus" onClick={() => open((props) => <Add {...props} />)}>
            {isRoles ? "New role" : "New user"}
          </Button>
        )}
      </PageHeader>
      <Tabs label="Sections" items={tabs} />
      {accounts?.isEnabled === false && (
        <Notice tone="warn" title="Auth is disabled" action={enable}>
          Users and roles have no effect: every client may do everything.
        </Notice>
      )}
      <Await loaded={loaded}>{(all) => <List key={isRoles} accounts={all} isRoles={isRoles} open={open} />}</Await>
      {accounts && dialog?.render({ accounts, onChanged: loaded.reload, onClose: () => setDialog(undefined) })}
    </div>
  );
}

function List({
  isRoles,
  ...props
}: {
  readonly accounts: Accounts;
  readonly isRoles: boolean;
  readonly open: Open | undefined;
}) {
  const [wanted, setPage] = useState(0);
  const users = pageOf(props.accounts.users, wanted, PAGE_ROWS);
  const roles = pageOf(props.accounts.roles, wanted, PAGE_ROWS);
  const { page, pages } = isRoles ? roles : users;
  if (pages === 0)
    return (
      <Card>
        <Empty icon="user" title={isRoles ? "No roles yet" : "No users yet"}>
          A role has permissions for keys, and a user has roles.
        </Empty>
      </Card>
    );
  return (
    <>
      {isRoles ? (
        roles.items.map((role) => <RoleCard key={role.name} {...props} role={role} />)
      ) : (
        <UserTable {...props} users={users.items} />
      )}
      <Pager noun="Page" page={page} pages={pages} onChange={setPage} />
    </>
  );
}
