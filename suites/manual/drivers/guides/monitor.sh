# Checks that the reference lists every alert, and runs the guide against one member that has had a few requests.
for alert in $(grep -oP 'alert: \K\w+' "$ROOT/contrib/prometheus/alerts.yaml"); do
  grep -qF "\`$alert\`" "$ROOT/docs/reference/status.md" || { echo "the reference lacks $alert"; false; }
done
substitute 10.0.0.1 127.0.0.1
one_member --listen-metrics-urls http://127.0.0.1:2381
quorate put shop/orders/1 new
quorate get shop/orders/ --prefix
rest
quorate top --once | grep shop/orders/1
