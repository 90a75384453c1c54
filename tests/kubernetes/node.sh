#!/bin/bash
# node.sh DIRECTORY COMMAND…: runs the command beside a Kubernetes cluster of one node.
#
# main.py starts this script as the first process of new network, mount, PID and UTS namespaces, so everything ends
# with it. No interface leads out of them. DIRECTORY/*.tar are the images, with pause:local.
#
#   192.168.77.0/24   the node, and the network namespace `outside`, which has no route to pods and Services
#   192.168.78.0/24   addresses for load balancers, which `outside` reaches
#   10.88.0.0/24      pods
#   10.96.0.0/24      Services
set -euo pipefail

NODE=192.168.77.1
BRIDGE=10.88.0.1
START_SECONDS=300
HERE=$(cd "$(dirname "$0")" && pwd)
WORK=$1
shift

isolate() {
  local directory setting file
  hostname node
  for directory in /run /var/log /var/lib; do mount --types tmpfs none "$directory"; done
  mount --make-rshared /
  # The kubelet demands these values. Private files keep it from changing the machine's settings.
  mkdir sysctl
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=sysctl/$(basename "${setting%=*}")
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
  done
  printf 'nameserver %s\nsearch cluster.local\n' $BRIDGE >resolv.conf
  mount --bind resolv.conf /etc/resolv.conf
}

make_networks() {
  ip link set lo up
  ip link add cni0 address 02:00:00:00:00:01 up type bridge
  ip address add $BRIDGE/24 dev cni0
  ip route add default dev cni0
  ip netns add outside
  ip link add eth0 up type veth peer name eth0 netns outside
  ip address add $NODE/24 dev eth0
  ip -netns outside link set lo up
  ip -netns outside link set eth0 up
  ip -netns outside address add 192.168.77.2/24 dev eth0
  ip -netns outside route add 192.168.78.0/24 via $NODE
}

write_configuration() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,1,system:masters" >tokens
  openssl genrsa -out accounts.key 2048
  cat >config <<END
{"apiVersion": "v1", "kind": "Config", "current-context": "node",
 "contexts": [{"name": "node", "context": {"cluster": "node", "user": "admin"}}],
 "clusters": [{"name": "node", "cluster": {"server": "https://$NODE:6443", "certificate-authority": "$WORK/certs/apiserver.crt"}}],
 "users": [{"name": "admin", "user": {"token": "$token"}}]}
END
  mkdir cni
  cat >cni/pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
 "ipam": {"type": "host-local", "subnet": "10.88.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
  cat >containerd.toml <<END
version = 2
root = "$WORK/containerd"
[plugins."io.containerd.internal.v1.opt"]
path = "$WORK/opt"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:local"
restrict_oom_score_adj = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "$WORK/cni"
END
  cat >kubelet.yaml <<END
{"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "cgroupDriver": "cgroupfs",
 "cgroupsPerQOS": false, "enforceNodeAllocatable": [], "failSwapOn": false, "failCgroupV1": false,
 "protectKernelDefaults": true, "oomScoreAdj": 0, "imageGCHighThresholdPercent": 100,
 "evictionHard": {"nodefs.available": "1%"}, "clusterDNS": ["$BRIDGE"], "clusterDomain": "cluster.local",
 "volumePluginDir": "$WORK/plugins", "authorization": {"mode": "AlwaysAllow"},
 "authentication": {"anonymous": {"enabled": true}, "webhook": {"enabled": false}},
 "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock"}
END
}

# start PROGRAM ARGUMENT…: in a session of its own, so that Ctrl-C in the command does not reach it.
start() { setsid "$@" &>"logs/$1.log" </dev/null & }

await() {
  until "$@" &>/dev/null; do
    ((SECONDS < START_SECONDS)) || { echo "node.sh: '$*' keeps failing; see $WORK/logs" >&2 && exit 1; }
    sleep 1
  done
}

start_kubernetes() {
  local archive
  mkdir logs
  start etcd --data-dir etcd --unsafe-no-fsync
  start containerd --config containerd.toml
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certs --advertise-address $NODE \
    --token-auth-file tokens --authorization-mode RBAC --service-account-key-file accounts.key \
    --service-account-signing-key-file accounts.key --service-account-issuer https://kubernetes.default.svc \
    --service-cluster-ip-range 10.96.0.0/24 --kubelet-preferred-address-types InternalIP
  await ctr version
  for archive in *.tar; do ctr --namespace k8s.io images import "$archive"; done >logs/import.log
  await kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig config --leader-elect=false --root-ca-file certs/apiserver.crt \
    --service-account-private-key-file accounts.key --flex-volume-plugin-dir "$WORK/plugins"
  start kube-scheduler --kubeconfig config --leader-elect=false
  start kubelet --kubeconfig config --config kubelet.yaml --root-dir "$WORK/kubelet" --node-ip $NODE \
    --node-labels topology.kubernetes.io/zone=zone-a
  start kube-proxy --kubeconfig config --conntrack-max-per-core 0 --oom-score-adj 0 --masquerade-all
  touch hosts
  start dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --addn-hosts="$WORK/hosts"
  start python3 "$HERE/addons.py" "$WORK" $!
  await kubectl wait --for=condition=Ready node/node
  await kubectl get serviceaccount default
}

[[ $$ == 1 && $(ip -oneline link show up) == "" ]] || { echo "node.sh needs new namespaces: use main.py" >&2 && exit 2; }
cd "$WORK"
isolate
make_networks
write_configuration
start_kubernetes
cd "$OLDPWD"
echo "Kubernetes is running. From another terminal, use it with $WORK/enter COMMAND" >&2
"$@"
