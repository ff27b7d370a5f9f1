package rest

import (
	"net/http"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/sys/intake"
)

// maxHeaderFields bounds the memory of a parsed header, which a watch keeps until it ends.
const maxHeaderFields = 256

// admitHeader reports whether a request's header is within the limit, and refuses the request otherwise.
func (h *handler) admitHeader(w http.ResponseWriter, r *http.Request) bool {
	intake.FromContext(r.Context()).EndHeader()
	if r.ContentLength != 0 { // net/http waits for a body that no handler reads; readBody sets its own deadlines
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(bodyStart))
	}
	fields := len(r.Trailer)
	for _, values := range r.Header {
		fields += len(values)
	}
	if fields <= maxHeaderFields {
		return true
	}
	r.Header, r.Trailer = nil, nil // the server keeps the request while it waits for the body
	h.refuse(w, http.StatusRequestHeaderFieldsTooLarge, autoscaling.LimitExceeded,
		"the request has %d header fields; at most %d are allowed", fields, maxHeaderFields)
	return false
}
