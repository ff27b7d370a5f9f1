package containers_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// scriptService is a line of a Compose file: a service that runs a shell script. extension is part of its x-as.
func scriptService(name, image, script, keys, extension string) string {
	const line = `  %s: {image: %q, entrypoint: [/busybox, sh, -c, %q], stop_grace_period: 1s, %s x-as: {%s}}` + "\n"
	return fmt.Sprintf(line, name, image, script, keys, extension)
}

func TestAComposeProjectIsReadyOnlyIfItWorks(t *testing.T) {
	tier.Soak(t, "projects")
	p := startProject(t, interruptedProviders, "")
	p.importBusyBox("plain")
	const quick = "group: {rollout: {checkpointDelay: 1s, bakeTime: 1s}}"
	story := func(name string, tell func(s *dataSite, edit func(services string))) {
		t.Run(name, func(t *testing.T) {
			w := *p.world
			w.T = t
			s := &dataSite{composeProject: composeProject{world: &w, dir: t.TempDir()}, name: name}
			tell(s, func(services string) { s.write("compose.yaml", "name: "+name+"\nservices:\n"+services) })
		})
	}

	story("loop", func(s *dataSite, edit func(string)) {
		edit(scriptService("seed", "plain", "/busybox sleep 3", "", quick))
		s.want(0, "once: true", "apply", "--wait")
		s.want(0, "", "delete", "--force", "--yes")
		edit(scriptService("seed", "plain", "/busybox sleep 3; exit 7", "", quick))
		s.want(1, "exited with status 7", "apply", "--wait")
		edit(scriptService("seed", "plain", "/busybox sleep 3000", "", quick))
		s.want(0, "is ready", "apply", "--wait")
	})

	story("listens", func(s *dataSite, edit func(string)) {
		edit(scriptService("web", "plain", "/busybox httpd -p 80; /busybox sleep 5; exit 3", "expose: [80],", ""))
		s.want(1, "exited with status 3", "apply", "--wait")
		s.want(0, "", "delete", "--force", "--yes")
	})

	story("task", func(s *dataSite, edit func(string)) {
		edit(scriptService("seed", "plain", "echo seeded", "", ""))
		s.want(1, "once: true", "apply", "--wait")
		edit(scriptService("seed", "plain", "echo seeded", "", "once: true"))
		s.want(0, "seed: completed", "apply", "--wait")
		s.awaitOutput("seed/j-", "instance", "logs", "-f", filepath.Join(s.dir, "compose.yaml"))
	})

	story("moved", func(s *dataSite, edit func(string)) {
		r := s.startRegistry()
		program, err := exec.LookPath("busybox")
		s.must(err)
		r.layer, err = dockertest.Archive(program)
		s.must(err)
		r.push("broken")
		edit(scriptService("migrate", reusedTag, "test $$RELEASE = mended", "", "once: true"))
		s.want(0, "", "apply") // without a wait, so that the server has no recent lookup of the tag
		s.awaitOutput("FAILED", "job", "list", "migrate", "-n", s.name)
		r.push("mended")
		s.want(1, "\n  "+reusedTag+" now names another image", "apply", "--wait")
		s.asctl("group", "refresh", "migrate", "--all", "--wait", "-n", s.name)
		s.want(0, "is ready", "apply", "--wait")
		r.push("later")
		time.Sleep(2 * time.Second) // for that long, the server reuses its last lookup
		edit(scriptService("migrate", reusedTag, "test $$RELEASE = mended && true", "", "once: true"))
		const isStale = "now names another image than group migrate has run"
		s.want(0, isStale, "apply", "--wait") // the edit deploys, but not the push
		s.asctl("group", "refresh", "migrate", "--all", "--wait", "-n", s.name)
		s.want(0, isStale, "apply", "--wait")
		edit(scriptService("renamed", reusedTag, "true", "", "once: true"))
		s.want(0, "now names another image than group renamed has run", "apply", "--wait", "--remove-orphans")
	})

	story("rebuilt", func(s *dataSite, edit func(string)) {
		s.importBusyBox("rebuilt", "ENV V=1")
		edit(scriptService("migrate", "rebuilt", "true", "", "once: true"))
		s.want(0, "is ready", "apply", "--wait")
		s.importBusyBox("rebuilt", "ENV V=2")
		s.asctl("group", "refresh", "migrate", "--all", "--wait", "-n", s.name)
		s.asctl("job", "run", "migrate", "-n", s.name, "--", "/busybox", "true")
		s.want(0, "now names another image than group migrate has run", "apply", "--wait")
	})

	story("shop", func(s *dataSite, edit func(string)) {
		const listensLate = "/busybox sleep 8; /busybox httpd -f -p 80 -h /etc"
		edit(scriptService("db", "plain", listensLate, "expose: [80], volumes: [data:/data],", quick) +
			scriptService("client", "plain", "/busybox wget -O- http://db/hosts", "depends_on: [db],", "once: true") +
			"volumes: {data: }\n")
		s.want(0, "is ready", "apply", "--wait")

		host := s.inService("db", ".host")
		s.hosts[host].PowerOff()
		s.awaitOutput("does not respond", "explain", "group", "db", "-n", s.name)
		s.want(1, host+" does not respond", "apply", "--wait")
	})
}
