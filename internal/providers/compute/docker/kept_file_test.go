package docker

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestALongOutputIsKeptInAFileAndSaysThatItIsCut(t *testing.T) {
	tier.Soak(t, "docker", "containerd")
	const lines = 170_000
	d := sharedDaemon(t)
	p := newProvider(t, d)
	launch(t, p, specOf(testInstance, "count", strconv.Itoa(lines)))
	awaitLine(t, p, fmt.Sprintf("line %d of the output\n", lines-1))
	all := logOf(t, p, providers.LogOptions{Tail: -1})
	start := time.Now()
	succeed(t, p.Remove(t.Context(), fence(1), testHost, testInstance))
	took := time.Since(start)
	kept, hasNotice := strings.CutPrefix(logOf(t, newProvider(t, d), providers.LogOptions{Tail: -1}), earlierNotice)
	t.Logf("the removal took %s, and kept %d bytes", took, len(kept))
	hadTime := took < outputTimeout
	if !hasNotice || !strings.HasSuffix(all, kept) || hadTime && len(kept) != outputFileLimit {
		t.Errorf("%d bytes from %.50q are kept; with a notice: %t", len(kept), kept, hasNotice)
	}
}

// expectLabelWithoutFile checks that the file of the test's instance is no user's volume, and removes it.
func expectLabelWithoutFile(t *testing.T, p *Provider, all string) {
	t.Helper()
	name := outputVolume(testInstance)
	if listed := orPanic(p.ListVolumes(t.Context(), testHost, providers.VolumeQuery{Names: []string{name}})); len(listed) > 0 {
		t.Errorf("listed: %+v", listed)
	}
	orPanic(p.engines[testHost].client().VolumeRemove(t.Context(), name, client.VolumeRemoveOptions{}))
	if got := logOf(t, p, providers.LogOptions{Tail: -1}); got != earlierNotice+all[len(all)-outputLimit:] {
		t.Errorf("without the file: %d bytes from %.50q", len(got), got)
	}
	label := orPanic(p.engines[testHost].readKept(t.Context(), testInstance))
	since := time.UnixMilli(label.lines[1].UnixMilli - 1)
	if got := logOf(t, p, providers.LogOptions{Tail: -1, Since: since}); !strings.HasPrefix(got, earlierNotice) {
		t.Errorf("since a time in the dropped part: %.50q", got)
	}
}

func TestTheLabelOfAnEarlierReleaseIsRead(t *testing.T) {
	tier.Real(t)
	const label = "H4sIAAAAAAACA4uuVipRsjLUUSpWslLKz0uNyVOq1QGLGUHESsrzQWKxXAC8giOxKgAAAA=="
	p := newProvider(t, sharedDaemon(t))
	succeed(t, p.engines[testHost].createVolume(t.Context(), "as-"+testInstance+"-output", map[string]string{"as.output": label}))
	if got := logOf(t, p, providers.LogOptions{Tail: -1}); got != "one\ntwo\n" {
		t.Errorf("the log is %q", got)
	}
}

func TestTheOldestFilesGoBeyondTheBoundOfAHost(t *testing.T) {
	now := time.Now()
	var files []volume.Volume
	for days := 8; days >= 0; days -= 2 {
		files = append(files, volume.Volume{
			Name: strconv.Itoa(days), CreatedAt: now.AddDate(0, 0, -days).Format(time.RFC3339),
			Labels: map[string]string{labelOutputBytes: "100"},
		})
	}
	if got := filesBeyond(files, 300); len(got) != 2 || got[0].Name != "6" {
		t.Errorf("beyond the bound: %+v", got)
	}
	if got := outdatedOutputs(files, now); len(got) != 1 || got[0].Name != "8" {
		t.Errorf("outdated: %+v", got)
	}
}
