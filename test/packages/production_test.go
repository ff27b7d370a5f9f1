package packages_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/trust/pki"
	"github.com/asctl/as/test/tier"
)

// hosts are those of docs/setup/by-hand.md, and the computer that they are managed from.
var hosts = map[string]string{
	"you": "10.0.0.10", "n1": "10.0.0.11", "n2": "10.0.0.12", "n3": "10.0.0.13", "h1": "10.0.0.21", "h2": "10.0.0.22",
}

// several are the prompts that stand for more than one host.
var several = map[string][]string{"all": {"n1", "n2", "n3"}, "both": {"h1", "h2"}}

// TestProductionPage runs the commands of docs/setup/by-hand.md and docs/operate/host-failures.md on hosts with a systemd and a network of
// their own.
func TestProductionPage(t *testing.T) {
	tier.Soak(t, "packages")
	if os.Getuid() != 0 {
		t.Skip("only root can boot machines")
	}
	for program, debian := range map[string]string{"dockerd": "docker.io", "iptables": "iptables", "curl": "curl"} {
		contracttest.NeedProgram(t, program, debian)
	}
	p := &production{T: t, files: buildNew(t), machines: map[string]*machine{}}
	for _, name := range []string{"you", "n1", "n2", "n3", "h1", "h2"} {
		p.boot(name)
	}
	p.machines["you"].run("mkdir /home/you; cp /srv/*.deb /home/you")
	for _, s := range p.steps() {
		s()
		if t.Failed() {
			return
		}
	}
	if status := p.machines["you"].run("asctl cluster status"); strings.Count(status, newVersion) != 3 {
		t.Errorf("not all nodes have version %s at the end:\n%s", newVersion, status)
	}
}

// production is the network of hosts that the page is about.
type production struct {
	*testing.T
	files    string // with the packages
	machines map[string]*machine
}

// boot boots a host, and plugs it into a bridge of the computer that the others are managed from.
func (p *production) boot(name string) {
	p.Helper()
	m := boot(p.T, p.files)
	p.machines[name] = m
	m.run("hostname " + name)
	you := p.machines["you"]
	if m == you {
		m.run("ip link add lan type bridge; ip address add " + hosts[name] + "/24 dev lan; ip link set lan up")
		return
	}
	link := exec.Command("ip", "link", "add", name, "netns", you.pid, "type", "veth", "peer", "name", "eth0", "netns", m.pid)
	if output, err := link.CombinedOutput(); err != nil {
		p.Fatalf("%s: %v: %s", link, err, output)
	}
	m.run("ip address add " + hosts[name] + "/24 dev eth0; ip link set eth0 up")
	you.run("ip link set " + name + " master lan up")
	if slices.Contains(several["all"], name) { // a second address, as on a node that also runs Docker
		m.run("ip link add docker0 type bridge; ip address add 172.17.0.1/16 dev docker0; ip link set docker0 up")
	}
}

// replace cuts the power of a host and boots one with the same name and address, and an empty disk.
func (p *production) replace(name string) {
	p.machines[name].powerOff()
	p.machines["you"].run("ip link delete " + name + " || true") // it ends with the host, a moment later
	p.boot(name)
}

// install installs a host in the way of the page.
func (p *production) install(name string, commands []string) {
	p.copy([]string{"as.deb", "nodes/*", "pki/ca.pem", "pki/" + name + "*.pem"}, name)
	for _, command := range commands {
		p.run(name, command)
	}
}

// fillDisk leaves a node no room, because of a file that looks like a backup of three days ago.
func (p *production) fillDisk(name string) {
	const file = "/var/lib/as/backup/old.snapshot"
	p.machines[name].run("dd if=/dev/zero bs=1M of=" + file + "; touch -d '3 days ago' " + file)
}

// ageCertificate gives a node a certificate that ends in ten days.
func (p *production) ageCertificate(name string) {
	you := p.machines["you"]
	you.run("cd /home/you; mkdir aged; cp pki/ca.pem pki/ca-key.pem aged")
	authority, err := pki.Open(filepath.Join("/proc", you.pid, "root/home/you/aged"))
	if err != nil {
		p.Fatal(err)
	}
	authority.Certificate().NotAfter = time.Now().AddDate(0, 0, 10) // the nodes would refuse a backdated one
	if _, err := authority.IssueNode(name, []string{hosts[name]}, time.Now()); err != nil {
		p.Fatal(err)
	}
	p.copy([]string{"aged/" + name + ".pem", "aged/" + name + "-key.pem"}, name)
	p.machines[name].run("install -o as -g as -m 600 /root/" + name + "*.pem /etc/as/")
	p.machines[name].run("systemctl kill --kill-who=main --signal=HUP asserver")
}

