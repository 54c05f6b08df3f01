# Restarts one of three members as the page says, and checks that it gets the write that it has missed.
# The program stays the same here. process-history-upgrade.test.ts upgrades from the real earlier releases.
systemctl() {
  case "$*" in
    "stop quorate") stop m1 ;;
    "start quorate") start m1 ;;
    *) return 1 ;;
  esac
}

three_members
quorate put before upgrade
section "Prepare"
quorate snapshot status before-upgrade.db

block "Upgrade each member" 1
quorate put during upgrade
mv m1.log m1.before.log
block "Upgrade each member" 2
await logs m1 "ready to serve"
await shows "No problems"
rest

for key in before during; do test "$(quorate get "$key" --endpoints 127.0.0.1:2379)" = upgrade; done
# The comparison of a block's output ignores numbers, so the release on the page is checked here.
grep -F "$(quorate --version | grep 'Git SHA')" "$PAGE"
