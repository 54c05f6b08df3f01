# Follows the guide for Kubernetes on three nodes: first without TLS and auth, and then with them.
source "$ROOT/suites/machines/nodes.bash"
ln -s "$ROOT/contrib" .
page guides/kubernetes
# Small members that restart quickly.
SMALL='minReadySeconds: 2
resources: { requests: { cpu: 100m, memory: 256Mi }, limits: { memory: 256Mi } }'

show_logs() { kubectl get pods --output wide; kubectl get events | tail -n 30; kubectl logs --selector app.kubernetes.io/instance=quorate --prefix | cut -c 1-400; }
# use_members COUNT makes `quorate` connect to that many members.
use_members() { ETCDCTL_ENDPOINTS=$(seq --separator , --format quorate-%g.quorate.default.svc:2379 0 $(($1 - 1))); export ETCDCTL_ENDPOINTS; }
write_to_service() { ETCDCTL_ENDPOINTS=quorate-client.default.svc:2379 start_writes; }
change() { helm upgrade quorate contrib/chart --reuse-values --timeout 10m --set "$1" > /dev/null; }
uninstall() {
  helm uninstall quorate --cascade foreground --wait
  kubectl delete pvc --all
  kubectl delete configmap quorate
}
cache_names_for() { stop dns; start_dns "$1"; }
# settle [COUNT] waits until all pods are current and ready, and their members healthy.
settle() {
  kubectl rollout status statefulset/quorate --timeout 25m | tail -n 1
  use_members "${1:-3}"
  await is_healthy "${1:-3}"
}
field_of() { kubectl get "$1" --output "jsonpath={$2}"; }
backup_pod() { kubectl get pods --selector app.kubernetes.io/name=quorate-backup --output name; }
is_backed_up() { backup_has "$(field_of "$(backup_pod)" .status.podIP)" "$1"; }
never_restarted() { not grep '[1-9]' <<< "$(field_of pods '.items[*].status.containerStatuses[*].restartCount')"; }
# lose_volume N... deletes the claims and the pods of these members.
lose_volume() { local n; for n; do kubectl delete "pvc/data-quorate-$n" "pod/quorate-$n" --wait=false; done; }

# issue CA signs the certificates of the members and of root with that CA, which it creates.
issue() {
  local key=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc)
  local leaf=(-CA "$1.crt" -CAkey "$1.key" -addext basicConstraints=CA:FALSE)
  "${key[@]}" -subj "/CN=$1" -keyout "$1.key" -out "$1.crt"
  "${key[@]}" "${leaf[@]}" -subj /CN=root -keyout root.key -out root.crt
  "${key[@]}" "${leaf[@]}" -subj /CN=quorate -keyout member.key -out member.crt \
    -addext 'subjectAltName=DNS:*.quorate.default.svc,DNS:quorate-client.default.svc'
} 2> /dev/null
# The nodes' clocks fall behind, so a later certificate would not yet be valid there.
issue first-ca
(mkdir next; cd next; issue second-ca)
apply_secrets() {
  for name in member root; do
    kubectl create secret generic "quorate-$name-tls" --from-file "tls.crt=$name.crt,tls.key=$name.key,ca.crt" \
      --dry-run=client --output yaml | kubectl apply --filename -
  done
}
# Waits until the kubelet has given all pods the current files.
await_secrets() {
  local pod
  for pod in quorate-{0,1,2} "$(backup_pod)"; do await pod_has "$pod" root; done
  for pod in quorate-{0,1,2}; do await pod_has "$pod" member; done
}
pod_has() { cmp --quiet <(kubectl exec "$1" -- cat "/run/secrets/$2-tls/"{ca,tls}.crt) <(cat ca.crt "$2.crt"); }

# Two cores can only just emulate five members. So this case has its own cluster, without a backup and with few
# heartbeats and writes.
five_members_and_back() {
  cache_names_for 2
  helm install quorate contrib/chart --set image.repository=registry.example.com/quorate --values - > /dev/null <<END
$SMALL
backup: { enabled: false }
extraArgs: [--heartbeat-interval=500, --election-timeout=5000]
END
  settle
  PAUSE_MS=5000 write_to_service
  change replicas=5
  settle 5
  change replicas=3
  settle
  check_writes
  uninstall
  cache_names_for 30
}

# --- The cases without TLS, at first with the chart's defaults.

install_the_chart() {
  block Install
  settle
  # The command shares the pod's emulated processor, so it can make the member look stalled.
  kubectl exec quorate-0 -- quorate status --dial-timeout 1m --command-timeout 1m > exec.log || true
  test "$(grep -c '^quorate-[012]' exec.log)" = 3
  quorate put kept yes
  await is_backed_up "$(revision)"
  never_restarted
}

