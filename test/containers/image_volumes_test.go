package containers_test

import (
	"bytes"
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// The group becomes exclusive after its launch, so its container is one like those of the fourth release.
func TestDataInAVolumeOfTheImageOutlastsDeploys(t *testing.T) {
	tier.Soak(t, "projects")
	w := startHosts(t, "./testdata/app")
	w.importBusyBox("db", "VOLUME /data/pg")
	h1, h2 := w.hosts["h1"], w.hosts["h2"]
	w.startCluster(fmt.Sprintf(providers, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address))
	shell := func(script string) string {
		return w.asctl("instance", "exec", "db", "--", "/busybox", "sh", "-c", script)
	}
	deploy := func(change ...string) {
		w.asctl(append([]string{"configuration", "update", "db"}, change...)...)
		w.asctl("group", "refresh", "db", "--fast", "--wait")
		w.serving("db", 1)
		w.awaitOutput("committed", "instance", "exec", "db", "--", "/busybox", "cat", "/data/pg/rows")
	}
	w.asctl("configuration", "create", "db", "--provider", "containers", "--image", "db", "--stop-timeout", "1s",
		"--provider-config", `{"volumes": ["pg:/data"]}`, "--", "/busybox", "sleep", "1000")
	w.asctl("group", "create", "db", "--configuration", "db", "--zone", "a", "--min", "1", "--max", "1", "--wait")
	w.awaitOutput("writes /data/pg to an unnamed volume on host h1, not to volume pg", "doctor")
	shell("echo committed >/data/pg/rows")
	w.asctl("group", "update", "db", "--exclusive")
	deploy("--env", "VERSION=2")

	w.awaitOutput("to volumes", "doctor")
	advice := regexp.MustCompile(`"[0-9a-f]{64}:/data/pg"`).FindString(w.asctl("doctor"))
	deploy("--provider-config", `{"volumes": ["pg:/data", `+advice+`]}`)
	if out, _ := w.try("doctor"); strings.Contains(out, "unnamed") {
		t.Errorf("after the advice:\n%s", out)
	}
	list := w.asctl("volume", "list")
	if !regexp.MustCompile(`containers/h1 +10 B +default/db +i-\w+ +/data/pg`).MatchString(list) {
		t.Errorf("volume list:\n%s", list)
	}
	t.Log(list)
	out := w.asctl("configuration", "update", "db", "--dry-run", "--provider-config", `{"volumes": ["as-store:/x"]}`)
	if !strings.Contains(out, "volume as-store has the name of a record") {
		t.Errorf("no warning:\n%s", out)
	}
}

func (w *world) importBusyBox(image string, instructions ...string) {
	contracttest.NeedProgram(w.T, "busybox", "busybox-static")
	program, err := exec.LookPath("busybox")
	w.must(err)
	archive, err := dockertest.Archive(program)
	w.must(err)
	for _, h := range w.hosts {
		source := client.ImageImportSource{Source: bytes.NewReader(archive), SourceName: "-"}
		response, err := h.Client.ImageImport(w.Context(), source, image, client.ImageImportOptions{Changes: instructions})
		w.must(err)
		_, err = io.Copy(io.Discard, response)
		w.must(err)
		w.must(response.Close())
	}
}
