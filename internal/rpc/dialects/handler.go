package dialects

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"net/http"
	"slices"
	"strconv"
	"uuid"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/sys/intake"
)

// maxBody bounds the bytes of a body, as it arrives and after gzip.
const maxBody = 1 << 20

// Dialect is the API of one cloud.
type Dialect struct {
	// Name is the dialect's key in the configuration, in external_names and in dialect_fields.
	Name string
	// Claims reports by path, query and headers whether a request is meant for the dialect.
	Claims func(*http.Request) bool
	// Serve verifies the request with Call.Authenticate, and runs its operation.
	Serve func(context.Context, *Call) (Response, error)
	// Fail returns the cloud's form of an error.
	Fail func(*Call, *Error) Response
	// Operations are all that the dialect has, by the cloud's names, for the reference.
	Operations map[string]Operation
	// Style names the members in the reference.
	Style Style
}

// Response is an HTTP response. Further headers are in Call.Header.
type Response struct {
	Status      int
	ContentType string
	Body        []byte
}

// Handler serves the enabled dialects of a node.
type Handler struct {
	server   *rpc.Server
	config   *Config
	dialects []*Dialect
	memory   intake.Memory
}

// NewHandler returns the handler of those dialects that the configuration enables. The first that claims a request gets it.
func NewHandler(server *rpc.Server, config Config, dialects ...*Dialect) *Handler {
	h := &Handler{server: server, config: config.withBuiltinTypes(), memory: intake.NewMemory()}
	for _, d := range dialects {
		if slices.Contains(config.Enabled, d.Name) {
			h.dialects = append(h.dialects, d)
		}
	}
	return h
}

// Claims reports whether the request is meant for a dialect.
func (h *Handler) Claims(r *http.Request) bool { return h.dialectOf(r) != nil }

func (h *Handler) dialectOf(r *http.Request) *Dialect {
	for _, d := range h.dialects {
		if d.Claims(r) {
			return d
		}
	}
	return nil
}

func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	d := h.dialectOf(r)
	if d == nil {
		http.NotFound(w, r)
		return
	}
	c := newCall(h, d.Name, r)
	c.Header = w.Header()
	c.RequestID = uuid.New().String()
	response, err := h.serveWithinBudget(r.Context(), d, c)
	if err != nil {
		response = d.Fail(c, AsError(err))
	}
	if response.ContentType != "" {
		w.Header().Set("Content-Type", response.ContentType)
		w.Header().Set("Content-Length", strconv.Itoa(len(response.Body)))
	}
	w.WriteHeader(response.Status)
	_, _ = w.Write(response.Body) // the caller has gone
}

// readBody reads the body of a request that no browser has sent.
func (c *Call) readBody() (err error) {
	r := c.Request
	if r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != "" {
		return Errorf(autoscaling.PermissionDenied, "requests of browsers are not accepted")
	}
	c.received, err = readBounded(r.Body)
	return err
}

// Body returns the body of the request, decompressed. Only a verified request may be compressed: the limits of the
// listener count the bytes that have arrived.
func (c *Call) Body() ([]byte, error) {
	switch encoding := c.Request.Header.Get("Content-Encoding"); encoding {
	case "", "identity":
		return c.received, nil
	case "gzip":
		if !c.verified {
			return nil, Refuse("Content-Encoding", "must be absent")
		}
		r, err := gzip.NewReader(bytes.NewReader(c.received))
		if err != nil {
			return nil, Refuse("the body", "is not in gzip format: %v", err)
		}
		return readBounded(r)
	default:
		return nil, Refuse("Content-Encoding", "must be gzip or absent, not %.40q", encoding)
	}
}

func readBounded(r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxBody+1))
	switch {
	case err != nil:
		return nil, Refuse("the body", "cannot be read: %v", err)
	case len(data) > maxBody:
		return nil, Refuse("the body", "exceeds %d bytes", maxBody)
	}
	return data, nil
}
