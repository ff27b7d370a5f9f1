package cloud

import (
	"context"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/providers"
)

// Console is implemented by platforms that keep what a server writes to its console.
type Console interface {
	// Console returns the output, or its end if it is long. It also works while the server is off. It returns NotFound
	// if this kind of server has no console.
	Console(ctx context.Context, s Server) (string, error)
}

// HasConsoles implements providers.ConsoleReader.
func (p *Provider) HasConsoles() bool {
	_, ok := p.platform.(Console)
	return ok
}

// terminalCodes matches carriage returns, and the sequences for colours and the cursor.
var terminalCodes = regexp.MustCompile(`\r|\x1b(\[[0-?]*[ -/]*[@-~]|\][^\a\x1b\n]*(\a|\x1b\\)|[0-~])`)

// ReadLog implements providers.LogReader. A console has no times, so Since leaves out nothing.
func (p *Provider) ReadLog(ctx context.Context, _, instance string, options providers.LogOptions) (providers.Log, error) {
	console, ok := p.platform.(Console)
	if !ok {
		return providers.Log{}, providers.Errorf(providers.NotFound, "the platform shows no consoles")
	}
	if options.Follow {
		return providers.Log{}, providers.Errorf(providers.InvalidConfiguration, "a console cannot be followed")
	}
	ctx = withPriority(ctx, providers.PriorityMeasure)
	s, err := p.serverToRead(ctx, instance)
	if err != nil {
		return providers.Log{}, err
	}
	text, err := console.Console(ctx, s)
	if err != nil {
		return providers.Log{}, err
	}
	lines := slices.Collect(strings.Lines(terminalCodes.ReplaceAllString(text, "")))
	if options.Tail >= 0 {
		lines = lines[max(0, len(lines)-options.Tail):]
	}
	return providers.Log{ReadCloser: io.NopCloser(strings.NewReader(strings.Join(lines, "")))}, nil
}

// serverToRead returns the instance's server while it has the instance's label. A released one may serve another namespace.
func (p *Provider) serverToRead(ctx context.Context, instance string) (Server, error) {
	var found []Server
	var err error
	if id := p.recorded(instance); id != "" {
		found = make([]Server, 1)
		found[0], err = p.platform.Get(ctx, id)
	} else {
		found, err = p.platform.Named(ctx, Name(instance))
	}
	if err != nil && !isGone(err) {
		return Server{}, err
	}
	for _, s := range found {
		if s.Labels[InstanceLabel] == instance {
			return s, nil
		}
	}
	return Server{}, providers.Errorf(providers.NotFound, "instance %s has no machine, and a console lasts only as long as that", instance)
}
