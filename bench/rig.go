package main

import (
	"context"
	"path/filepath"
	"strings"
	"time"

	"github.com/asctl/as/test/rig"
)

func (o options) rigBinaries() rig.Binaries {
	return rig.Binaries{Asctl: filepath.Join(filepath.Dir(o.asserver), "asctl"), Asserver: o.asserver, Webapp: o.webapp}
}

// rigScripts runs scripts until one fails.
type rigScripts struct{ err error }

func (s *rigScripts) run(ctx context.Context, m *rig.Machine, script string, args ...string) (output string) {
	if s.err == nil {
		output, s.err = m.Run(ctx, script, args...)
	}
	return strings.TrimSpace(output)
}

// time returns how many milliseconds the script takes.
func (s *rigScripts) time(ctx context.Context, m *rig.Machine, script string, args ...string) float64 {
	start := time.Now()
	s.run(ctx, m, script, args...)
	return milliseconds(time.Since(start))
}
