package setup_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/hostinit"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

// A host has the program nft, but not the service, which would flush the rules of Docker and ufw.
const (
	nftablesState  = "nft --version; systemctl is-enabled nftables || true; systemctl is-active nftables || true"
	nftablesIsIdle = `^nftables v.*\ndisabled\ninactive$`
)

// newDebian13Site is newSite for a test that boots hosts of Debian 13.
func newDebian13Site(t *testing.T) *site {
	t.Helper()
	contracttest.NeedProgram(t, "mmdebstrap", "mmdebstrap")
	return newSite(t)
}

// booted returns the hosts that a method of the rig has booted.
func (s *site) booted(hosts []*rig.Machine, err error) []*rig.Machine {
	s.Helper()
	s.must(err)
	return hosts
}

func TestDebian13FromAnArchive(t *testing.T) {
	tier.Soak(t, "debian13")
	s := newDebian13Site(t)
	s.nodes = s.booted(s.BootDebian13(s.Context(), 1, 2, 3))
	s.must(s.Resolve(s.Context(), shop, s.nodes...))
	s.step("the archive is unpacked", (*site).installFromArchive)
	s.try("one host has no access to apt", func(s *site) {
		unblock, err := s.nodes[2].BlockApt(s.Context())
		s.must(err)
		defer func() { s.must(unblock()) }()
		s.refused(s.up(), "10.0.0.13: download Docker: .*mirror", "Could not resolve 'mirror.example.com'")
	})
	s.try("an installation fails", (*site).failedInstallationLeavesNoSettings)
	s.step("three commands", func(s *site) {
		s.you(s.up(), "install Docker")
		s.deployShop()
		s.awaitHealthy()
		for _, node := range s.nodes {
			s.match(s.on(node, "docker info"), "Live Restore Enabled: true", "Debian GNU/Linux 13")
			s.match(s.on(node, nftablesState), nftablesIsIdle)
		}
		s.secondRunChangesNothing()
	})
	s.try("a node reboots", func(s *site) {
		node, err := s.Reboot(s.Context(), 1)
		s.must(err)
		s.nodes[0] = node
		s.awaitHealthy()
		s.awaitCertificate(shop)
	})
	s.try("a refused login has the reason of sshd", (*site).refusedLoginsAreExplained)
}

// archive returns a release for this computer: the file in AS_ARCHIVE, or a new one, which takes minutes.
func (s *site) archive() string {
	if given := os.Getenv("AS_ARCHIVE"); given != "" {
		return given
	}
	destination := s.TempDir()
	release := exec.CommandContext(s.Context(), "../../tools/release.sh", "0.0.1", destination, "linux/"+runtime.GOARCH)
	if output, err := release.CombinedOutput(); err != nil {
		s.Fatalf("%s: %v: %s", release, err, output)
	}
	return filepath.Join(destination, "as_0.0.1_linux_"+runtime.GOARCH+".tar.gz")
}

// installFromArchive leaves your computer with the files of a release, and without Go or another asserver.
func (s *site) installFromArchive() {
	s.must(s.You.Copy(s.archive(), "/srv/as.tar.gz"))
	s.on(s.You, `rm -f /usr/local/bin/asctl /usr/local/bin/asserver /usr/bin/asserver
		while program=$(command -v go); do rm "$program"; hash -r; done
		tar -xzf /srv/as.tar.gz -C /srv; ln -s /srv/as_*/asctl /usr/local/bin`)
}

// failedInstallationLeavesNoSettings lets the download succeed, and dpkg fail.
func (s *site) failedInstallationLeavesNoSettings() {
	const hook = "/etc/apt/apt.conf.d/99-fail"
	host := s.nodes[0]
	s.on(host, `echo 'DPkg::Pre-Invoke {"echo the disk is broken; false";};' >`+hook)
	defer s.on(host, "rm "+hook)
	s.refused(rig.ClusterUp+rig.Logins(host), "install Docker: apt-get cannot install Docker", "the disk is broken")
	s.on(host, "test ! -e /etc/docker")
}

func (s *site) refusedLoginsAreExplained() {
	host := s.booted(s.BootDebian13(s.Context(), 4))[0]
	const home = "/var/lib/as-engine"
	for _, o := range []obstacle{
		{
			cause:  "echo DenyUsers as-engine >/etc/ssh/sshd_config.d/deny.conf" + restartSSH,
			repair: "rm /etc/ssh/sshd_config.d/deny.conf", remedy: "listed in DenyUsers",
		},
		{cause: "usermod -e 1 as-engine", repair: "usermod -e '' as-engine", remedy: "account as-engine has expired"},
		{cause: "chown nobody " + home, repair: "chown root " + home, remedy: "bad ownership or modes for directory " + home},
	} {
		s.on(host, o.cause)
		s.refused("asctl host add "+rig.Logins(host), "(?s)the log of sshd there says:.*"+o.remedy)
		s.on(host, o.repair+restartSSH) // which forgets its penalties for the refusals
	}
	s.on(host, "usermod --shell /usr/sbin/nologin as-engine; test ! -e /usr/sbin/nologin") // as version 0.4.0 left it
	s.hostJoins(host)
}

// TestDebian13IsRented boots a host with the user data of a host group, and logs in as a node does.
func TestDebian13IsRented(t *testing.T) {
	tier.Soak(t, "debian13")
	s := newDebian13Site(t)
	key := strings.Fields(s.on(s.You, "cat .ssh/id_ed25519.pub"))
	cluster := autoscaling.Cluster{ID: "c", SSHKey: &autoscaling.SSHKey{Public: key[0] + " " + key[1]}}
	hook := hostinit.Boothook{Instance: "i-1", Line: cluster.AuthorizedKeysLine(), Proof: "the-proof"}
	userData, err := hook.UserData("#cloud-config\nruncmd: [touch /srv/own]\n")
	s.must(err)
	s.Log("bytes of user data:", len(userData))
	host, err := s.RentDebian13(s.Context(), 1, userData)
	s.must(err)
	checkJoins := func() {
		s.await(host, "cat /var/lib/as-engine/joined || journalctl -u as-join -u 'cloud-*'", "^i-1$")
		s.must(s.TrustHostKey(s.Context(), host))
		s.on(s.You, `ssh -fN -E ssh.log -oStreamLocalBindUnlink=yes -L "/run/engine.sock:$1" "$2" >/dev/null 2>&1`,
			autoscaling.EngineSocket, hostinit.User+"@"+host.Address)
		const docker = "docker -H unix:///run/engine.sock "
		s.you(docker+"volume inspect as-join", `"as.proof": "the-proof"`)
		s.you(docker+"info", "Live Restore Enabled: true", "Debian GNU/Linux 13")
		s.you(docker+"ps -q", "^$")
		s.you(docker + "run -d " + rig.Image + ":1")
		s.match(s.on(host, "test -e /srv/own; iptables -t raw -S PREROUTING"), "DROP")
		s.match(s.on(host, nftablesState), nftablesIsIdle)
	}
	checkJoins()
	host, err = s.Reboot(s.Context(), 1)
	s.must(err)
	checkJoins()
}
