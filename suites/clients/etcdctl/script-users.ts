/** etcdctl with users and roles: creating them, their permissions, and disabling auth again. One member. */

export const USERS_SCRIPT: string = String.raw`
auth status
auth status -w json
auth enable
auth disable
user list
role list
user add root:r
user add root:r
user add root:r -w json
user add alice --interactive=false < 'wonder\n'
user add bob:b
user add ''
user add cert --no-password
user add cert2 --no-password -w json
user get alice
user get alice -w json
user get alice --detail
user get nobody
user list
user list -w json
user passwd bob --interactive=false < 'builder\n'
user passwd nobody --interactive=false < 'x\n'
user delete cert2
user delete cert2
role add readers
role add readers
role add writers -w json
role add root
role list
role list -w json
role get readers
role get nobody
role grant-permission readers read a
role grant-permission readers read b d
role grant-permission readers read p --prefix
role grant-permission readers read z --from-key
role grant-permission readers write a
role grant-permission readers read b d -w json
role grant-permission readers read d b
role grant-permission readers own a
role grant-permission nobody read a
role grant-permission writers readwrite w --prefix
role grant-permission writers write x
role get readers
role get readers -w json
role get writers
role get root
role revoke-permission readers a
role revoke-permission readers a
role revoke-permission readers b d
role revoke-permission readers b d
role revoke-permission readers p --prefix
role revoke-permission readers z --from-key
role grant-permission readers read r --prefix
user grant-role alice readers
user grant-role alice readers
user grant-role alice writers
user grant-role alice nothing
user grant-role nobody readers
user get alice
user get alice --detail
user revoke-role alice readers
user revoke-role alice readers
user grant-role bob readers
auth enable
auth enable
user grant-role root root
auth enable
auth enable
user list
get r
put r1 1
--user root:r put r1 1
--user root:r put r2 2
--user root:r put w1 1
--user root:r auth status
--user root:r auth enable
--user root:wrong get r
--user nobody:x get r
--user cert:x get r
--user bob:builder get r --prefix
--user bob:builder get r1 -w json
--user bob:builder get r --prefix --sort-by VALUE --order DESCEND
--user bob:builder get r --from-key
--user bob:builder get w1
--user bob:builder put r1 2
--user bob:builder del r1
--user alice:wonder put w1 2
--user alice:wonder put w1 3 --prev-kv
--user alice:wonder put x 1
--user alice:wonder put x 1 --prev-kv
--user alice:wonder get x
--user alice:wonder del w1 --prev-kv
--user alice:wonder del r --prefix
--user alice:wonder txn < 'mod("w1") > "0"\n\nput w2 1\n\nput w3 1\n\n'
--user alice:wonder txn < 'mod("r1") > "0"\n\nput w2 1\n\nput w3 1\n\n'
--user alice:wonder txn < '\nput w2 1\nput r9 1\n\n\n'
--user alice:wonder lease grant 600 => LEASE1
--user alice:wonder put w5 1 --lease=$LEASE1
--user bob:builder lease revoke $LEASE1
--user bob:builder lease keep-alive $LEASE1 --once
--user bob:builder lease list
--user alice:wonder lease revoke $LEASE1
--user alice:wonder compaction 2
--user alice:wonder member list
--user alice:wonder alarm list
--user alice:wonder alarm disarm
--user alice:wonder user get alice
--user alice:wonder user get bob
--user alice:wonder role get writers
--user alice:wonder role get readers
--user alice:wonder user list
--user alice:wonder role add mine
--user alice:wonder auth disable
~took --user alice:wonder endpoint health
--user bob:builder watch w
--user root:r user delete root
--user root:r user revoke-role root root
--user root:r role delete root
--user root:r user passwd bob --interactive=false < 'other\n'
--user bob:builder get r1
--user bob:other get r1
--user root:r role delete readers
--user bob:other get r1
--user root:r user get bob
--user root:r user delete bob
--user bob:other get r1
--user root:r user list
--user root:r role list
--user root:r auth disable
get r --prefix
auth status
role delete writers
user delete root
user list
`;
