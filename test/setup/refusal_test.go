package setup_test

import (
	"testing"

	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

// refused runs a command that must fail, with output that matches the patterns, and change nothing on the nodes.
func (s *site) refused(command string, patterns ...string) {
	s.Helper()
	defer s.unchanged(installation, s.nodes...)()
	output, err := s.terminal(command, func(string) {})
	if err == nil {
		s.Fatal("the command has succeeded")
	}
	s.match(output, patterns...)
}

const (
	addUser     = "useradd -m -p '*' -s /bin/bash deploy; cp -r .ssh ~deploy; chown -R deploy ~deploy"
	restartSSH  = "; systemctl reset-failed ssh; systemctl restart ssh"
	newHostKeys = `rm /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key` + restartSSH
)

// obstacle is a fault of a host.
type obstacle struct {
	name          string
	cause, repair string // scripts
	user          string
	remedy        string // a pattern
}

// hostObstacles keep a machine from becoming a Docker host.
var hostObstacles = []obstacle{
	{"no sudo", addUser, "userdel -rf deploy", "deploy", "NOPASSWD"},
	{"a changed host key", "cp -a /etc/ssh .; " + newHostKeys, "cp -a ssh /etc" + restartSSH, "root", "ssh-keygen -R"},
	{
		"AllowTcpForwarding no", "sed -i.old 's/^Include.*/AllowTcpForwarding no/' /etc/ssh/sshd_config" + restartSSH,
		"mv /etc/ssh/sshd_config.old /etc/ssh/sshd_config" + restartSSH, "root", "AllowTcpForwarding.*sshd_config",
	},
}

// nodeObstacles only keep it from becoming a node.
var nodeObstacles = []obstacle{
	{"a closed port", "iptables -A INPUT -i eth0 -p tcp --dport 7490 -j REJECT", "iptables -F INPUT", "root", "7490.*firewall"},
	{
		"a taken port", "systemd-run -u web --socket-property ListenStream=443 true", "systemctl stop web.socket",
		"root", "port 443.*stop",
	},
	{
		"another architecture", `printf '#!/bin/sh\nexec linux32 /usr/bin/uname "$@"' >/usr/local/bin/uname; chmod +x /usr/local/bin/uname`,
		"rm /usr/local/bin/uname", "root", `architecture.*\s+.*GOARCH=386`,
	},
}

// refusesEach runs a command with the host as its last argument, while that has each of the obstacles in turn.
func (s *site) refusesEach(obstacles []obstacle, command string, host *rig.Machine) {
	for _, o := range obstacles {
		s.try(o.name, func(s *site) {
			s.on(host, o.cause)
			defer s.on(host, o.repair)
			defer s.unchanged(installation, host)()
			defer s.unchanged("find /root -type f", s.You)()
			s.refused(command+" "+o.user+"@"+host.Address, host.Address+": .*"+o.remedy)
		})
	}
}

func TestRefusalsAndOneHost(t *testing.T) {
	tier.Soak(t, "setup")
	s := newSite(t, 1, 2)
	second, third := s.nodes[1], s.boot(3)[0]
	s.step("cluster up refuses", func(s *site) { s.refusesEach(append(hostObstacles, nodeObstacles...), s.up(), third) })

	s.nodes = s.nodes[:1]
	s.must(s.Resolve(s.Context(), shop, s.nodes...))
	s.step("a dry run changes nothing", func(s *site) {
		defer s.unchanged(installation, s.nodes...)()
		s.you(s.up()+" --dry-run", "upload asserver", "add the host")
	})
	s.step("three commands", func(s *site) {
		s.you(s.up())
		s.deployShop()
		s.secondRunChangesNothing()
	})
	s.step("host add refuses", func(s *site) {
		s.refusesEach(hostObstacles, "asctl host add", second)
		s.on(second, "iptables -A INPUT -s 10.0.0.11 -p tcp --dport 22 -j REJECT")
		s.refused("asctl host add "+rig.Logins(second), "10.0.0.12: .*h1.*firewall")
		s.on(second, "iptables -F INPUT; test ! -s /var/lib/as-engine/.ssh/authorized_keys")
		s.you(listHosts, "^h1 READY\n$")
	})
	s.step("arguments are data", func(s *site) { s.argumentsAreData(second) })
	s.try("a host of another cluster", func(s *site) {
		const colleague, remedy = "HOME=/srv ", ": .*another cluster.*remove"
		defer s.unchanged(installation, second)()
		s.you(colleague + rig.ClusterUp + rig.Logins(third))
		for _, host := range []*rig.Machine{s.nodes[0], second} {
			s.refused(rig.ClusterUp+"--name other "+rig.Logins(host), host.Address+remedy)
			s.refused(colleague+"asctl host add "+rig.Logins(host), host.Address+remedy)
		}
	})
	s.try("the nodes refuse another host key", func(s *site) {
		s.on(second, newHostKeys+"; pkill -u as-engine")
		s.await(s.You, "asctl host describe containers/h2", "another host key.*--replace")
		s.must(s.TrustHostKey(s.Context(), second))
		s.refused("asctl host add --name h2 "+rig.Logins(second), "10.0.0.12: .*host key.*--replace")
	})
}

// argumentsAreData adds the host, with a text in each place that would create a file if a shell evaluated it.
func (s *site) argumentsAreData(host *rig.Machine) {
	const text, quoted = `$(>/ran)'$(>/ran)';>/ran #`, `"$(cat text)"`
	s.on(s.You, `echo "$1" >text`, text)
	s.on(host, `echo "$1" >/proc/sys/kernel/hostname`, text)
	add := "asctl host add " + rig.Logins(host)
	s.refused("asctl host add root@"+quoted, "HOST")
	s.refused(add+" --address "+quoted, "address")
	s.refused(add+" --name "+quoted, "name|id")
	s.refused(s.up()+" --name "+quoted, "name")
	s.you(add + " --name h2 --label note=" + quoted)
	s.refused(add+" --name h2 --label note=other", "host update")
	if label := s.on(s.You, "asctl host get containers/h2 --jq .labels.note"); label != text {
		s.Errorf("the label is %q, want %q", label, text)
	}
	for _, m := range []*rig.Machine{s.You, s.nodes[0], host} {
		s.on(m, "test ! -e /ran")
	}
}
