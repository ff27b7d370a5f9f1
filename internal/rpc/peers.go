package rpc

import (
	"context"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/sys/beat"
)

// peers has one connection to the API of each other node. One connection is faster than
// several, since many workers serve its streams.
type peers struct {
	options []grpc.DialOption

	mu    sync.Mutex
	all   map[string]*peerConn // by address; as many as there ever were nodes
	shut  bool
	paths map[string]*path // by address, see watchPaths
}

// peerConn is a connection to a node, and the calls under way there. The lock of peers
// guards it.
type peerConn struct {
	conn  *grpc.ClientConn
	calls map[uint64]peerCall
	last  uint64
}

// callee is the node that a call goes to.
type callee struct {
	address string
	// mustLead ends the call when another node leads.
	mustLead bool
}

func leaderCallee(leader Leader) callee { return callee{address: leader.GRPCAddress, mustLead: true} }

type peerCall struct {
	callee
	cancel context.CancelFunc
}

// The limits of a hop. A leader that restarts must be found quickly; a response may be
// larger than a request.
const (
	maxPeerBackoff = 200 * time.Millisecond
	minPeerConnect = time.Second
	maxPeerAnswer  = 64 << 20
)

func newPeers(c codec, options []grpc.DialOption) *peers {
	return &peers{
		all:   map[string]*peerConn{},
		paths: map[string]*path{},
		options: append([]grpc.DialOption{
			grpc.WithConnectParams(grpc.ConnectParams{
				Backoff:           backoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 2, Jitter: 0.2, MaxDelay: maxPeerBackoff},
				MinConnectTimeout: minPeerConnect,
			}),
			grpc.WithDefaultCallOptions(grpc.ForceCodecV2(c), grpc.MaxCallRecvMsgSize(maxPeerAnswer)),
			grpc.WithDisableServiceConfig(),
			grpc.WithDisableRetry(), // the caller decides whether to repeat a call
			grpc.WithNoProxy(),
		}, options...),
	}
}

// unsentError is the error of a call that was not sent.
type unsentError struct{ cause error }

func (e *unsentError) Error() string { return e.cause.Error() }

// invoke makes a unary call. It returns an unsentError if the call was not sent.
func (p *peers) invoke(ctx context.Context, to callee, method string, message *Encoded) (*Encoded, metadata.MD, error) {
	stream, done, err := p.open(ctx, to, &grpc.StreamDesc{}, method)
	if err != nil {
		return nil, nil, err
	}
	defer done()
	// An error of SendMsg is io.EOF; RecvMsg has the status.
	if err := stream.SendMsg(message); err != nil && err != io.EOF {
		return nil, nil, err
	}
	answer := new(Encoded)
	if err := stream.RecvMsg(answer); err != nil {
		return nil, nil, err
	}
	header, _ := stream.Header() // it came before the response
	return answer, header, nil
}

// open starts a call; done must be called when it has ended.
func (p *peers) open(
	ctx context.Context, to callee, desc *grpc.StreamDesc, method string,
) (stream grpc.ClientStream, done func(), err error) {
	calling, cancel := context.WithCancel(ctx)
	conn, done, err := p.noteCall(peerCall{to, cancel})
	if err != nil {
		cancel()
		return nil, nil, &unsentError{err}
	}
	var options []grpc.CallOption
	if desc.ClientStreams {
		options = append(options, grpc.MaxRetryRPCBufferSize(0)) // grpc would keep what was sent
	}
	stream, err = conn.NewStream(calling, desc, method, options...)
	if err != nil {
		done()
		if ctx.Err() != nil {
			return nil, nil, ctx.Err()
		}
		return nil, nil, &unsentError{err}
	}
	return stream, done, nil
}

// noteCall returns the connection for a call, and notes the call there until done.
func (p *peers) noteCall(call peerCall) (conn *grpc.ClientConn, done func(), err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	to, err := p.peer(call.address)
	if err != nil {
		return nil, nil, err
	}
	to.last++
	number := to.last
	to.calls[number] = call
	return to.conn, func() {
		call.cancel()
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(to.calls, number)
	}, nil
}

// peer returns the peer at an address, and connects to a new one. The lock is held.
func (p *peers) peer(address string) (*peerConn, error) {
	if p.shut {
		return nil, context.Canceled
	}
	to := p.all[address]
	if to == nil {
		conn, err := grpc.NewClient("passthrough:///"+address, p.options...)
		if err != nil {
			return nil, err
		}
		to = &peerConn{conn: conn, calls: map[uint64]peerCall{}}
		p.all[address] = to
	}
	return to, nil
}

func (p *peers) connection(address string) (*grpc.ClientConn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	to, err := p.peer(address)
	if err != nil {
		return nil, status.FromContextError(err).Err()
	}
	return to.conn, nil
}

// leaderGone is how long another node leads before the calls at the old leader are
// cancelled. A leader that handed over has returned its responses by then; one that is
// frozen never returns them.
const leaderGone = time.Second

// followLeader cancels calls at nodes that do not lead any more, until ctx ends.
func (p *peers) followLeader(ctx context.Context, node Leadership) {
	led, since := "", time.Now()
	for { // ends with ctx
		select {
		case <-ctx.Done():
			return
		case now := <-beat.Next(leaderGone / 4):
			leader := node.Leader()
			if !leader.Known() {
				continue
			}
			if leader.ID != led {
				led, since = leader.ID, now
			}
			if waited := now.Sub(since); waited >= leaderGone && waited < 2*leaderGone {
				p.cancelCalls(leader.GRPCAddress)
			}
		}
	}
}

// cancelCalls cancels the calls that were meant for the leader, and are at another node.
func (p *peers) cancelCalls(leader string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, to := range p.all {
		for _, call := range to.calls {
			if call.mustLead && call.address != leader {
				call.cancel()
			}
		}
	}
}

func (p *peers) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.shut = true
	for address, to := range p.all {
		_ = to.conn.Close() // ends its calls; nothing to do about an error
		delete(p.all, address)
	}
}
