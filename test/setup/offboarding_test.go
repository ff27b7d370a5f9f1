package setup_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

const offboardingPage = "security/offboarding.md"

// TestAColleagueLeaves follows the checklist while visitors send requests. Bob's copy of the directory is in bob.
func TestAColleagueLeaves(t *testing.T) {
	tier.Soak(t, "volumes")
	s := newSite(t, 1, 2, 3)
	s.startBucket()
	s.you(s.up() + backupFlags)
	s.deployShop()
	s.on(s.You, `echo first-value | asctl secret set shop-db; echo second-value >new-password
		asctl tls issue client bob --dir "$1" --grant 'admin@*'
		mkdir bob; cp -a .config bob; rm bob/.config/as/contexts.yaml
		umask 077
		for name in bob ci; do asctl token create --description $name --grant 'admin@*' --jq .token >$name.token; done`,
		clusterDirectory)
	defer s.unchanged("asctl instance list shop --jq '.instances[].name'", s.You)()
	defer s.startLoad(shop, s.nodes...)()
	s.try("SSH", (*site).bobLosesSSH)
	s.try("tokens", func(s *site) {
		id := s.on(s.You, "cut -d_ -f2 bob.token")
		s.followSection(offboardingPage, "Tokens", strings.NewReplacer("1a2b3c4d", id))
		s.checkREST(clusterDirectory, "bob.token", "401")
	})
	s.step("the authority", (*site).bobLosesCertificates)
	s.try("the bucket", func(s *site) {
		defer s.unchanged(serviceStarts, s.nodes...)()
		s.on(s.You, "echo '# the next key' >>bucket.env") // the server has only one
		s.followSection(offboardingPage, "The bucket", strings.NewReplacer())
		s.match(s.on(s.nodes[0], "cat /etc/as/backup-credentials"), "the next key")
	})
	s.try("the master key", func(s *site) {
		s.followSection(offboardingPage, "The master key", strings.NewReplacer())
		for _, node := range s.nodes {
			s.on(node, `! grep -qF -e "$1" /etc/as/master-key`, s.on(s.You, "cat "+bobsDirectory+"/master-key"))
		}
		s.awaitHealthy()
		s.await(s.You, "asctl doctor | grep -c MASTER_KEY", "^0$")
	})
}

const bobsDirectory = "/root/bob/.config/as/clusters/main"

func (s *site) bobLosesSSH() {
	key := s.on(s.You, "ssh-keygen -q -t ed25519 -N '' -C bob@laptop -f bob/key; cat bob/key.pub")
	for _, node := range s.nodes {
		s.on(node, `printf '\n%s\n' "$1" >>.ssh/authorized_keys`, key)
	}
	login := "ssh -o BatchMode=yes -o IdentitiesOnly=yes -i bob/key root@"
	s.on(s.You, login+s.nodes[0].Address+" true")
	s.followSection(offboardingPage, "SSH", strings.NewReplacer())
	for _, node := range s.nodes {
		s.await(s.You, login+node.Address+" true 2>&1", "Permission denied")
		s.match(s.on(node, "sshd -T -C user=as-engine,host=bob,addr=203.0.113.9"), "denyusers as-engine")
	}
}

func (s *site) bobLosesCertificates() {
	section := between(s.page("docs/"+offboardingPage), "\n## The authority\n", "\n## ")
	first, second, _ := strings.Cut(section, "\nThe second run")
	checkNoRestart := s.unchanged(serviceStarts, s.nodes...)
	s.runCommands(first)
	checkNoRestart()
	s.on(s.You, `mkdir both; cp "$1"/ca.pem both`, clusterDirectory)
	s.checkCertificate(bobsDirectory+"/admin", "cert:admin")
	s.checkCertificate(clusterDirectory+"/alice", "cert:alice")
	s.checkREST(bobsDirectory, "ci.token", "200")
	s.checkREST("both", "ci.token", "200")

	s.interruptCommand(s.up()+" --remove-old-authority --yes", "presents its new certificate", "KILL")
	s.runCommands(second)
	for _, name := range []string{"/admin", "/bob"} {
		s.checkCertificate(bobsDirectory+name, "unknown certificate authority|closes connections")
	}
	s.checkCertificate(clusterDirectory+"/alice", "cert:alice")
	s.checkREST("both", "ci.token", "200")
	s.refused("HOME=/root/bob "+s.up()+" --dry-run", "the current copy of its directory")
}

// checkCertificate calls each node with a client's pair. The client trusts both authorities, so only the node can refuse.
func (s *site) checkCertificate(pair, want string) {
	s.Helper()
	const call = "asctl auth whoami --addr %s --ca-cert both/ca.pem --client-cert %s.pem --client-key %[2]s-key.pem || true"
	for _, node := range s.nodes {
		s.you(fmt.Sprintf(call, node.Address, pair), want)
	}
}

// checkREST calls each node with a token. curl's library must also cope with two authorities of one name.
func (s *site) checkREST(directory, token, status string) {
	s.Helper()
	const call = `curl -s -o /dev/null -w '%%{http_code}' --cacert %s/ca.pem -H "Authorization: Bearer $(cat %s)" https://%s:7480/v1/cluster`
	for _, node := range s.nodes {
		s.await(s.You, fmt.Sprintf(call, directory, token, node.Address), status)
	}
}
