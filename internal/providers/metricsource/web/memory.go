package web

import (
	"bytes"
	"context"
	"io"
	"runtime"
	"slices"

	"github.com/asctl/as/internal/providers"
)

// Decoded JSON takes up to fifty times the size of its text. So all polls of the process take turns with large replies:
// several may receive, since a server may be slow, but only one decodes. A smaller reply waits for nothing.
const smallReply = 64 << 10

// hugeReply is the size from which a decoded reply is collected before the next one in line is decoded. The collector
// would let the heap grow to several of them.
const hugeReply = 1 << 20

// turns has an element for each poll that is at one of the two stages.
type turns chan struct{}

var (
	receiving = make(turns, 8)
	decoding  = make(turns, 1)
)

// poll has the turns that one poll has taken.
type poll struct {
	held    []turns
	decoded int // bytes
}

type pollKey struct{}

// StartPoll returns the context for the requests of one poll, which must come one after another. The caller calls end
// once it no longer needs what it has decoded.
func StartPoll(ctx context.Context) (_ context.Context, end func()) {
	p := &poll{}
	return context.WithValue(ctx, pollKey{}, p), func() {
		if p.decoded >= hugeReply && len(receiving) > 1 {
			runtime.GC()
		}
		for _, stage := range p.held {
			<-stage
		}
	}
}

// awaitTurn waits until the poll may enter the stage.
func (p *poll) awaitTurn(ctx context.Context, stage turns) error {
	if slices.Contains(p.held, stage) {
		return nil
	}
	select {
	case stage <- struct{}{}:
		p.held = append(p.held, stage)
		return nil
	case <-ctx.Done():
		return providers.Errorf(providers.Unavailable,
			"the reply has over %d bytes, and other large replies took all the time: let the source send less", smallReply)
	}
}

// ReadBody reads a reply up to a limit, and returns when the poll may decode it. Outside of a poll, it does not wait.
func ReadBody(ctx context.Context, r io.Reader, limit int64) ([]byte, error) {
	p, isPoll := ctx.Value(pollKey{}).(*poll)
	if !isPoll {
		return readAtMost(r, limit)
	}
	start, err := readAtMost(io.LimitReader(r, smallReply+1), limit)
	if err != nil || len(start) <= smallReply {
		return start, err
	}
	if err := p.awaitTurn(ctx, receiving); err != nil {
		return nil, err
	}
	body, err := readAtMost(io.MultiReader(bytes.NewReader(start), r), limit)
	if err != nil {
		return nil, err
	}
	if err := p.awaitTurn(ctx, decoding); err != nil {
		return nil, err
	}
	p.decoded = len(body)
	return body, nil
}

func readAtMost(r io.Reader, limit int64) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err != nil {
		return nil, Error(err)
	}
	if int64(len(body)) > limit {
		return nil, providers.Errorf(providers.InvalidConfiguration, "the reply has more than %d bytes", limit)
	}
	return body, nil
}
