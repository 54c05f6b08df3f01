# Makes the guests 1 to 3 the nodes of a Kubernetes cluster. The control plane and CoreDNS run in this shell's network,
# at full speed, and keep their objects in a member of Quorate. This shell can reach pods and Services by their names.

MEMORY_MB=5120
export KUBECONFIG=$WORK/control/super-admin.conf

# serve NAME COMMAND... starts a program of the control plane, with its output in control/NAME.log.
serve() { (cd control; unset "${!ETCDCTL_@}"; exec "${@:2}" > "$1.log" 2>&1) & PID[$1]=$!; }

start_control_plane() {
  local flags=(--cert-dir "$WORK/control" --apiserver-advertise-address 10.0.0.254 --kubernetes-version v1.34.0)
  kubeadm init phase certs all "${flags[@]}" > /dev/null
  kubeadm init phase kubeconfig super-admin --kubeconfig-dir control "${flags[@]}" > /dev/null
  serve store quorate --data-dir store
  serve api kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address 10.0.0.254 \
    --service-cluster-ip-range 10.96.0.0/16 --authorization-mode AlwaysAllow --client-ca-file ca.crt \
    --tls-cert-file apiserver.crt --tls-private-key-file apiserver.key --service-account-key-file sa.pub \
    --service-account-signing-key-file sa.key --service-account-issuer https://kubernetes.default.svc \
    --kubelet-preferred-address-types InternalIP \
    --kubelet-client-certificate apiserver-kubelet-client.crt --kubelet-client-key apiserver-kubelet-client.key
  await kubectl get --raw /readyz &> /dev/null
  flags=(--kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0)
  serve controllers kube-controller-manager "${flags[@]}" --service-account-private-key-file sa.key --root-ca-file ca.crt
  serve scheduler kube-scheduler "${flags[@]}"
  start_dns 30
  sysctl --quiet net.ipv4.ip_forward=1
  printf 'nameserver 10.0.0.254\nsearch cluster.local\noptions ndots:5\n' > resolv.conf
  mount --bind resolv.conf /etc/resolv.conf
}

# start_dns SECONDS caches names for that long. kubeadm's clusters have 30.
start_dns() {
  cat > control/Corefile <<END
.:53 {
  bind 10.0.0.254
  kubernetes cluster.local {
    kubeconfig $KUBECONFIG $(kubectl config current-context)
    ttl $1
  }
  cache $1
}
END
  serve dns coredns
}

# Each node has a zone of its own, and twelve local volumes. A volume is used only once.
make_node() {
  as_root "$1" <<END
# The emulator forgets its address translations at every switch of process, so these settings make switches rare.
mkdir -p /etc/systemd/system/service.d
printf '[Service]\nTimerSlackNSec=20ms\n' > /etc/systemd/system/service.d/slack.conf
printf 'w /sys/kernel/debug/sched/%s - - - - %s\n' base_slice_ns 40000000 features NO_WAKEUP_PREEMPTION > /etc/tmpfiles.d/switches.conf
systemd-tmpfiles --create switches.conf
systemctl daemon-reload
cat > /etc/kubeconfig <<FILE
$(< "$KUBECONFIG")
FILE
echo '$(< control/ca.crt)' > /etc/kubernetes-ca.crt
cat > /etc/kubelet.yaml <<FILE
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: systemd
syncFrequency: 10s
clusterDNS: [10.0.0.254]
clusterDomain: cluster.local
authentication: { x509: { clientCAFile: /etc/kubernetes-ca.crt } }
authorization: { mode: AlwaysAllow }
FILE
cat > /etc/containerd/config.toml <<FILE
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "registry.example.com/pause:1"
cni = { bin_dir = "/usr/lib/cni" }
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = { SystemdCgroup = true }
FILE
mkdir -p /etc/cni/net.d /volumes/{1..12}
cat > /etc/cni/net.d/pods.conflist <<FILE
{ "cniVersion": "1.0.0", "name": "pods", "plugins": [{ "type": "bridge", "isDefaultGateway": true, "hairpinMode": true,
  "ipam": { "type": "host-local", "subnet": "10.244.$1.0/24" } }] }
FILE
unit() { printf '[Service]\nExecStart=/media/suite/%s --kubeconfig /etc/kubeconfig\nRestart=always\nRestartSec=3\n[Install]\nWantedBy=multi-user.target\n' "\$*" > /etc/systemd/system/\$1.service; }
unit kubelet --config /etc/kubelet.yaml --housekeeping-interval 1m --node-ip 10.0.0.$1 --node-labels topology.kubernetes.io/zone=zone$1
unit kube-proxy --cluster-cidr 10.244.0.0/16 --conntrack-max-per-core 0
echo br_netfilter > /etc/modules-load.d/pods.conf
echo net.ipv4.ip_forward=1 > /etc/sysctl.d/pods.conf
systemctl restart systemd-modules-load systemd-sysctl containerd
ctr --namespace k8s.io images import /media/suite/images.tar
systemctl enable --quiet --now containerd kubelet kube-proxy
sync
END
  ip route add "10.244.$1.0/24" via "10.0.0.$1"
  for volume in {1..12}; do
    cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: guest$1-$volume }
spec:
  capacity: { storage: 100Gi }
  accessModes: [ReadWriteOnce]
  storageClassName: local
  local: { path: /volumes/$volume }
  nodeAffinity:
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [guest$1] }] }] }
END
  done | kubectl apply --filename - > /dev/null
  await kubectl wait --for condition=Ready "node/guest$1" 2> /dev/null
}

start_kubernetes() {
  for n in 1 2 3; do power_on $n; done
  start_control_plane
  kubectl apply --filename - <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: local, annotations: { storageclass.kubernetes.io/is-default-class: "true" } }
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
  for n in 1 2 3; do await_boot $n; done
  each "1 2 3" make_node
  # This shell reaches Services through the first node.
  ip route add 10.96.0.0/16 via 10.0.0.1
}
