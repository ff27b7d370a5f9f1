package server

import (
	"context"
	"os"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// statusInterval is the longest time between two reports to systemd.
const statusInterval = 2 * time.Second

// startInterval applies until the node is ready for the first time, for which "asctl cluster up" waits.
const startInterval = 200 * time.Millisecond

// underSystemd reports whether systemd waits for reports of this process.
func underSystemd() bool { return os.Getenv("NOTIFY_SOCKET") != "" }

// reportToSystemd reports that the node has started, and from then on its readiness. systemd restarts the process if the
// reports cease. A node that is stuck cannot send them, because each looks at all parts of the node.
func (n *Node) reportToSystemd(ctx context.Context) error {
	report := func(state string) {
		if _, err := daemon.SdNotify(false, state); err != nil {
			n.log.Warn("no report to systemd", "error", err)
		}
	}
	interval := statusInterval
	if patience, err := daemon.SdWatchdogEnabled(false); err != nil {
		n.log.Warn("systemd does not watch this process", "error", err)
	} else if patience > 0 {
		interval = min(interval, patience/3)
	}
	ticker := time.NewTicker(min(interval, startInterval))
	defer ticker.Stop()
	report(daemon.SdNotifyReady)
	for {
		status := n.status()
		report(daemon.SdNotifyWatchdog + "\nSTATUS=" + status)
		if status == "ready" {
			ticker.Reset(interval)
		}
		select {
		case <-ctx.Done():
			report(daemon.SdNotifyStopping)
			return nil
		case <-ticker.C:
		}
	}
}

// status returns the first reason for which the node is not ready, in one line.
func (n *Node) status() string {
	for _, check := range n.ready() {
		if check.Problem != "" {
			return "not ready: " + check.Name + ": " + check.Problem
		}
	}
	return "ready"
}
