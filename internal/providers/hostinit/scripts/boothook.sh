#!/bin/sh -e
# cloud-init runs this at each boot, before sshd starts. What may wait or need the network is left to as-join.service.
instance='{{.Instance}}' line='{{.Line}}'
{{script "prelude"}}
groupadd -rf docker
rm -f $keys # the image may be a snapshot of another cluster's host
{{script "authorize"}}
mkdir -p /etc/ssh/sshd_config.d /etc/systemd/system/docker.service.d
cat >/etc/ssh/sshd_config.d/00-as-engine.conf <<END
Match User as-engine
	AllowUsers as-engine
	AllowGroups docker
	AllowTcpForwarding local
	AllowStreamLocalForwarding local
	DisableForwarding no
	PermitOpen any
END
# Neither Docker nor ufw resets the table raw. The host's own requests do not pass it. Some clouds have DNS there.
rule='PREROUTING -t raw -d 169.254.169.254 -p tcp ! --dport 53 -j DROP'
block_metadata="iptables -w -C $rule 2>/dev/null || iptables -w -I $rule"
cat >/etc/systemd/system/docker.service.d/as-metadata.conf <<END
[Service]
ExecStartPre=/bin/sh -c '$block_metadata'
END
! grep -qsx "$instance" /var/lib/as-engine/joined || exit 0

install -m 600 /dev/null /run/as-join.sh
cat >/run/as-join.sh <<'END'
instance='{{.Instance}}' proof='{{.Proof}}'
{{script "prelude"}}
fail() { echo "$1" && exit 1; }
{{script "apt"}}
{{script "install-sshd"}}
if [ -e $installing_docker ] || ! has dockerd; then
{{script "install-docker"}}
fi
{{script "start-docker"}}
exec 9>&- # the subshell takes the lock anew
(
{{script "install-nftables"}}
) &
timeout 60 tail --pid=$! -s 0.1 -f /dev/null || true # the host joins without nftables, too
{{script "join"}}
wait
END
cat >/run/systemd/system/as-join.service <<END
[Unit]
After=cloud-final.service
[Service]
ExecStart=/bin/sh /run/as-join.sh '$block_metadata'
Restart=on-failure
RestartSec=10
END
systemctl daemon-reload
systemctl start --no-block as-join
