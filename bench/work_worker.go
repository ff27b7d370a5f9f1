package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	workerMode = "worker"
	workerPoll = 100 * time.Millisecond
)

// taskQueue is a directory with a file for each task that waits or runs. That of a task which was cut stays.
type taskQueue string

func (q taskQueue) add(count int, duration time.Duration) error {
	for n := range count {
		if err := os.WriteFile(filepath.Join(string(q), fmt.Sprintf("%s_%d.waits", duration, n)), nil, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// take returns the file of a task that no other worker has, or "".
func (q taskQueue) take() (file string, duration time.Duration) {
	waiting, _ := filepath.Glob(filepath.Join(string(q), "*.waits"))
	for _, name := range waiting {
		text, _, _ := strings.Cut(filepath.Base(name), "_")
		duration, err := time.ParseDuration(text)
		if err == nil && os.Rename(name, name+".runs") == nil {
			return name + ".runs", duration
		}
	}
	return "", 0
}

// workOnQueue is the program of an instance. Like RQ's worker, it has one task at a time, and ends that after SIGTERM.
// Its port tells whether it is busy.
func workOnQueue() {
	signalled, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	var isBusy atomic.Bool
	server := &http.Server{
		Addr: net.JoinHostPort(os.Getenv("AS_ADDRESS"), os.Getenv("PORT")), ReadHeaderTimeout: time.Minute,
		Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, isBusy.Load()) }),
	}
	go func() { panic(server.ListenAndServe()) }()
	for signalled.Err() == nil {
		file, duration := taskQueue(os.Getenv("QUEUE")).take()
		isBusy.Store(file != "")
		if file == "" {
			time.Sleep(workerPoll)
			continue
		}
		time.Sleep(duration)
		if err := os.Remove(file); err != nil {
			panic(err)
		}
	}
}
