package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const badVersion = "v3"

// The lines of the manifest in whose place a version has its environment, and how long its canary is watched.
const (
	envLine   = "  env:\n"
	delayLine = "    checkpointDelay: 5s\n"
)

// deployVersions deploys a good version and a bad one. It draws no picture, so that the output of asctl stays visible.
func (t *teller) deployVersions(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 4*time.Minute)
	defer cancel()
	fmt.Printf("\n== a good version, under %d requests/s: a canary first, then the rest\n", quietLoad)
	if err := t.deploy(ctx, "good.yaml", 5*time.Second, "VERSION: v2"); err != nil {
		return err
	}
	// The long wait does not end before the errors are counted, even on a busy machine.
	fmt.Println("\n== a bad version, which passes its health check and answers 500: only its canary gets requests")
	err := t.deploy(ctx, "bad.yaml", time.Minute, "VERSION: "+badVersion, "FAULT: errors")
	if _, ok := errors.AsType[*exec.ExitError](err); !ok {
		return errors.Join(errors.New("asctl did not report the bad version"), err)
	}
	fmt.Printf("(%v)\n", err)
	for {
		p, err := t.observer.look(ctx)
		switch {
		case err != nil || !inService(int(p.group.GetDesiredCapacity()))(p):
		case p.group.GetRefresh().GetState() != pb.Refresh_ROLLED_BACK:
			return fmt.Errorf("the bad version was not rolled back: %v", p.group.GetRefresh())
		default:
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(errors.New("the group has not settled after the rollback"), err)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// deploy applies a changed copy of the whole manifest, as a user would.
func (t *teller) deploy(ctx context.Context, name string, watch time.Duration, env ...string) error {
	original, err := os.ReadFile(t.manifest)
	if err != nil {
		return err
	}
	text := string(original)
	if !strings.Contains(text, envLine) || !strings.Contains(text, delayLine) {
		return fmt.Errorf("%s needs the lines %q and %q to get a new version", t.manifest, envLine, delayLine)
	}
	text = strings.Replace(text, envLine, envLine+"    "+strings.Join(env, "\n    ")+"\n", 1)
	text = strings.Replace(text, delayLine, fmt.Sprintf("    checkpointDelay: %s\n", watch), 1)
	file := filepath.Join(t.cluster.Dir, name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return err
	}
	return asctl(ctx, t.cluster, "apply", "-f", file, "--wait")
}

// canaryCounter counts the errors that the bad version has answered with, by the header that it adds.
type canaryCounter struct {
	next   http.RoundTripper
	failed atomic.Int64
}

// countCanary is called before the load runs.
func countCanary(l *load) *canaryCounter {
	c := &canaryCounter{next: l.client.Transport}
	l.client.Transport = c
	return c
}

// RoundTrip implements http.RoundTripper.
func (c *canaryCounter) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := c.next.RoundTrip(request)
	if err == nil && response.StatusCode != http.StatusOK && response.Header.Get("Version") == badVersion {
		c.failed.Add(1)
	}
	return response, err
}
