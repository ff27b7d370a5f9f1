package rest

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/sys/intake"
)

// A body must arrive at bodyRate after the first bodyStart, and a response must be read
// within answerTime, so that slow callers do not hold what others need.
const (
	bodyStart  = 10 * time.Second
	bodyRate   = 16 << 10 // bytes per second
	answerTime = time.Minute
)

// body is a request's body, read as a whole before it is decoded.
type body struct {
	*bytes.Reader
	data []byte
}

func (*body) Close() error { return nil }

// limited reads bodies, and refuses those that are too large or too slow before they
// are decoded. GET has none: a watch would hold it until it ends.
func (h *handler) limited(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if (r.Method == http.MethodGet || r.Method == http.MethodHead) && r.ContentLength != 0 {
			h.refuse(w, http.StatusBadRequest, autoscaling.InvalidArgument,
				"%s does not accept a body; send the parameters in the query", r.Method)
			return
		}
		data, err := readBody(w, r)
		setAnswerDeadline(w) // again: the body may have taken longer than a response may
		if err == nil {
			if err = h.server.HoldRequest(len(data)); err == nil {
				defer h.server.ReleaseRequest(len(data))
			}
		}
		if err != nil {
			h.refuseBody(w, err)
			return
		}
		intake.FromContext(r.Context()).Clear() // it is complete, and counted as load
		r.Body = &body{bytes.NewReader(data), data}
		next.ServeHTTP(&chargedWriter{w, intake.FromContext(r.Context())}, r)
	})
}

// setAnswerDeadline bounds the time in which the response must be read. A watch sets its
// own deadlines. Where deadlines are not supported there is none.
func setAnswerDeadline(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(answerTime))
}

// chargedWriter charges a response to its connection until it is written. If callers
// together leave too much unread, the connection that holds the most is closed.
type chargedWriter struct {
	http.ResponseWriter
	conn *intake.Conn // nil: not counted
}

func (c *chargedWriter) Write(data []byte) (int, error) {
	// One response alone must not exceed what all connections may hold.
	n := int64(min(len(data), rpc.MaxRequest))
	c.conn.Hold(n)
	defer c.conn.Release(n)
	return c.ResponseWriter.Write(data)
}

// Unwrap is for http.ResponseController.
func (c *chargedWriter) Unwrap() http.ResponseWriter { return c.ResponseWriter }

func (h *handler) refuseBody(w http.ResponseWriter, err error) {
	var tooBig *http.MaxBytesError
	var refused *autoscaling.Error
	switch {
	case errors.As(err, &tooBig):
		h.refuse(w, http.StatusRequestEntityTooLarge, autoscaling.LimitExceeded, "the body exceeds %d bytes", rpc.MaxRequest)
	case errors.As(err, &refused):
		h.writeError(w, http.StatusTooManyRequests, rpc.RefusalStatus(refused))
	case errors.Is(err, os.ErrDeadlineExceeded):
		h.refuse(w, http.StatusRequestTimeout, autoscaling.InvalidArgument,
			"the body came too slowly: it must come within %.0f s and at %d bytes per second after that", bodyStart.Seconds(), bodyRate)
	default:
		h.refuse(w, http.StatusBadRequest, autoscaling.InvalidArgument, "read the body: %s", err)
	}
}

// readBody reads a body into pieces that are allocated as it arrives: bytes that were
// only announced take no memory.
func readBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	if r.Body == nil || r.Body == http.NoBody {
		return nil, nil
	}
	from, connection, begin := http.MaxBytesReader(w, r.Body, rpc.MaxRequest), http.NewResponseController(w), time.Now()
	var pieces [][]byte
	defer func() {
		for _, p := range pieces {
			if cap(p) == largePiece {
				largePieces.Put((*[largePiece]byte)(p[:largePiece]))
			}
		}
	}()
	for size := 0; ; {
		_ = connection.SetReadDeadline(begin.Add(bodyStart + time.Duration(size)*time.Second/bodyRate)) // see limited
		if last := len(pieces) - 1; last < 0 || len(pieces[last]) == cap(pieces[last]) {
			pieces = append(pieces, newPiece(size))
		}
		p := &pieces[len(pieces)-1]
		n, err := from.Read((*p)[len(*p):cap(*p)])
		*p = (*p)[:len(*p)+n]
		size += n
		switch {
		case err == io.EOF:
			_ = connection.SetReadDeadline(time.Time{}) // the server watches for the caller's leaving
			return slices.Concat(pieces...), nil
		case err != nil:
			return nil, err
		}
	}
}

const largePiece = 64 << 10

var largePieces = sync.Pool{New: func() any { return new([largePiece]byte) }}

// newPiece returns an empty piece about as large as the body so far.
func newPiece(size int) []byte {
	if size >= largePiece {
		return largePieces.Get().(*[largePiece]byte)[:0]
	}
	return make([]byte, 0, min(max(size, 1<<10), largePiece/2))
}
