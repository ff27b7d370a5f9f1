package containers_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// sixthRelease files its backups under names alone.
const sixthRelease = "8854416fd91be9d9552e6e038049abbe759baf6b"

const (
	nestedImage = `{"Volumes": {"/data/kept": {}}, "Entrypoint": ["/busybox", "sh", "-c", "trap 'exit 0' TERM; sleep 1d & wait"]}`
	nestedFile  = `
name: shop
x-common: &common
  image: nested
  environment: {VERSION: %d}
  x-as: {group: {rollout: {checkpointDelay: 0s, bakeTime: 0s}, backup: {cron: 0 0 29 2 *, keep: {hours: %d, daily: 1}}}}
services:
  %s: {<<: *common, volumes: [rows:/data]}
  %s: {<<: *common, volumes: [pages:/data]}
volumes: {rows: null, pages: null}
`
)

// nestedProject has two services, each with a kept volume in a named one.
type nestedProject struct {
	backupWorld
	services           [2]string
	version, keepHours int
}

// filedBackup has what all releases list about a backup.
type filedBackup struct{ ID, Volume, Group, KeptPath, Time, SizeBytes, Method, Cluster string }

func TestANewClusterRestoresTheBackupsOfThePreviousRelease(t *testing.T) {
	tier.Soak(t, "backups")
	p := prepareNested(t, backupOptions{})
	p.startOverWith(binaries.Release(t, released))
	p.wantRestoredElsewhere(t, p.saveAroundRenames())
}

// wantRestoredElsewhere checks that a new cluster lists and restores what saveAroundRenames has saved.
func (p *nestedProject) wantRestoredElsewhere(t *testing.T, saved []filedBackup) {
	second := prepareNested(t, backupOptions{hosts: []int{2}, bucket: p.bucket})
	second.services = p.services
	second.wantListed(saved)
	second.apply("--restore")
	second.wantData("postgres", "second")
	second.wantData("web", "first")
}

func TestABackupOfTheSixthReleaseOutlastsAnUpgrade(t *testing.T) {
	tier.Soak(t, "backups")
	p := prepareNested(t, backupOptions{})
	p.startOverWith(binaries.Release(t, sixthRelease))
	old := p.saveAroundRenames()

	t.Log("a new cluster")
	p.wantRestoredElsewhere(t, old)

	t.Log("an upgrade")
	p.withoutRestart(func() {
		p.upgradeNodes()
		p.keepHours = 0
		p.apply()
		p.wantListed(old)
	})
	p.inShop("volume", "restore", "shop_rows", "--yes", "--wait", "--at", old[0].Time)
	p.wantData("postgres", "first")
	p.wantExpiry("shop_rows", "postgres", "db", old)

	t.Log("a deploy")
	hostnames := p.hostnames()
	p.version++
	p.apply()
	p.inShop("volume", "restore", "shop_pages", "--yes", "--wait")
	p.wantData("web", "first")
	if now := p.hostnames(); now != hostnames {
		t.Errorf("the host names were %q, and are %q after a deploy and a restore", hostnames, now)
	}
	p.wantExpiry("shop_pages", "web", "site", old)
	p.wantExpiry("shop_rows", "postgres", "db", old)
}

func prepareNested(t *testing.T, o backupOptions) *nestedProject {
	p := &nestedProject{backupWorld: startBackups(t, o), keepHours: 48}
	for _, h := range p.hosts {
		p.must(dockertest.LoadWith(t.Context(), h.Client, "/bin/busybox", "nested", nestedImage))
	}
	return p
}

// startOverWith replaces the cluster and its repository by those that the programs in a directory create.
func (p *nestedProject) startOverWith(programs string) {
	node := p.Nodes[0]
	node.Stop()
	p.must(os.RemoveAll(node.Data))
	settings, err := os.ReadFile(node.ConfigFile())
	p.must(err)
	unused := p.bucket.Location()
	p.bucket = p.startBucket()
	p.writeFile(node.ConfigFile(), strings.Replace(string(settings), unused, p.bucket.Location(), 1))
	p.release = programs
	node.Exchange(p.program("asserver"))
	p.startNodes()
	p.awaitOutput("h1", "host", "list")
	p.inShop("cluster", "test-backups", "--create")
}

