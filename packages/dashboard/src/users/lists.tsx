/** The lists of users and of roles. They are read-only if the `open` prop is undefined. */
import type { Permission } from "@quorate/client";
import { useSession } from "../frame/session.ts";
import { Button, IconButton } from "../ui/button.tsx";
import { escapeText } from "../ui/bytes.ts";
import { plural } from "../ui/format.ts";
import { Badge, Card } from "../ui/layout.tsx";
import { type Column, Table } from "../ui/table.tsx";
import { Name } from "../ui/text.tsx";
import { type Account, type Accounts, holdersOf, ROOT, type Role } from "./accounts.ts";
import type { Open } from "./change-dialog.tsx";
import { ACCESS_LABELS, DeleteRole, GrantPermission, Keys, RevokePermission } from "./role-dialogs.tsx";
import { ChangePassword, DeleteUser, GrantRole, RevokeRole } from "./user-dialogs.tsx";

type ListProps = { readonly accounts: Accounts; readonly open: Open | undefined };

export function UserTable({ users, accounts, open }: ListProps & { readonly users: readonly Account[] }) {
  const ownName = useSession().user?.name;
  // While auth is enabled, the cluster refuses to delete the root user or to revoke its root role.
  const isFixed = ({ name }: Account): boolean => accounts.isEnabled && name === ROOT;
  const roleOf = (user: Account, role: string) => (
    <span key={role} class="users-role">
      <Name value={role} />
      {open && !(isFixed(user) && role === ROOT) && (
        <IconButton
          small
          icon="close"
          label={`Revoke ${escapeText(role)}`}
          onClick={() => open((props) => <RevokeRole {...props} user={user} role={role} />)}
        />
      )}
    </span>
  );
  const columns: Column<Account>[] = [
    {
      title: "User",
      cell: ({ name }) => (
        <>
          <Name value={name} /> {name === ownName && <Badge tone="accent">You</Badge>}
        </>
      ),
    },
    {
      title: "Roles",
      cell: (user) =>
        user.roles.length === 0 ? (
          <span class="muted">None</span>
        ) : (
          <span class="row">{user.roles.map((role) => roleOf(user, role))}</span>
        ),
    },
  ];
  if (open !== undefined) {
    const cell = (user: Account) => (
      <span class="row users-actions">
        <Button small icon="plus" onClick={() => open((props) => <GrantRole {...props} user={user} />)}>
          Grant role
        </Button>
        <Button small icon="key" onClick={() => open((props) => <ChangePassword {...props} user={user} />)}>
          Password
        </Button>
        <Button
          small
          icon="trash"
          disabled={isFixed(user)}
          onClick={() => open((props) => <DeleteUser {...props} user={user} />)}
        >
          Delete
        </Button>
      </span>
    );
    columns.push({ title: "Actions", hidesTitle: true, cell });
  }
  return (
    <Card flush>
      <Table label="Users" rows={users} rowKey={({ name }) => name} columns={columns} />
    </Card>
  );
}

export function RoleCard({ role: { name, permissions }, accounts, open }: ListProps & { readonly role: Role }) {
  const columns: Column<Permission>[] = [
    { title: "Keys", cell: ({ keys }) => <Keys keys={keys} /> },
    { title: "Access", cell: ({ access }) => ACCESS_LABELS[access] },
  ];
  if (open !== undefined) {
    const cell = (permission: Permission) => (
      <Button
        small
        onClick={() => open((props) => <RevokePermission {...props} role={name} permission={permission} />)}
      >
        Revoke
      </Button>
    );
    columns.push({ title: "Actions", hidesTitle: true, numeric: true, cell });
  }
  const actions = open && (
    <>
      {name !== ROOT && (
        <Button small icon="plus" onClick={() => open((props) => <GrantPermission {...props} role={name} />)}>
          Grant permission
        </Button>
      )}
      <Button
        small
        icon="trash"
        disabled={accounts.isEnabled && name === ROOT}
        onClick={() => open((props) => <DeleteRole {...props} role={name} />)}
      >
        Delete
      </Button>
    </>
  );
  const title = (
    <>
      <Name value={name} /> <Badge>{plural(holdersOf(accounts, name).length, "user")}</Badge>
    </>
  );
  return (
    <Card flush title={title} actions={actions}>
      {name === ROOT || permissions.length === 0 ? (
        <p class="muted users-note">{name === ROOT ? "This role may do everything." : "No permissions."}</p>
      ) : (
        <div class="users-permissions">
          <Table
            label={`Permissions of ${escapeText(name)}`}
            rows={permissions}
            rowKey={(one) => String(permissions.indexOf(one))}
            columns={columns}
          />
        </div>
      )}
    </Card>
  );
}
