package peer

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"syscall"
)

// maxLoggedFailures bounds the causes that are logged in one outage of a link.
const maxLoggedFailures = 8

// noteFailure stores why an attempt failed. It logs each cause once in an outage, since causes may alternate.
func (l *link) noteFailure(err error) {
	cause := describeFailure(err)
	l.mu.Lock()
	l.peer.Failure = cause
	l.mu.Unlock()
	if len(l.logged) < maxLoggedFailures && !slices.Contains(l.logged, cause) {
		l.logged = append(l.logged, cause)
		l.service.cfg.Logger.Warn("cannot reach a node", "node", l.id, "address", l.snapshot().Address, "error", cause)
	}
}

// describeFailure returns the cause without what differs between attempts, such as the local port.
func describeFailure(err error) string {
	switch errno, isErrno := errors.AsType[syscall.Errno](err); {
	case errors.As(err, new(*net.DNSError)):
		return "the name cannot be resolved"
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, errTimeout),
		errors.Is(err, net.ErrClosed): // this node closes a connection whose time is up
		return "timed out (a firewall drops the packets, or the host is down or stalled)"
	case errors.Is(err, io.EOF):
		return "it closed the connection"
	case isErrno:
		return errno.Error()
	}
	return err.Error()
}

// DescribeFailures returns a clause with address and cause for each node that is down, to be appended to a sentence.
func DescribeFailures(peers ...Peer) (text string) {
	for _, p := range peers {
		if p.Failure != "" {
			text += "; " + p.ID + " at " + p.Address + ": " + p.Failure
		}
	}
	return text
}
