# Enables auth with a password, and checks that no login is needed after the page has disabled it.
one_member
quorate user add root:change-me
quorate user grant-role root root
quorate auth enable
quorate --user root:change-me put greeting hello
if quorate get greeting; then false; fi
block "Disabling auth"
test "$(quorate get greeting)" = hello