var (
	prompt  = regexp.MustCompile(`^(all|both|n\d|you)[#$] (.*)`)
	happens = regexp.MustCompile(`^<!-- (\w+) (.*) -->`)
)

// steps returns what the page does. Lines after a command are its output, or the rest of it if it reads them until END.
func (p *production) steps() (steps []func()) {
	p.Helper()
	// The failures come before the upgrade, because hosts are installed again with the first package.
	text := strings.Replace(p.page("setup/by-hand.md"), "\n## Upgrade\n", "\n"+p.page("operate/host-failures.md"), 1)
	if !strings.Contains(text, "## A host dies") {
		p.Fatal("docs/setup/by-hand.md has no section Upgrade")
	}
	text = strings.Replace(text, "onChange: refresh", "onChange: refresh, checkpointDelay: 1s, bakeTime: 1s", 1)
	var install []string // what is done on each host
	lines := strings.Split(text, "\n")
	for i := 0; i < len(lines); i++ {
		if found := happens.FindStringSubmatch(lines[i]); found != nil {
			what, name := found[2], found[1]
			event := map[string]func(){
				"is replaced":            func() { p.replace(name) },
				"is installed again":     func() { p.install(name, install) },
				"has a full disk":        func() { p.fillDisk(name) },
				"has an old certificate": func() { p.ageCertificate(name) },
				"have an application":    p.prepareApplication,
				"can pull the images":    p.importImages,
				"have the secret":        p.checkContainers,
				"serves v1":              func() { p.checkShop("v1") },
				"serves v2":              func() { p.checkShop("v2") },
			}[what]
			if event == nil {
				p.Fatalf("docs/setup/by-hand.md: what does it mean that %s %s?", name, what)
			}
			steps = append(steps, event)
			continue
		}
		found := prompt.FindStringSubmatch(lines[i])
		if found == nil {
			continue
		}
		name, command := found[1], found[2]
		for strings.Contains(command, "<<END") && !strings.HasSuffix(command, "\nEND") {
			i++
			command += "\n" + lines[i]
		}
		if name == "all" {
			install = append(install, command)
		}
		if names := several[name]; names != nil {
			steps = append(steps, func() { p.runOnAll(names, command) })
			continue
		}
		steps = append(steps, func() { p.run(name, command) })
	}
	if len(steps) < 10 {
		p.Fatalf("docs/setup/by-hand.md has only %d commands", len(steps))
	}
	return steps
}

func (p *production) page(name string) string {
	p.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", name))
	if err != nil {
		p.Fatal(err)
	}
	return string(text)
}

func (p *production) runOnAll(names []string, command string) {
	var running sync.WaitGroup
	for _, name := range names {
		running.Go(func() { p.run(name, command) })
	}
	running.Wait()
}

// run runs a command of the page. A reader repeats one that fails because something still starts.
func (p *production) run(name, command string) {
	if files, address, ok := strings.Cut(command, " root@"); ok && strings.HasPrefix(files, "scp ") {
		for to := range hosts {
			if hosts[to]+":" == address {
				p.copy(strings.Fields(files)[1:], to)
			}
		}
		return
	}
	m, home := p.machines[name], "/root"
	if name == "you" {
		home = "/home/you"
	}
	line := "cd " + home + "; sudo() { \"$@\"; }\n" + strings.ReplaceAll(command, "dpkg -i", "dpkg --no-triggers --force-unsafe-io -i")
	var output string
	var err error
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		if output, err = m.try(line); err == nil {
			p.Logf("%s: %s\n%s", name, command, output)
			return
		}
		var exit *exec.ExitError
		if errors.As(err, &exit) && exit.ExitCode() == 2 { // it is wrong
			break
		}
	}
	log, _ := m.try("journalctl --no-pager -n 30 -u asserver")
	p.Errorf("%s: %s: %v: %s\n%s", name, command, err, output, log)
}

// copy copies files from your computer to the home of root on a host, as scp does. Their names may be patterns.
func (p *production) copy(files []string, to string) {
	for _, file := range files {
		from := filepath.Join("/proc", p.machines["you"].pid, "root/home/you", file)
		output, err := exec.Command("sh", "-c", "cp "+from+" "+filepath.Join("/proc", p.machines[to].pid, "root/root")).CombinedOutput()
		if err != nil {
			p.Errorf("copy %s to %s: %v: %s", file, to, err, output)
		}
	}
}
