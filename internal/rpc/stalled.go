package rpc

import (
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// sendTimeout is how long a part of a snapshot may wait for its caller to read the earlier ones.
const sendTimeout = time.Minute

// timedStream closes the connection of a caller that has stopped reading. Ending only the call would free no memory:
// grpc queues the status behind the unread messages.
type timedStream struct {
	grpc.ServerStream
	timeout time.Duration
	timer   *time.Timer // runs only during SendMsg
}

func newTimedStream(stream grpc.ServerStream) timedStream {
	timeout := sendTimeout
	if len(metadata.ValueFromIncomingContext(stream.Context(), headerForwarded)) > 0 {
		timeout *= 2 // the forwarding node cuts its caller first, and keeps the connection that all its callers share
	}
	account := accountOf(stream.Context())
	timer := time.AfterFunc(timeout, func() {
		if account.raw != nil {
			_ = account.raw.Close() // it may be closed already
		}
	})
	timer.Stop()
	return timedStream{stream, timeout, timer}
}

func (s timedStream) SendMsg(m any) error {
	s.timer.Reset(s.timeout)
	defer s.timer.Stop()
	return s.ServerStream.SendMsg(m)
}
