package rpc

import (
	"context"
	"fmt"
	"math"
	"net"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/tap"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/sys/beat"
	"github.com/asctl/as/internal/sys/intake"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The limits of one gRPC connection, and how long it may be idle.
const (
	maxStreams       = 2048             // calls at once; a node forwards the calls of all its callers over one connection
	maxHeaderList    = 16 << 10         // bytes of a call's headers
	streamWindow     = 64 << 10         // bytes that a caller can send before they are read
	handshakeTimeout = 10 * time.Second // from the connection to the end of its preface
	idleConnection   = 5 * time.Minute  // without a call
	firstMessage     = 20 * time.Second // from a call's headers to the end of its message
	nextMessage      = 10 * time.Minute // the same for each message of a client stream
)

// streamCost is charged for a call before its message is complete, for its goroutine and
// headers, and for a stream until it ends. messageOverhead is the part of its bytes on the
// wire that is not the message.
const (
	streamCost      = 12 << 10
	messageOverhead = 256
)

// boundedGRPC returns the options that enforce these limits.
func (s *Server) boundedGRPC(creds credentials.TransportCredentials) []grpc.ServerOption {
	if creds == nil {
		creds = insecure.NewCredentials()
	}
	unary := func(ctx context.Context, m any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		arrivalOf(ctx).complete(0)
		return handle(ctx, m)
	}
	stream := func(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
		a := arrivalOf(stream.Context())
		defer a.end()
		if info.FullMethod == pb.ClusterService_SaveSnapshot_FullMethodName { // logs and events may wait for a pager
			stream = newTimedStream(stream)
		}
		if info.FullMethod == pb.EventService_WatchEvents_FullMethodName { // watchers have a limit of their own
			return handle(srv, arrivingStream{stream})
		}
		a.keep()
		return handle(srv, chargedStream{arrivingStream{stream}, s})
	}
	// Without this handler, the arrival of a call of an unknown method would wait for the next sweep.
	unknown := func(_ any, stream grpc.ServerStream) error {
		method, _ := grpc.MethodFromServerStream(stream)
		return ReasonStatus(codes.Unimplemented, autoscaling.InvalidArgument, "method "+method+" does not exist").Err()
	}
	return []grpc.ServerOption{
		grpc.Creds(carrier{creds}),
		grpc.MaxConcurrentStreams(maxStreams),
		grpc.MaxHeaderListSize(maxHeaderList),
		grpc.InitialWindowSize(streamWindow),
		grpc.InitialConnWindowSize(MaxRequest), // bytes on their way; the streams' windows bound the memory
		grpc.ConnectionTimeout(handshakeTimeout),
		grpc.KeepaliveParams(keepalive.ServerParameters{MaxConnectionIdle: idleConnection}),
		grpc.InTapHandle(s.arrivals.begin),
		grpc.UnaryInterceptor(unary),
		grpc.StreamInterceptor(stream),
		grpc.UnknownServiceHandler(unknown),
	}
}

// arrivals is the list of calls that have sent their headers, but not their message. Each is
// charged to its connection with streamCost, and ended if its message is late. A client
// stream is on the list between its messages.
type arrivals struct {
	streaming map[string]bool // methods of client streams

	mu          sync.Mutex
	first, last *arrival
}

func newArrivals() *arrivals {
	l := &arrivals{streaming: map[string]bool{}}
	for _, m := range Methods() {
		if m.IsStreamingClient() && m.Name() != "ExecInstance" { // a shell may be idle for any time
			l.streaming[fmt.Sprintf("/%s/%s", m.Parent().FullName(), m.Name())] = true
		}
	}
	return l
}

// arrival is one such call.
type arrival struct {
	all        *arrivals
	from       *connAccount
	ctx        context.Context
	cancel     context.CancelFunc
	streams    bool      // a client stream
	began      time.Time // or when the last message arrived; all.mu guards this and the fields below
	counted    bool      // streamCost is held
	kept       bool      // until the stream ends
	done       bool      // off the list
	prev, next *arrival
}

// connAccount is a connection and what its calls are charged. The lock of arrivals guards it.
type connAccount struct {
	raw     net.Conn            // nil: unknown
	conn    *intake.Conn        // nil: not counted
	unsent  *semaphore.Weighted // bytes of large responses; it needs no lock
	waiting int                 // calls on the list
	free    *arrival            // the one stream that is not charged after its first message
	charged int64               // for counted calls and unsent responses

	// These are for settleOld.
	mark     time.Time
	received int64     // bytes, until the mark
	oldest   time.Time // when the first of the calls on the list began
}

func newConnAccount(raw net.Conn) *connAccount {
	counted, _ := raw.(*intake.Conn)
	return &connAccount{raw: raw, conn: counted, unsent: semaphore.NewWeighted(maxUnsent)}
}

// settle corrects the charge of a connection without unfinished messages. What it has sent
// besides messages, such as headers, is not held any more.
func (c *connAccount) settle() {
	if c.waiting == 0 {
		c.conn.ReleaseDownTo(c.charged, math.MaxInt64)
	}
}

type arrivalKey struct{}

// arrivalOf returns the arrival of a call over gRPC; nil for any other call. The methods of
// a nil arrival do nothing.
func arrivalOf(ctx context.Context) *arrival {
	a, _ := ctx.Value(arrivalKey{}).(*arrival)
	return a
}

// begin puts a call on the list when its headers have arrived.
func (l *arrivals) begin(ctx context.Context, info *tap.Info) (context.Context, error) {
	a := &arrival{all: l, from: accountOf(ctx), began: time.Now(), counted: true}
	a.streams = l.streaming[info.FullMethodName] || strings.HasPrefix(info.FullMethodName, "/grpc.reflection.")
	ctx, a.cancel = context.WithCancel(ctx)
	a.ctx = context.WithValue(ctx, arrivalKey{}, a)
	l.add(a)
	a.from.conn.Hold(streamCost) // may close connections, so not under the lock
	return a.ctx, nil
}

// add puts an arrival at the end of the list.
func (l *arrivals) add(a *arrival) {
	l.mu.Lock()
	defer l.mu.Unlock()
	a.from.waiting++
	a.from.charged += streamCost
	a.prev = l.last
	if l.last == nil {
		l.first = a
	} else {
		l.last.next = a
	}
	l.last = a
}

// keep charges a stream until it ends. The first stream of a connection is free after its
// first message, because the number of connections has a limit.
func (a *arrival) keep() {
	if a == nil {
		return
	}
	a.all.mu.Lock()
	defer a.all.mu.Unlock()
	if a.from.free == nil {
		a.from.free = a
		return
	}
	a.kept = true
}

// end notes that the handler of a stream has returned.
func (a *arrival) end() {
	if a == nil {
		return
	}
	a.all.mu.Lock()
	defer a.all.mu.Unlock()
	if a.from.free == a {
		a.from.free = nil
	}
	a.from.conn.Release(a.cost())
	a.all.drop(a)
	a.from.settle()
}

// complete notes that a message of n bytes has arrived.
func (a *arrival) complete(n int) {
	if a == nil {
		return
	}
	now := time.Now()
	a.all.mu.Lock()
	defer a.all.mu.Unlock()
	if !a.kept {
		a.from.conn.Release(a.cost())
	}
	a.from.conn.ReleaseDownTo(a.from.charged, int64(n)+messageOverhead)
	if a.streams {
		a.began = now
		return
	}
	a.all.drop(a)
	a.from.settle()
}

// cost returns the charge that is still held for the arrival, and ends it.
func (a *arrival) cost() int64 {
	if !a.counted {
		return 0
	}
	a.counted = false
	a.from.charged -= streamCost
	return streamCost
}

// drop takes an arrival off the list.
func (l *arrivals) drop(a *arrival) {
	if a.done {
		return
	}
	a.done = true
	a.from.waiting--
	if a.prev == nil {
		l.first = a.next
	} else {
		a.prev.next = a.next
	}
	if a.next == nil {
		l.last = a.prev
	} else {
		a.next.prev = a.prev
	}
	a.prev, a.next = nil, nil
}

// run ends calls with a late message until ctx ends.
func (l *arrivals) run(ctx context.Context) {
	for { // ends with ctx
		select {
		case <-ctx.Done():
			return
		case now := <-beat.Next(time.Second):
			l.sweep(now)
		}
	}
}

// sweep ends calls that are late, drops those that were cancelled, and settles the others.
func (l *arrivals) sweep(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for a := l.first; a != nil; {
		next := a.next
		limit := firstMessage
		if a.streams {
			limit = nextMessage
		}
		if now.Sub(a.began) >= limit || a.ctx.Err() != nil {
			a.from.conn.Release(a.cost())
			l.drop(a)
			a.from.settle()
			a.cancel()
		}
		a = next
	}
	l.settleOld()
}

// settleOld corrects the charges of connections that always have an unfinished call, such as
// a client stream. If each of these calls began or had a message since the mark, nothing that
// arrived before the mark belongs to an unfinished message. Then the mark moves on.
func (l *arrivals) settleOld() {
	now := time.Now()
	for a := l.first; a != nil; a = a.next {
		a.from.oldest = now
	}
	for a := l.first; a != nil; a = a.next {
		if a.began.Before(a.from.oldest) {
			a.from.oldest = a.began
		}
	}
	for a := l.first; a != nil; a = a.next {
		if c := a.from; c.mark != now && c.oldest.After(c.mark) {
			received := c.conn.Received()
			c.conn.ReleaseDownTo(c.charged+received-c.received, math.MaxInt64)
			c.mark, c.received = now, received
		}
	}
}

// arrivingStream completes the arrivals of streams that do not pass the pipeline.
type arrivingStream struct{ grpc.ServerStream }

func (s arrivingStream) RecvMsg(m any) error {
	err := s.ServerStream.RecvMsg(m)
	if err == nil {
		arrivalOf(s.Context()).complete(0)
	}
	return err
}

// carrier are credentials that let a call find the connection that it came over.
type carrier struct {
	credentials.TransportCredentials
}

// authInfo adds the connection's account to the credentials' own information.
type authInfo struct {
	credentials.AuthInfo
	account *connAccount
}

func (c carrier) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := c.TransportCredentials.ServerHandshake(raw)
	if err != nil {
		return nil, nil, err
	}
	return conn, authInfo{info, newConnAccount(raw)}, nil
}

func (c carrier) Clone() credentials.TransportCredentials {
	return carrier{c.TransportCredentials.Clone()}
}

// accountOf returns the account of the connection that a call came over. It is a new one if the connection is unknown.
func accountOf(ctx context.Context) *connAccount {
	if p, ok := peer.FromContext(ctx); ok {
		if c, ok := p.AuthInfo.(authInfo); ok {
			return c.account
		}
	}
	return newConnAccount(nil)
}
