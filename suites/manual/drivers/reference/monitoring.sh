# Checks that the page explains every alert, and runs its commands against one member.
for alert in $(grep -oP 'alert: \K\w+' "$ROOT/contrib/prometheus/alerts.yaml"); do
  grep -qF "| \`$alert\` |" "$PAGE" || { echo "the page lacks $alert"; false; }
done
one_member
quorate put greeting hello
rest
