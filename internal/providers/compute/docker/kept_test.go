package docker

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/volume"
	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

func logOf(t *testing.T, p *Provider, options providers.LogOptions) string {
	t.Helper()
	log, err := p.ReadLog(t.Context(), testHost, testInstance, options)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	text, err := io.ReadAll(log)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func awaitLine(t *testing.T, p *Provider, line string) {
	t.Helper()
	eventually(t, func() error {
		if last := logOf(t, p, providers.LogOptions{Tail: 1}); last != line {
			return fmt.Errorf("the last line is %q, want %q", last, line)
		}
		return nil
	})
}

func TestTheOutputOfACrashedContainerIsKept(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	p := newProvider(t, d)
	m := launch(t, p, specOf(testInstance, "count", "5000"))
	awaitLine(t, p, "line 4999 of the output\n")
	time.Sleep(2 * time.Millisecond) // kept times have milliseconds
	since := time.Now()
	if _, err := d.Client.ContainerKill(t.Context(), m.ID, client.ContainerKillOptions{Signal: "USR1"}); err != nil {
		t.Fatal(err)
	}
	const reason = `exit status 1; last output: "no database"`
	if m := waitStopped(t, p); m.Message != reason {
		t.Errorf("listed with %q", m.Message)
	}
	if m, err := p.Start(t.Context(), fence(1), testHost, testInstance); err != nil || m.Message != reason {
		t.Errorf("started with %q, error %v", m.Message, err)
	}
	all := logOf(t, p, providers.LogOptions{Tail: -1})
	late := strings.Repeat("é", 10_000) + "\nno database\n\n"
	// The engine cuts the long line at 16 KiB, between two characters.
	if got := logOf(t, p, providers.LogOptions{Tail: -1, Since: since}); got != late {
		t.Errorf("before the removal, %d bytes are new, want %d", len(got), len(late))
	}
	for range 2 {
		if err := p.Remove(t.Context(), fence(1), testHost, testInstance); err != nil {
			t.Fatal(err)
		}
	}

	p = newProvider(t, d) // of another node
	for options, want := range map[providers.LogOptions]string{
		{Tail: -1, Follow: true}:                all,
		{Tail: 3}:                               late,
		{Tail: 0}:                               "",
		{Tail: 100, Since: since}:               late,
		{Tail: -1, Since: since.Add(time.Hour)}: "",
	} {
		if got := logOf(t, p, options); got != want {
			t.Errorf("%+v: %d bytes from %.30q, want %d from %.30q", options, len(got), got, len(want), want)
		}
	}
	expectLabelWithoutFile(t, p, all)
	e := p.engines[testHost]
	e.sweepKept(t.Context(), time.Now().Add(keptLife-2*keptSweepInterval))
	awaitLine(t, p, "\n")
	e.sweepKept(t.Context(), time.Now().Add(keptLife+time.Minute))
	_, err := p.ReadLog(t.Context(), testHost, testInstance, providers.LogOptions{})
	contracttest.WantError(t, err, providers.NotFound, "has no output of "+testInstance)
}

func TestAttachedContainersAreRemovedWithAnyKindOfLog(t *testing.T) {
	tier.Real(t)
	for driver, terminal := range map[string]bool{"json-file": true, "none": false} {
		d := sharedDaemon(t)
		p := newProvider(t, d)
		made, err := d.Client.ContainerCreate(t.Context(), client.ContainerCreateOptions{
			Config:     &container.Config{Image: testImage, Cmd: []string{"/machine", "count", "1"}, Tty: terminal},
			HostConfig: &container.HostConfig{LogConfig: container.LogConfig{Type: driver}},
		})
		if err == nil {
			_, err = d.Client.ContainerStart(t.Context(), made.ID, client.ContainerStartOptions{})
		}
		if err == nil {
			_, err = p.Adopt(t.Context(), fence(1), providers.AdoptSpec{Instance: testInstance, Host: testHost, MachineID: made.ID})
		}
		if err != nil {
			t.Fatal(err)
		}
		for range 2 { // before and after the removal
			if terminal {
				awaitLine(t, p, "line 0 of the output\r\n")
			} else {
				_, err := p.ReadLog(t.Context(), testHost, testInstance, providers.LogOptions{})
				contracttest.WantError(t, err, providers.NotFound, "has no output")
			}
			if err := p.Remove(t.Context(), fence(1), testHost, testInstance); err != nil || d.runs(t, made.ID) {
				t.Fatalf("%s: not removed: %v", driver, err)
			}
		}
	}
}

func TestACrashLoopKeepsOnlyTheNewestOutputs(t *testing.T) {
	now := time.Now()
	var kept []volume.Volume
	for n := keptOutputs + 1; n >= 0; n-- {
		kept = append(kept, volume.Volume{Name: strconv.Itoa(n), CreatedAt: now.Add(-time.Duration(n) * time.Second).Format(time.RFC3339)})
	}
	if got := outdatedOutputs(kept, now); len(got) != 2 || got[0].Name != "1000" || got[1].Name != "1001" {
		t.Errorf("outdated: %+v", got)
	}
}
