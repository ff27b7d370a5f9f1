package setup_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

// TestThreeHosts follows a cluster through its life. With -v, it prints the terminal's transcript.
func TestThreeHosts(t *testing.T) {
	tier.Soak(t, "setup")
	s := newSite(t, 1, 2, 3)
	s.needLimits()
	s.recordSSH()
	s.step("the production page", (*site).followPage)
	s.try("a second run changes nothing", (*site).secondRunChangesNothing)
	fourth := s.boot(4)[0]
	s.step("under load", func(s *site) {
		defer s.unchanged(serviceStarts, s.nodes...)()
		defer s.startLoad(shop)()
		s.step("a host joins", func(s *site) { s.hostJoins(fourth) })
		s.step("a second name with a private image", (*site).secondNameIsServed)
		s.step("the host leaves", func(s *site) { s.hostLeaves(fourth) })
		s.step("launches avoid a full disk", func(s *site) { s.launchesAvoidFullDisk(fourth) })
	})
	s.try("Docker restarts", (*site).dockerRestartsEndNoContainer)
	s.try("upgrade", (*site).upgradeFailsNoRequest)
	s.step("the leader is killed during an order", (*site).orderOutlivesLeader)
	s.try("no key is readable", (*site).keysAreUnreadable)
	s.try("take-over", func(s *site) { s.takeOver(fourth) })
}

// followPage runs each command of docs/guide/production.md once, with pebble as the authority, and a shorter deploy. It
// leaves the sections on builds to TestBuildsOnHosts.
func (s *site) followPage() {
	text := strings.NewReplacer(
		"$EMAIL", "ops@example.com "+rig.ACMEFlags,
		"onChange: refresh", "onChange: refresh, checkpointDelay: 1s, bakeTime: 1s",
	).Replace(s.page("docs/" + productionPage))
	builds := between(text, "\n## "+firstBuildSection+"\n", "\n## Run a manifest\n")
	text = strings.Replace(text, builds, "", 1)
	s.boot(4)
	s.on(s.You, `printf 'fail\nno-progress-meter\n' >.curlrc`)
	checkUntouched := s.unchanged(installation, s.nodes...)
	s.you(s.up()+" --dry-run", "upload asserver")
	checkUntouched()
	s.match(s.runCommands(text), `(?ms)^i-\w+ v1$.*^i-\w+ v2$`)
	s.you("curl https://"+shop+"/", `^i-\w+ v1\n$`)
	s.awaitHealthy()
	s.on(s.You, "asctl rule delete --yes shop/cpu") // from here on, the test sets the size
}

func (s *site) secondRunChangesNothing() {
	defer s.unchanged(installation, s.nodes...)()
	defer s.unchanged("find .config -type f -exec sha256sum {} +", s.You)()
	s.you(s.up(), "nothing to change")
}

func (s *site) hostJoins(host *rig.Machine) {
	s.you("asctl host add " + rig.Logins(host))
	s.you(listHosts, host.Name+" READY")
	s.you("asctl group update shop --min 4 --wait")
	s.await(s.You, hostsOf("shop"), host.Name)
}

// hostsOf returns a command that prints the host of each instance in service.
func hostsOf(group string) string {
	return "asctl instance list " + group + ` --jq '[.instances[] | select(.state == "IN_SERVICE").host] | join(" ")'`
}

func (s *site) secondNameIsServed() {
	const name = "blog.example.com"
	s.must(s.Resolve(s.Context(), name, s.nodes...))
	s.writeManifest("blog", "image: "+rig.PrivateImage+":2, imagePullSecret: registry")
	s.you("echo " + rig.RegistryLogin + " | asctl secret set registry")
	s.you("asctl apply -f blog.yaml --wait")
	s.you("curl -fsSL http://"+name+"/", " v2")
	s.awaitCertificate(name)
	s.you("asctl certificate list", name, shop)
}

func (s *site) hostLeaves(host *rig.Machine) {
	defer s.unchanged(installation, host)()
	s.you("asctl host remove --yes --wait containers/" + host.Name)
	s.you(listHosts, "^h1 READY, h2 READY, h3 READY\n$")
	s.match(s.on(host, "docker ps -q; "+ownTables), "^$")
}

// launchesAvoidFullDisk adds an empty host, which is the first choice for a launch, and fills its disk.
func (s *site) launchesAvoidFullDisk(host *rig.Machine) {
	s.you("asctl host add " + rig.Logins(host))
	s.on(host, `mount -o remount,size=$(($(df -k --output=used / | tail -n 1) + 1024))k /var/lib/docker
		! cat /dev/zero >/srv/fill`)
	start := time.Now()
	s.you("asctl group update shop --min 5")
	s.await(s.You, hostsOf("shop"), "^(h[123] ?){5}$")
	if took := time.Since(start); took > 30*time.Second {
		s.Errorf("the launch served elsewhere after %s, want at most 30 s", took)
	}
	s.you("asctl host describe containers/"+host.Name, "DEGRADED", "no space left")
	s.on(host, "mount -o remount,size=50% /var/lib/docker")
}

