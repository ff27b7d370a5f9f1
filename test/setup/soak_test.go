package setup_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

func TestHardenedHostWithoutDocker(t *testing.T) {
	tier.Soak(t, "setup")
	s := newSite(t, 1)
	host := s.nodes[0]
	s.replaceDockerByRepository(host)
	s.on(host, addUser+`
		printf 'deploy ALL=(ALL) NOPASSWD:ALL\nDefaults umask=077\n' >/etc/sudoers.d/deploy
		echo 'printf Welcome; echo You have mail >&2; umask 077' >/home/deploy/.bashrc
		mount -o remount,noexec /tmp
		echo Web_1.example.com >/proc/sys/kernel/hostname; echo 127.0.1.1 Web_1.example.com >>/etc/hosts
		printf 'Port 2222\nPermitRootLogin no\n' >>/etc/ssh/sshd_config`+restartSSH)
	s.on(s.You, `printf 'Host web\nHostName %s\nHostKeyAlias %s\nPort 2222\nUser deploy\n' "$1" "$1" >.ssh/config`, host.Address)
	s.you(rig.ClusterUp+"web", "install Docker")
	s.deployShop()
	s.you(listHosts, "^web-1 READY")
	s.match(s.on(host, "docker info; docker inspect $(docker ps -qf label=as.instance)"), "Live Restore Enabled: true", "max-size")
	s.match(s.on(host, "systemctl is-enabled asserver docker"), "^enabled\nenabled$")
	s.you(rig.ClusterUp+"web", "nothing to change")
}

// replaceDockerByRepository removes Docker, and gives apt a directory with its package as the only source. The
// package apparmor is empty there, because the real one would load profiles into this computer's kernel.
func (s *site) replaceDockerByRepository(host *rig.Machine) {
	download := exec.Command("sh", "-ec", `apt-get download docker.io; cp ./*.deb "$0"`, host.Path("/srv/docker.deb"))
	download.Dir = s.TempDir()
	if output, err := download.CombinedOutput(); err != nil {
		s.Fatalf("%s: %v: %s", download, err, output)
	}
	s.on(host, `cd /srv; rm -rf /usr/sbin/policy-rc.d /etc/apt/sources.list.d /var/lib/man-db/auto-update
		systemctl stop docker.socket docker; dpkg --remove docker.io; ip link delete docker0; rm -f /run/docker.sock
		mkdir -p apparmor/DEBIAN
		printf 'Package: apparmor\nVersion: 3\nArchitecture: all\n' >apparmor/DEBIAN/control
		dpkg-deb --build apparmor
		for file in *.deb; do
			dpkg-deb --field $file
			printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' $file $(wc -c <$file) "$(sha256sum $file)"
		done >Packages
		echo 'deb [trusted=yes] file:/srv ./' >/etc/apt/sources.list`)
}

func TestClusterGrowsAndIsRepaired(t *testing.T) {
	tier.Soak(t, "setup")
	s := newSite(t, 1)
	s.you(s.up())
	s.deployShop()
	s.nodes = append(s.nodes, s.boot(2, 3)...)
	s.step("from one node to three", func(s *site) {
		s.refused(s.up(), "--yes")
		s.you(s.up() + " --yes")
		s.checkRepaired()
	})
	s.step("the first node is installed anew", func(s *site) {
		s.nodes[0] = s.boot(1)[0]
		s.refused(s.up(), "--yes")
		s.you(s.up() + " --yes")
		s.checkRepaired()
	})
	s.step("a node has lost its data", func(s *site) {
		s.on(s.nodes[1], "systemctl stop asserver; rm -r /var/lib/as")
		s.you(s.up() + " --yes")
		s.checkRepaired()
	})
	s.step("a host is installed anew", func(s *site) {
		s.hostJoins(s.boot(4)[0])
		host := s.boot(4)[0]
		s.await(s.You, listHosts, "h4 UNREACHABLE")
		s.refused("asctl host add "+rig.Logins(host), "--replace")
		s.you("asctl host add --replace --yes " + rig.Logins(host))
		s.you(listHosts, "h4 READY")
		s.you("asctl group update shop --min 8")
		s.await(s.You, hostsOf("shop"), `^(h\d ?){8}$`)
		s.await(host, "docker ps", rig.Image)
	})
}

func (s *site) checkRepaired() {
	s.Helper()
	s.awaitHealthy()
	s.awaitCertificate(shop)
	s.secondRunChangesNothing()
}

func TestSettingsAndDisturbedUpgrades(t *testing.T) {
	tier.Soak(t, "setup")
	s := newSite(t, 1, 2, 3)
	s.you(s.up())
	s.deployShop()
	const writeSettings = `echo "$1" >` + clusterDirectory + "/asserver.yaml"
	s.step("wrong settings", func(s *site) {
		s.on(s.You, writeSettings, "log-levle: debug")
		s.refused(s.up(), "log-levle", clusterDirectory)
	})
	s.step("another pool with its files", func(s *site) {
		defer s.startLoad(shop, s.nodes...)()
		for _, file := range []string{"/server.pem", "/server-key.pem"} {
			s.must(s.You.Copy(s.Services.Path("/srv"+file), clusterDirectory+file))
		}
		s.on(s.You, writeSettings, `providers: {balancer: {edge: {pools: {admin: {mode: http, listen: "${NODE_ADDRESS}:8443",
  tls: {certificates: [{cert-file: server.pem, key-file: server-key.pem}]}}}}}}`)
		s.you(s.up())
		for _, node := range s.nodes {
			s.you("curl -sS --connect-to ::" + node.Address + ": https://admin.example.com:8443/")
		}
		s.checkRepaired()
	})
	s.step("the master key is replaced", func(s *site) {
		defer s.startLoad(shop, s.nodes...)()
		serial := s.awaitCertificate(shop)
		for _, edit := range []string{"$ a " + strings.Repeat("0123456789", 4), "1{h;d};2G", "2d"} {
			s.on(s.You, `sed -i "$1" `+clusterDirectory+"/master-key", edit)
			s.you(s.up() + " --yes")
		}
		s.match(s.awaitCertificate(shop), serial)
		s.you("asctl group update shop --min 3 --wait")
		s.checkRepaired()
	})
	s.step("an edited file", func(s *site) {
		s.on(s.nodes[1], "echo 'log-level: debug' >>/etc/as/asserver.yaml")
		s.refused(s.up(), "10.0.0.12: .*edited", `\+log-level: debug`)
		s.on(s.nodes[1], "cp /etc/as/written.yaml /etc/as/asserver.yaml")
	})
	const restart = "update and restart the node"
	s.step("an interrupted upgrade", func(s *site) {
		defer s.startLoad(shop, s.nodes...)()
		s.on(s.You, newBinary)
		leader, _ := s.roles()
		s.interrupt(leader.Address+": "+restart, "KILL")
		s.you(s.up())
		s.checkUpgraded()
	})
	s.step("the leader is killed during an upgrade", func(s *site) {
		s.on(s.You, newBinary)
		leader, _ := s.roles()
		_, err := s.terminal(s.up(), func(line string) {
			if strings.Contains(line, restart) && leader != nil {
				s.on(leader, "systemctl kill --kill-who=main -s KILL asserver")
				leader = nil
			}
		})
		s.must(err)
		if leader != nil {
			s.Fatalf("no step was %q", restart)
		}
		s.checkUpgraded()
		s.checkRepaired()
	})
}
