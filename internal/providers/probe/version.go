package probe

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
)

const (
	// versionTimeout is how long a request for a page may take, and maxPageBytes how much of it is read.
	versionTimeout = 10 * time.Second
	maxPageBytes   = 1 << 20
)

// Version requests the path from a program several times, as a proxy would for a client, and returns what the responses have in
// common. It stops as soon as they have nothing. last describes the last request and its response.
func Version(ctx context.Context, address string, r Request) (result autoscaling.ProbeResult, last string) {
	for n := range autoscaling.ProbeRequests {
		one, response := r.page(ctx, address)
		last = "GET " + r.Path + ": " + response
		if one == autoscaling.ProbeUnclear || n > 0 && one != result {
			return autoscaling.ProbeUnclear, last
		}
		result = one
	}
	return result, last
}

// page makes one request. A program that sends all clients to HTTPS is asked as if that had been used.
func (r Request) page(ctx context.Context, address string) (autoscaling.ProbeResult, string) {
	ctx, cancel := context.WithTimeout(ctx, versionTimeout)
	defer cancel()
	var isConnected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { isConnected.Store(true) }})
	got, err := fetch(ctx, address, r.Host, r.Path, HTTP, maxPageBytes)
	if got.redirects() && strings.HasPrefix(got.location, "https://") {
		got, err = fetch(ctx, address, r.Host, r.Path, HTTPS, maxPageBytes)
	}
	switch {
	case got.code >= http.StatusInternalServerError:
		return autoscaling.ProbeFails, text.Short(got.status, maxStatusBytes)
	case isConnected.Load() && isCutOff(cmp.Or(err, got.bodyErr)):
		return autoscaling.ProbeFails, "the response was cut off"
	case err != nil:
		return autoscaling.ProbeUnclear, "no response"
	}
	return autoscaling.ProbeResponds, text.Short(got.status, maxStatusBytes)
}

func isCutOff(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
}