// newBinary gives your asserver another checksum.
const newBinary = "echo >>/usr/local/bin/asserver"

func (s *site) upgradeFailsNoRequest() {
	defer s.unchanged(containers, s.nodes...)()
	defer s.startLoad(shop, s.nodes...)()
	s.on(s.You, newBinary)
	s.you(s.up())
	s.checkUpgraded()
}

func (s *site) checkUpgraded() {
	s.Helper()
	want := s.on(s.You, "cksum </usr/local/bin/asserver")
	for _, node := range s.nodes {
		s.match(s.on(node, "cksum </proc/$(systemctl show -p MainPID --value asserver)/exe"), want)
	}
	s.awaitHealthy()
}

// orderOutlivesLeader holds back the authority's request for the challenge until the leader is dead.
func (s *site) orderOutlivesLeader() {
	const name, rule, issued = "wiki.example.com", " OUTPUT -p tcp --dport 80 -j DROP", "Issued certificate"
	before := s.authorityCount(issued)
	leader, followers := s.roles()
	s.must(s.Resolve(s.Context(), name, followers...))
	s.on(s.Services, "iptables -A"+rule)
	s.writeManifest("wiki", "image: "+rig.Image+":1")
	s.you("asctl apply -f wiki.yaml")
	s.await(s.Services, "journalctl -u pebble -o cat", "Attempting to validate.*"+name)
	s.on(leader, "systemctl kill --kill-who=main -s KILL asserver; systemctl stop asserver")
	s.on(s.Services, "iptables -D"+rule)
	s.await(s.You, "curl -fsS https://"+name+"/", " v1")
	s.on(leader, "systemctl start asserver")
	s.awaitCertificate(name)
	s.await(s.You, hostsOf("wiki"), `^h\d h\d$`)
	if n := s.authorityCount(issued) - before; n != 1 {
		s.Errorf("the authority has issued %d certificates, want 1", n)
	}
}

// takeOver lets all nodes lose their data. Only the backup knows the other host, and the key that it admits.
func (s *site) takeOver(other *rig.Machine) {
	const ordered = "Added order"
	orders, serial := s.authorityCount(ordered), s.awaitCertificate(shop)
	defer s.unchanged(installation, other)()
	checkContainers := s.unchanged(containers, s.nodes...)
	s.you("asctl snapshot save as.snapshot")
	for _, node := range s.nodes {
		s.on(node, "systemctl kill --kill-who=main -s KILL asserver; systemctl stop asserver; rm -r /var/lib/as")
	}
	s.refused(s.up(), "nodes.yaml")
	s.you("rm " + clusterDirectory + "/nodes.yaml")
	s.you(s.up())
	s.you("asctl snapshot restore as.snapshot --take-over --yes")
	s.you("asctl cluster confirm-restore --adopt")
	s.awaitHealthy()
	s.match(s.awaitCertificate(shop), serial)
	checkContainers()

	s.await(s.You, "asctl host get containers/"+other.Name+" --jq .schedulable", "true")
	s.you("asctl group update shop --min 8 --wait")
	s.await(s.You, hostsOf("shop"), `^(h\d ?){8}$`)
	s.match(s.on(s.You, hostsOf("shop")), "h1", "h2", "h3", other.Name)
	if n := s.authorityCount(ordered) - orders; n != 0 {
		s.Errorf("the new cluster has placed %d orders", n)
	}
}

func TestInterruptedSetupIsFinishedAndCertificatesAreRenewed(t *testing.T) {
	tier.Soak(t, "setup")
	s := newSite(t, 1, 2, 3)
	s.must(s.StartAuthority(s.Context(), time.Minute))
	s.step("interrupted", func(s *site) {
		s.interrupt("upload asserver", "KILL")
		s.interrupt("start the node", "INT")
		s.on(s.nodes[2], "systemctl kill -s STOP docker") // or the last step could end before the signal
		s.interrupt("add the host", "KILL")
		s.on(s.nodes[2], "systemctl kill -s CONT docker")
		s.you(s.up())
		s.deployShop()
		s.awaitHealthy()
		s.secondRunChangesNothing()
	})
	s.step("renewal under load", func(s *site) {
		defer s.unchanged(serviceStarts, s.nodes...)()
		defer s.startLoad(shop)()
		s.awaitCertificate(shop, s.awaitCertificate(shop))
	})
}

// interrupt runs the setup, and sends a signal to it and its ssh when it starts a step.
func (s *site) interrupt(step, signal string) {
	s.Helper()
	s.interruptCommand(s.up(), step, signal)
}

func (s *site) interruptCommand(command, step, signal string) {
	s.Helper()
	isSent := false
	_, err := s.terminal("echo $$ >pid; exec setsid "+command, func(line string) {
		if strings.Contains(line, step) && !isSent {
			s.on(s.You, `kill -s "$1" -- -$(cat pid)`, signal)
			isSent = true
		}
	})
	if !isSent || err == nil {
		s.Fatalf("the run was not interrupted at %q: %v", step, err)
	}
}
