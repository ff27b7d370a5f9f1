package rest

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	"github.com/grpc-ecosystem/grpc-gateway/v2/utilities"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/sys/intake"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// watchHandler streams events as one JSON object per line, {"result":{…}}. The
// generated handler would hold the header back until the first event, and would wrap
// an error that comes before it.
func (h *handler) watchHandler(gateway *runtime.ServeMux, client pb.EventServiceClient) runtime.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request, _ map[string]string) {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		stream, header, err := openWatch(ctx, gateway, client, r)
		if err != nil {
			h.callError(ctx, gateway, nil, w, r, err)
			return
		}
		writeStream(w, r, header, func() ([]byte, bool, error) {
			var event rpc.EncodedJSON
			err := stream.RecvMsg(&event)
			return event.JSON, event.More, err
		})
	}
}

// openWatch starts the stream of events that a request asks for, and returns its
// header.
func openWatch(ctx context.Context, gateway *runtime.ServeMux, client pb.EventServiceClient, r *http.Request,
) (grpc.ServerStreamingClient[pb.Event], map[string][]string, error) {
	req := &pb.WatchEventsRequest{}
	if err := runtime.PopulateQueryParameters(req, r.URL.Query(), utilities.NewDoubleArray(nil)); err != nil {
		return nil, nil, status.Error(codes.InvalidArgument, err.Error())
	}
	ctx, err := runtime.AnnotateContext(ctx, gateway, r, pb.EventService_WatchEvents_FullMethodName)
	if err != nil {
		return nil, nil, err
	}
	stream, err := client.WatchEvents(ctx, req)
	if err != nil {
		return nil, nil, err
	}
	header, err := stream.Header()
	if err == nil && len(header) == 0 { // the watch was refused
		_, err = stream.Recv()
	}
	return stream, header, err
}

// A watcher that takes nothing for watchStall loses its connection. Until then the
// kernel holds at most watchBuffer for it, so that it soon costs nothing.
const (
	watchStall  = 30 * time.Second
	watchBuffer = 64 << 10
)

// writeStream writes the messages of a stream, as JSON, until it ends or the caller
// leaves. next returns a message and whether another one is there already.
func writeStream(w http.ResponseWriter, r *http.Request, header map[string][]string, next func() ([]byte, bool, error)) {
	for key, values := range header {
		if name, ok := outgoingHeader(key); ok {
			w.Header()[http.CanonicalHeaderKey(name)] = values
		}
	}
	w.Header().Set("Content-Type", "application/json")
	intake.FromContext(r.Context()).SetWriteBuffer(watchBuffer)
	out := http.NewResponseController(w)
	extendDeadline := func() { _ = out.SetWriteDeadline(time.Now().Add(watchStall)) } // none where it is not supported
	extendDeadline()
	if out.Flush() != nil { // tells the caller that the watch has begun
		return
	}
	var line []byte
	for { // ends with the stream, or the caller
		message, more, err := next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			line = appendLine(line[:0], "error", errorJSON(err))
		} else {
			line = appendLine(line[:0], "result", message)
		}
		extendDeadline()
		if _, broken := w.Write(line); broken != nil || err != nil {
			return
		}
		if !more && out.Flush() != nil {
			return
		}
	}
}

func appendLine(line []byte, key string, value []byte) []byte {
	line = append(append(append(line, `{"`...), key...), `":`...)
	return append(append(line, value...), "}\n"...)
}

// errorJSON returns the error that ends a watch.
func errorJSON(err error) []byte {
	data, err := protojson.Marshal(status.Convert(err).Proto())
	if err != nil {
		return []byte(`{}`)
	}
	return data
}
