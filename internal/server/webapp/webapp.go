// Package webapp is the small HTTP server that the examples scale. Every
// request to / burns some CPU, so that the load is visible in the metrics. /metrics counts
// the requests for Prometheus.
//
//	AS_ADDRESS, PORT   where to listen (given by the service)
//	AS_INSTANCE        shown in the responses
//	VERSION            shown in the responses, and in their header Version
//	FAULT              makes a bad version: exit, unready, errors or slow
//	WORK               CPU time burnt by each request, default 5ms
//	START_DELAY        time before it listens, default 0
package webapp

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Run serves until ctx ends, and then finishes the open requests. visit, unless it is nil, records a request in a database.
func Run(ctx context.Context, visit func(context.Context) error) error {
	log.SetFlags(log.Ltime | log.Lmicroseconds)
	work, err := duration("WORK", 5*time.Millisecond)
	if err != nil {
		return err
	}
	delay, err := duration("START_DELAY", 0)
	if err != nil {
		return err
	}
	select {
	case <-time.After(delay):
	case <-ctx.Done():
		return nil
	}
	var requests atomic.Int64
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, "# TYPE webapp_requests_total counter\nwebapp_requests_total %d\n", requests.Load())
	})
	mux.HandleFunc("GET /client", func(w http.ResponseWriter, r *http.Request) {
		for _, name := range []string{"X-Forwarded-For", "X-Forwarded-Proto", "X-Real-IP"} {
			fmt.Fprintf(w, "%s: %s\n", name, r.Header.Get(name))
		}
	})
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if burn(r.Context(), work) != nil {
			panic(http.ErrAbortHandler) // a plain return would answer 200
		}
		if visit != nil {
			if err := visit(r.Context()); err != nil {
				log.Printf("database: %v", err)
				http.Error(w, "the database does not respond", http.StatusServiceUnavailable)
				return
			}
		}
		fmt.Fprintln(w, signature())
	})
	handler, err := withFault(mux, os.Getenv("FAULT"))
	if err != nil {
		return err
	}
	server := &http.Server{
		Addr:              net.JoinHostPort(os.Getenv("AS_ADDRESS"), os.Getenv("PORT")),
		Handler:           withVersion(handler),
		ReadHeaderTimeout: 10 * time.Second,
	}
	ended := make(chan error, 1)
	go func() { ended <- server.ListenAndServe() }()
	log.Printf("listening on %s", server.Addr)

	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	log.Print("stopping")
	finish, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if err := server.Shutdown(finish); err != nil {
		return err
	}
	if err := <-ended; !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func duration(name string, otherwise time.Duration) (time.Duration, error) {
	text := os.Getenv(name)
	if text == "" {
		return otherwise, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("%s=%q is not a duration such as 5ms", name, text)
	}
	return d, nil
}

// burn uses the CPU time, however long that takes: on a busy machine the load in the
// metrics stays the same. It stops when ctx ends: under overload, work for clients that have
// left would crowd out the others.
func burn(ctx context.Context, d time.Duration) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for end := threadTime() + d; threadTime() < end && ctx.Err() == nil; {
	}
	return ctx.Err()
}

// threadTime returns the CPU time that the current thread has used.
func threadTime() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		panic(err)
	}
	return time.Duration(t.Nano())
}
