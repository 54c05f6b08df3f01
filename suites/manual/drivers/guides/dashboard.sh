# Checks that the dashboard is served by a member, and at the address that `quorate ui` prints.
serves_page() { curl --silent --fail --location "$1" | grep -ci '<!doctype html>'; }

one_member
serves_page http://127.0.0.1:2379/ui/
background ui 'Through `quorate ui`'
await logs ui Ctrl-C
serves_page "$(grep -om 1 'http://127.0.0.1:[0-9]*/[a-z/]*' ui.log)"
stop ui