upgrade() {
  write_to_service
  change autoCompactionRetention=2h
  settle
  check_writes
}

drain() {
  local node
  node=$(field_of "pod/$(leader)" .spec.nodeName)
  write_to_service
  kubectl drain "$node" --timeout 5m
  await shows "cannot be reached"
  kubectl uncordon "$node"
  settle
  check_writes
}

lost_volume() {
  local id
  id=$(id_of quorate-1)
  write_to_service
  lose_volume 1
  await has_new_id quorate-1 "$id"
  settle
  check_writes
}
has_new_id() { is_healthy && test "$(id_of "$1")" != "$2"; }

power_cut_of_all_nodes() {
  write_to_service
  cut_power 1 2 3
  boot 1 2 3
  await is_healthy
  settle
  check_writes
}

restore_from_the_backups_volume() {
  quorate put kept still
  await is_backed_up "$(revision)"
  # From here on, most cases restart every member, so they do not wait as long as the upgrade above.
  cache_names_for 2
  lose_volume 0 1 2
  await waits_for_the_backup
  block Recovery
  echo "$SMALL" >> saved-values.yaml
  block "Restore from the backup's volume"
  settle
  test "$(quorate get kept)" = still
  quorate put kept again
  await is_backed_up "$(revision)"
}
waits_for_the_backup() { kubectl logs quorate-0 > member.log && grep -F "it holds data" member.log > /dev/null; }

memory_limit() {
  # To be quick, the members have half of the memory that the manual asks for, which is too little to delete all keys
  # in one request. The part for systemd does that.
  fill_memory jobs other
  await shows "has reached its memory limit"
  may_time_out quorate del --prefix jobs/ --yes
  await has_no_jobs
  may_time_out quorate compact "$(revision)" --physical
  await quorate put kept again
  not grep OOMKilled <<< "$(field_of pods '.items[*].status.containerStatuses')"
}

lost_quorum() {
  quorate put kept yes
  quorate get kept --endpoints quorate-0.quorate.default.svc:2379
  lose_volume 1 2
  await shows "The best survivor is quorate-0"
  block Recovery
  section "A lost quorum"
  settle
  test "$(quorate get kept)" = yes
}

node_that_stays_away() {
  local node pod id
  # The first node carries this shell's connections to Services, and the backup's volume cannot move.
  node=$(field_of pods '.items[*].spec.nodeName' | tr ' ' '\n' | grep -vx -e guest1 -e "$(field_of "$(backup_pod)" .spec.nodeName)" | tail -n 1)
  pod=$(kubectl get pods --field-selector "spec.nodeName=$node" --output name) pod=${pod#pod/}
  id=$(id_of "$pod")
  write_to_service
  cut_power "${node#guest}"
  await shows "$pod cannot be reached"
  kubectl wait --for condition=Ready=Unknown "node/$node" --timeout 5m
  kubectl delete node "$node"
  lose_volume "${pod#quorate-}"
  await has_new_id "$pod" "$id"
  settle
  check_writes
}

# --- The cases with TLS and auth, on the two remaining nodes. Under emulation, such pods start several times slower.

install_with_secrets() {
  uninstall
  cp first-ca.crt ca.crt
  apply_secrets
  kubectl create secret generic quorate-password --from-literal password=secret
  cat > production.yaml <<END
$SMALL
tls: { enabled: true }
auth: { enabled: true, passwordSecret: quorate-password }
END
  substitute "--set image.repository" "--values production.yaml --set image.repository"
  block Install
  export ETCDCTL_CACERT=$WORK/ca.crt ETCDCTL_CERT=$WORK/root.crt ETCDCTL_KEY=$WORK/root.key
  settle
  quorate auth status | grep true
  quorate put kept yes
}

# Replaces the CA too, so that nothing works afterwards unless every process has read the new files.
renewal_under_running_pods() {
  cp root.crt old-root.crt; cp root.key old-root.key
  ETCDCTL_CERT=old-root.crt ETCDCTL_KEY=old-root.key write_to_service
  cat next/second-ca.crt >> ca.crt
  apply_secrets
  await_secrets
  cp next/{root,member}.* .
  apply_secrets
  await_secrets
  check_writes
  cp next/second-ca.crt ca.crt
  apply_secrets
  await_secrets
  await is_healthy
  not quorate get kept --cert old-root.crt --key old-root.key --dial-timeout 5s --command-timeout 5s
  never_restarted
  # The backup must connect again, with its new certificate.
  kubectl delete pod quorate-{0,1,2}
  settle
  quorate put kept again
  await is_backed_up "$(revision)"
}

run_cases start_kubernetes five_members_and_back install_the_chart upgrade drain lost_volume power_cut_of_all_nodes \
  restore_from_the_backups_volume lost_quorum memory_limit node_that_stays_away install_with_secrets renewal_under_running_pods
