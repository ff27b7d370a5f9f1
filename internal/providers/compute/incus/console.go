package incus

import (
	"context"
	"maps"
	"regexp"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// The bounds of what a node keeps of a console.
const (
	maxConsole  = 128 << 10
	consoleKept = 24 * time.Hour // after the last read
)

type console struct {
	text string
	read time.Time
}

var (
	noOutput    = regexp.MustCompile(`^open .*: no such file`)
	noContainer = regexp.MustCompile(`not container type`)
)

// Console implements cloud.Console. LXD gives each line only once, so the node keeps what it has read.
func (p *platform) Console(ctx context.Context, s cloud.Server) (string, error) {
	text, err := p.text(ctx, "/instances/"+s.ID+"/console")
	switch {
	case matches(err, noContainer):
		return "", providers.Errorf(providers.NotFound, "the server keeps the consoles of containers, and %s is a virtual machine", s.ID)
	case err != nil && !matches(err, noOutput):
		return "", err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.consoles, func(_ string, c console) bool { return time.Since(c.read) > consoleKept })
	instance := s.Labels[cloud.InstanceLabel]
	kept := p.consoles[instance].text
	switch {
	case strings.Contains(text, kept): // a first read, or a server that gives all lines
	case s.State != cloud.Running && strings.HasSuffix(kept, text): // it repeats the lines that were unread at the stop
		text = kept
	default:
		text = kept + text
	}
	text = strings.Clone(text[max(0, len(text)-maxConsole):])
	p.consoles[instance] = console{text, time.Now()}
	return text, nil
}