// saveAroundRenames gives postgres backups under both its names, and web only under its former one.
func (p *nestedProject) saveAroundRenames() []filedBackup {
	p.services = [2]string{"db", "site"}
	p.apply()
	p.write("first")
	p.inShop("volume", "backup", "shop_rows")
	p.inShop("volume", "backup", "shop_pages")
	p.services = [2]string{"postgres", "web"}
	p.apply("--remove-orphans")
	p.write("second")
	p.inShop("volume", "backup", "shop_rows")
	p.write("unsaved")
	listed := p.list()
	if len(listed) != 6 {
		p.Fatalf("three backups of two volumes each are listed as %+v", listed)
	}
	return listed
}

func (p *nestedProject) inShop(args ...string) {
	p.Helper()
	p.run(exec.Command(p.program("asctl"), append(args, "-n", "shop", "--timeout", "3m", "--addr", p.Nodes[0].GRPC)...))
}

func (p *nestedProject) apply(flags ...string) {
	p.Helper()
	file := filepath.Join(p.Dir, "compose.yaml")
	p.writeFile(file, fmt.Sprintf(nestedFile, p.version, p.keepHours, p.services[0], p.services[1]))
	p.inShop(append([]string{"apply", "--wait", "-f", file}, flags...)...)
}

func (p *nestedProject) shell(service, script string) string {
	p.Helper()
	c := p.serving("namespaces/shop/groups/"+service, 1)[0]
	out, err := dockerOn(p.hosts[c.Host], "exec", filepath.Base(c.MachineID), "/busybox", "sh", "-ec", script).CombinedOutput()
	if err != nil {
		p.Fatalf("%s in %s: %v: %s", script, service, err, out)
	}
	return strings.Join(strings.Fields(string(out)), " ")
}

func (p *nestedProject) hostnames() [2]string {
	return [2]string{p.shell(p.services[0], "hostname"), p.shell(p.services[1], "hostname")}
}

// write puts a word into each volume, with the service's position and the volume's kind.
func (p *nestedProject) write(word string) {
	for i, service := range p.services {
		p.shell(service, fmt.Sprintf("echo named %d %s >/data/file; echo kept %[1]d %s >/data/kept/file", i, word))
	}
}

func (p *nestedProject) wantData(service, word string) {
	p.Helper()
	want := fmt.Sprintf("named %d %s kept %[1]d %s", slices.Index(p.services[:], service), word)
	if got := p.shell(service, "cat /data/file /data/kept/file"); got != want {
		p.Errorf("%s has %q, want %q", service, got, want)
	}
}

func (p *nestedProject) withoutRestart(during func()) {
	p.Helper()
	before := p.starts()
	during()
	if after := p.starts(); len(before) != len(p.services) || !maps.Equal(before, after) {
		p.Errorf("the containers were %v, and are %v", before, after)
	}
}

func (p *nestedProject) list() []filedBackup {
	var list struct{ Backups []filedBackup }
	p.decode(&list, "volume", "backups", "-n", "shop")
	slices.SortFunc(list.Backups, func(a, b filedBackup) int { return strings.Compare(a.Time+a.ID, b.Time+b.ID) })
	return list.Backups
}

func (p *nestedProject) wantListed(want []filedBackup) {
	p.Helper()
	if got := p.list(); !slices.Equal(got, want) {
		p.Errorf("the backups are\n%+v, want\n%+v", got, want)
	}
}

// wantExpiry checks that a backup pushes out the earlier ones of a service, and no other. The sixth release has filed
// a kept volume under each name of its service. The volume continues only one of these lines, so the other may stay.
func (p *nestedProject) wantExpiry(volume, service, former string, old []filedBackup) {
	p.Helper()
	isOwn := func(b filedBackup) bool { return b.Group == service || b.Group == former }
	mayStay := func(b filedBackup) bool { return isOwn(b) && b.KeptPath != "" && slices.Contains(old, b) }
	others := slices.DeleteFunc(p.list(), isOwn)
	p.inShop("volume", "backup", volume)
	p.eventually("the earlier backups of "+volume+" expire", func() error {
		got := slices.DeleteFunc(p.list(), mayStay)
		if len(got) != len(others)+2 || !slices.Equal(got[:len(others)], others) {
			return fmt.Errorf("the backups are\n%+v, want two new ones after\n%+v", got, others)
		}
		return nil
	})
}
