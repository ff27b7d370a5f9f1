package containers_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

const siteFile = `
name: %[1]s
services:
  site:
    image: %s
    command: [/busybox, httpd, -f, -p, "80"]
    expose: [80]
    stop_grace_period: 1s
    %s
    x-as:
      hostnames: [%[1]s.example.com]
      group: {rollout: {checkpointDelay: 1s, bakeTime: 1s}, %[4]s}
`

// dataSite is a project whose only service has a host name, and its data in /data.
type dataSite struct {
	composeProject
	name string
	rows string
}

// TestAComposeServiceRunsWithItsData takes a project of its own through each kind of edit.
func TestAComposeServiceRunsWithItsData(t *testing.T) {
	tier.Soak(t, "projects")
	p := startProject(t, interruptedProviders, "")
	p.importBusyBox("declares", "VOLUME /data")
	p.importBusyBox("plain")
	for name, story := range map[string]func(*dataSite){
		"stops": (*dataSite).stops, "scales": (*dataSite).scales,
		"forgets": (*dataSite).forgets, "gains": (*dataSite).gains,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := *p.world
			w.T = t
			story(&dataSite{composeProject: composeProject{world: &w, dir: t.TempDir()}, name: name})
		})
	}
}

func (s *dataSite) stops() {
	s.edit("declares", "", "")
	s.deploy("add x-as: {disposablePaths: [/data]}")
	s.edit("declares", "scale: 0", "")
	s.want(0, "", "apply", "--wait")
	s.want(0, "", "diff")
	s.awaitOutput("none", "group", "get", "site", "-n", s.name, "--jq", `select(.counts.total == 0) | "none"`)
	s.edit("declares", "", "")
	s.deploy("")
	s.edit("declares", "environment: {VERSION: 2}", "")
	s.deploy("")
}

func (s *dataSite) scales() {
	s.edit("declares", "", "")
	s.deploy("")
	kept := strings.TrimSpace(s.asctl("volume", "list", "-n", s.name, "--jq", ".volumes[0].id"))
	s.edit("declares", "", "maxSize: 2")
	s.want(4, "it has data in volume "+kept, "apply", "--dry-run")
	s.want(4, "it has data in volume "+kept, "apply")
	s.want(0, kept, "delete", "--force", "--yes")
	s.want(4, "mount "+kept+":/data", "apply")

	s.edit("declares", "volumes: ["+kept+":/data]", "minSize: 2, exclusive: false")
	s.write("volumes.yaml", "volumes: {"+kept+": {external: true}}")
	s.deploy("", "-f", "volumes.yaml")
}

func (s *dataSite) forgets() {
	s.edit("declares", "", "")
	s.write("prod.yaml", "services: {site: {volumes: [rows:/data]}}\nvolumes: {rows: }")
	s.deploy("", "-f", "prod.yaml")
	s.want(4, "would lose its volume forgets_rows at /data: repeat -f prod.yaml", "apply")
	s.deploy("no longer mount volume forgets_rows", "--volume", "site:/data=")
	s.edit("declares", "environment: {VERSION: 2}", "")
	s.deploy("")
}

func (s *dataSite) gains() {
	s.edit("plain", "", "")
	s.want(0, "", "apply", "--wait")
	s.edit("declares", "", "")
	s.deploy("its image keeps data at /data")
	s.edit("declares", "environment: {VERSION: 2}", "")
	s.deploy("")

	s.edit("declares", "scale: 2", "")
	s.write("cache.yaml", "services: {site: {x-as: {disposablePaths: [/data]}}}")
	s.want(0, "it gives up volume", "apply", "--wait", "-f", "cache.yaml")
	s.want(0, "each container has a volume of its own at /data", "apply", "--wait")
}

func (s *dataSite) edit(image, key, groupKeys string) {
	s.write("compose.yaml", fmt.Sprintf(siteFile, s.name, image, key, groupKeys))
}

func (s *dataSite) write(name, text string) {
	s.must(os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600))
}

// deploy applies the files. Then each container adds a row, and must have all earlier ones.
func (s *dataSite) deploy(text string, flags ...string) {
	s.Helper()
	s.want(0, text, append([]string{"apply", "--wait"}, flags...)...)
	const serving = `.instances[] | select(.state == "IN_SERVICE").name`
	names := strings.Fields(s.asctl("instance", "list", "site", "-n", s.name, "--jq", serving))
	if len(names) == 0 {
		s.Fatal("no instance serves")
	}
	for _, name := range names {
		id := filepath.Base(name)
		s.rows += id + "\n"
		script := "echo " + id + " >>/data/rows; /busybox cat /data/rows"
		got := s.asctl("instance", "exec", "site/"+id, "-n", s.name, "--", "/busybox", "sh", "-c", script)
		if got != s.rows {
			s.Fatalf("the rows are\n%swant\n%s", got, s.rows)
		}
	}
}
