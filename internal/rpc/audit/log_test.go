package audit_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/rpc/audit"
	"github.com/asctl/as/test/tier"
)

// start runs a log until the test ends or stop is called.
func start(t *testing.T, s audit.Settings) (log *audit.Log, stop func()) {
	t.Helper()
	log = audit.New("n1", s, hclog.NewNullLogger(), prometheus.NewRegistry())
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- log.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return log, stop
}

// entries reads all whole lines of a file.
func entries(t *testing.T, file string) (all []audit.Entry) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		var e audit.Entry
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		all = append(all, e)
	}
	return all
}

func TestEveryChangeHasOneLineWhateverItsNamesAre(t *testing.T) {
	file := filepath.Join(t.TempDir(), "audit", "log.jsonl")
	for _, required := range []bool{false, true} {
		log, stop := start(t, audit.Settings{File: file, Required: required, MaxSizeMiB: 1, Keep: 1})
		for _, name := range []string{"web", "a\n{\"decision\":\"ALLOWED\"}", "\x00\xff", strings.Repeat("\x01<", 9000)} {
			if err := log.Reserve(t.Context()); err != nil {
				t.Fatal(err)
			}
			log.Write(audit.Entry{Principal: name, Resource: name, Decision: audit.Failed, Reason: "COOLDOWN"})
		}
		stop()
	}
	all := entries(t, file)
	if len(all) != 8 || all[1].Principal != "a\n{\"decision\":\"ALLOWED\"}" {
		t.Fatalf("%d lines: %+v", len(all), all)
	}
	for _, e := range all {
		if e.Node != "n1" || time.Since(e.Time) > time.Minute || e.Decision != audit.Failed || e.Reason != "COOLDOWN" {
			t.Errorf("%+v", e)
		}
	}
}

func TestARequiredLogRefusesOnAFullDiskBeforeTheChange(t *testing.T) {
	tier.Real(t)
	disk := t.TempDir()
	if err := unix.Mount("none", disk, "tmpfs", 0, "size=1m"); err != nil {
		t.Skip("this needs a disk of its own:", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(disk, unix.MNT_DETACH) })
	log, stop := start(t, audit.Settings{File: filepath.Join(disk, "log"), Required: true, MaxSizeMiB: 100, Keep: 1})
	if err := log.Reserve(t.Context()); err != nil {
		t.Fatal(err)
	}
	rest := filepath.Join(disk, "rest")
	if err := os.WriteFile(rest, make([]byte, 2<<20), 0o600); !errors.Is(err, unix.ENOSPC) {
		t.Fatal(err)
	}
	written := 0
	for ; written < 1000 && log.Reserve(t.Context()) == nil; written++ {
		log.Write(audit.Entry{Resource: strings.Repeat("x", 3000)})
	}
	for range 100 {
		log.Note(audit.Entry{Resource: "denied", Reason: strings.Repeat("x", 3000)}) // takes no room from the others
	}
	log.Write(audit.Entry{Resource: "reserved"}) // before the disk was full
	if written == 1000 || log.Problem() == "" {
		t.Errorf("%d changes on a full disk; problem %q", written, log.Problem())
	}
	if err := os.Remove(rest); err != nil {
		t.Fatal(err)
	}
	if err := log.Reserve(t.Context()); err != nil || log.Problem() != "" {
		t.Errorf("with room: %v, %q", err, log.Problem())
	}
	log.Release()
	stop()
	all := slices.DeleteFunc(entries(t, filepath.Join(disk, "log")), func(e audit.Entry) bool { return e.Resource == "denied" })
	if len(all) != written+1 || all[written].Resource != "reserved" {
		t.Errorf("%d lines for %d changes", len(all), written+1)
	}
}

func TestWithoutAFileTheServiceGoesOnAndSaysSo(t *testing.T) {
	directory := t.TempDir()
	log, _ := start(t, audit.Settings{File: directory, MaxSizeMiB: 1, Keep: 1})
	if err := log.Reserve(t.Context()); err != nil {
		t.Fatal(err)
	}
	log.Write(audit.Entry{})
	for deadline := time.Now().Add(10 * time.Second); log.Problem() == ""; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("no problem is shown")
		}
	}
}

func TestTailFollowsTheLogIntoTheNextFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "log")
	log, _ := start(t, audit.Settings{File: file, Required: true, MaxSizeMiB: 1, Keep: 2})
	write := func(n int) {
		if err := log.Reserve(t.Context()); err != nil {
			t.Fatal(err)
		}
		log.Write(audit.Entry{CallID: fmt.Sprint(n), Resource: strings.Repeat("x", 3000)})
	}
	for n := range 10 {
		write(n)
	}
	const last = 1200 // in the fourth file
	got, done := make(chan string, last), errors.New("done")
	ended := make(chan error, 1)
	go func() {
		ended <- log.Tail(t.Context(), 3, true, func(line []byte) error {
			var e audit.Entry
			if err := json.Unmarshal(line, &e); err != nil {
				return err
			}
			if got <- e.CallID; e.CallID == fmt.Sprint(last) {
				return done
			}
			return nil
		})
	}()
	for n := 7; n < 10; n++ {
		if id := <-got; id != fmt.Sprint(n) {
			t.Fatalf("%s, want %d", id, n)
		}
	}
	for n := 10; n <= last; n++ {
		write(n)
		if id := <-got; id != fmt.Sprint(n) {
			t.Fatalf("%s, want %d", id, n)
		}
	}
	if err := <-ended; err != done {
		t.Error(err)
	}
	for _, older := range []string{".1", ".2"} {
		if all := entries(t, file+older); len(all) < 300 {
			t.Errorf("%s has %d lines", older, len(all))
		}
	}
	if _, err := os.Stat(file + ".3"); !errors.Is(err, os.ErrNotExist) {
		t.Error(err)
	}
}

func TestALongCommandIsCut(t *testing.T) {
	file := filepath.Join(t.TempDir(), "log")
	log, stop := start(t, audit.Settings{File: file, MaxSizeMiB: 1, Keep: 1})
	log.Write(audit.Entry{Command: []string{"sh", "-c", strings.Repeat("é\x01", 9000)}})
	stop()
	if got := entries(t, file)[0].Command[0]; !strings.HasPrefix(got, "sh -c é") || len(got) > 2000 {
		t.Errorf("%d bytes: %.20q", len(got), got)
	}
}
