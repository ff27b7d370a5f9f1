package server

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/cluster"
	"github.com/asctl/as/internal/cluster/integrity"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/balancer/builtin"
)

// savedTargets are the targets that the pools of a node served last.
type savedTargets struct {
	Start cluster.Start                 // that saved them
	Time  autoscaling.Time              // of the state in which they last changed
	Pools map[string][]providers.Target // by savedName; also those without targets
	// Groups are by savedName. The map is replaced, never changed.
	Groups map[string][]builtin.Group `json:",omitempty"`
	// Certificates have their keys sealed, as in the state.
	Certificates []*autoscaling.Certificate `json:",omitempty"`
}

func savedName(key plan.SetKey) string { return key.Provider + "/" + key.Name }

// set reports whether the pool's targets have changed.
func (s *savedTargets) set(key plan.SetKey, targets []providers.Target, at autoscaling.Time) bool {
	if before, ok := s.Pools[savedName(key)]; ok && slices.Equal(before, targets) {
		return false
	}
	s.Pools[savedName(key)], s.Time = targets, at
	return true
}

// targetFile keeps savedTargets in the data directory: a line with the format and a checksum, and then JSON. It is
// written in the background, so that a slow disk does not delay routing.
type targetFile struct {
	path    string
	log     hclog.Logger
	next    atomic.Pointer[savedTargets] // nil: the file is up to date
	ready   chan struct{}
	failing bool // the last write failed
}

// newTargetFile returns nil if there is no data directory.
func newTargetFile(dataDir string, log hclog.Logger) *targetFile {
	if dataDir == "" {
		return nil
	}
	return &targetFile{path: filepath.Join(dataDir, "pool-targets"), log: log, ready: make(chan struct{}, 1)}
}

func targetFileHead(body []byte) string { return fmt.Sprintf("pool-targets 1 %x", sha256.Sum256(body)) }

// load returns the targets if the previous start on this directory saved them. Any other file is older than the node's
// log, or is not its own.
func (f *targetFile) load(start cluster.Start) (saved savedTargets, ok bool) {
	content, err := os.ReadFile(f.path)
	head, body, _ := bytes.Cut(content, []byte("\n"))
	switch {
	case errors.Is(err, os.ErrNotExist):
		return savedTargets{}, false
	case err != nil:
	case string(head) != targetFileHead(body) || json.Unmarshal(body, &saved) != nil || saved.Pools == nil:
		err = errors.New("the file is damaged or has another format")
	case saved.Start != cluster.Start{Directory: start.Directory, Number: start.Number - 1}:
		err = errors.New("the file is not from the previous start of this node")
	default:
		return saved, true
	}
	f.log.Warn("saved targets are ignored; pools listen when the node has caught up", "file", f.path, "error", err)
	return savedTargets{}, false
}

// put has run write the targets.
func (f *targetFile) put(saved savedTargets) {
	saved.Pools = maps.Clone(saved.Pools)
	f.next.Store(&saved)
	select {
	case f.ready <- struct{}{}:
	default: // a signal waits already
	}
}

// run writes until ctx ends, and then what is left.
func (f *targetFile) run(ctx context.Context) {
	followPaced(ctx, f.ready, f.write)
	f.write()
}

func (f *targetFile) write() {
	saved := f.next.Load()
	if saved == nil {
		return
	}
	body, err := json.Marshal(saved)
	if err == nil {
		err = integrity.WriteFile(f.path, append([]byte(targetFileHead(body)+"\n"), body...))
	}
	if err == nil {
		f.next.CompareAndSwap(saved, nil)
		f.failing = false
		return
	}
	_ = os.Remove(f.path) // no targets are better than outdated ones
	if !f.failing {
		f.log.Warn("targets are not saved; after a restart, pools need a leader", "file", f.path, "error", err)
	}
	f.failing = true
}
