package rest

import (
	"bytes"
	"net/http"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/sys/intake"
)

// The bytes that JSON takes when it is decoded. The limit of connections bounds requests of up to freeMemory.
const (
	objectMemory = 400
	valueMemory  = 50
	freeMemory   = 16 << 10
)

// withinBudget serves a request that has passed limited as soon as the memory that it may need is free.
func (h *handler) withinBudget(next http.Handler) http.Handler {
	memory := intake.NewMemory()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		data := r.Body.(*body).data
		need := objectMemory*int64(bytes.Count(data, []byte("{"))) + valueMemory*int64(bytes.Count(data, []byte(",")))
		if need > freeMemory {
			release, ok := memory.Reserve(r.Context(), need)
			if !ok {
				h.refuseBody(w, &autoscaling.Error{
					Reason: autoscaling.LimitExceeded, RetryAfter: rpc.RetryLater,
					Message: "this node is decoding too many requests; retry later",
				})
				return
			}
			defer release()
		}
		next.ServeHTTP(w, r)
	})
}
