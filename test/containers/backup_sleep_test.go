package containers_test

import (
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/test/tier"
)

const sleepingFile = `
services:
  sqlite:
    image: sqlite
    entrypoint: [sh, -ec, "trap 'exit 0' TERM; busybox httpd -f -p 8080 -h /data & wait"]
    expose: [8080]
    volumes: [data:/data]
    x-as:
      group:
        minSize: 0
        scaleToZero: {idleTime: 20s, holdTimeout: 2m}
        balancers: [{provider: edge, pool: web, port: 8080}]
        backup: {cron: 0 0 29 2 *}
volumes: {data: null}
`

func TestABackupOfAGroupThatSleepsFailsNoVisitor(t *testing.T) {
	tier.Soak(t, "backups")
	w := startBackups(t, backupOptions{})
	l := w.prepareBank("shop", "", sqliteKind).ledgers[0]
	file := filepath.Join(l.dir, "compose.yaml")
	w.writeFile(file, sleepingFile)
	w.asctl("apply", "--wait", "-f", file)
	visit := func() string {
		response, err := http.Get("http://" + w.Nodes[0].Balancer + "/page")
		w.must(err)
		defer response.Body.Close()
		page, err := io.ReadAll(response.Body)
		w.must(err)
		return strings.TrimSpace(string(page))
	}
	awaitSleep := func() {
		w.awaitOutput("true", "instance", "list", "sqlite", "-n", "shop", "--jq", ".instances | length == 0")
	}
	visit()
	l.wantOutput("echo saved >/data/page", "")
	restore := l.restoreArgs()
	backUp := []string{"volume", "backup", l.volume(), "-n", "shop"}

	awaitSleep()
	w.asctl(backUp...)
	w.wantText(visit(), "saved")
	l.wantOutput("echo damaged >/data/page", "")
	awaitSleep()
	w.asctl(restore...)
	w.wantText(visit(), "saved")

	ended := make(chan error, 1)
	go func() {
		_, err := w.try(backUp...)
		ended <- err
	}()
	for ; len(ended) == 0; time.Sleep(200 * time.Millisecond) {
		if page := visit(); page != "saved" {
			t.Errorf("a visitor got %q during the backup", page)
		}
	}
	w.must(<-ended)
}
