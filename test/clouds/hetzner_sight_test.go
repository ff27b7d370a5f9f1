package clouds

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestHetznerAbandonedServersArePricedNamedAndRemoved(t *testing.T) {
	tier.Soak(t, "clouds")
	f, _ := hetznerFixture(t)
	r, file := start(t, f), filepath.Join(t.TempDir(), "saved")
	r.apply("web", 2, "")
	old := r.inService("web", 2)
	r.eventually("the prices are known", func() (any, bool) {
		out := r.asctl("group", "describe", "web")
		return out, strings.Contains(out, "EUR")
	})
	r.asctl("snapshot", "save", file)
	r.asctl("snapshot", "restore", file, "--yes")
	confirmed := r.asctl("cluster", "confirm-restore", "--abandon")
	t.Log(confirmed)
	for _, id := range old {
		if !strings.Contains(confirmed, id) || !strings.Contains(confirmed, "EUR an hour") {
			t.Errorf("the confirmation lacks server %s or the price", id)
		}
		if found, _ := r.try("", "doctor"); !strings.Contains(found, id) {
			t.Errorf("doctor lacks server %s:\n%s", id, found)
		}
		r.asctl("provider", "remove-machine", "cloud", id, "--yes")
	}
	r.awaitMachines(r.inService("web", 2))
	r.eventually("doctor names no server", func() (any, bool) {
		out, err := r.try("", "doctor")
		return out, err == nil && !strings.Contains(out, "_MACHINE")
	})
}

func TestHetznerHostGroupOfTheManualGetsNoWarning(t *testing.T) {
	tier.Soak(t, "clouds")
	f, _ := hetznerFixture(t)
	f.Others = "    containers: {type: docker}"
	page, err := os.ReadFile("../../docs/providers/hetzner.md")
	check(t, err)
	manifest := regexp.MustCompile("(?s)kind: Configuration[^`]*").FindString(string(page))
	r := start(t, f)
	out, err := r.try(manifest, "apply", "-f", "-")
	if err != nil || strings.Contains(out, "warning") {
		t.Errorf("%s, error %v", out, err)
	}
	anywhere := regexp.MustCompile(`  zones:.*\n`).ReplaceAllString(manifest, "  zones: [{zone: default}]\n")
	if out, err := r.try(anywhere, "apply", "-f", "-"); err != nil || !strings.Contains(out, "any location") {
		t.Errorf("without zones: %s, error %v", out, err)
	}
}
