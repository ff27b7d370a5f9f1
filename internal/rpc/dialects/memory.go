package dialects

import (
	"context"

	"github.com/asctl/as/internal/sys/intake"
)

// memoryPerByte is the most that a request grows when it is decoded: two bytes can become a map with one entry.
const memoryPerByte = 200

// serveWithinBudget serves a call as soon as the memory that it may need is free.
func (h *Handler) serveWithinBudget(ctx context.Context, d *Dialect, c *Call) (Response, error) {
	r := c.Request
	need := memoryPerByte * (min(r.ContentLength, maxBody) + int64(len(r.URL.RawQuery)))
	if r.ContentLength < 0 || r.Header.Get("Content-Encoding") == "gzip" {
		need = intake.MaxDecoded
	}
	release, ok := h.memory.Reserve(ctx, need)
	if !ok {
		return Response{}, Errorf(Throttled, "this node is decoding too many requests; retry later")
	}
	defer release()
	if err := c.readBody(); err != nil {
		return Response{}, err
	}
	return d.Serve(ctx, c)
}
