package rest

import (
	"fmt"
	"net/http"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	"google.golang.org/grpc/metadata"

	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// registerOperational adds the pages for operators and their tools.
func (h *handler) registerOperational(mux *http.ServeMux, cfg Config) {
	mux.HandleFunc("GET /livez", checksPage(cfg.Live))
	mux.HandleFunc("GET /readyz", checksPage(cfg.Ready))
	h.protect(mux, cfg, "GET /openapi.json", jsonPage(pb.OpenAPI))
	h.protect(mux, cfg, "GET /openapi/v3.json", jsonPage(pb.OpenAPI3))
	if cfg.Gatherer != nil {
		h.protect(mux, cfg, "GET /metrics", promhttp.HandlerFor(cfg.Gatherer, promhttp.HandlerOpts{}))
	}
}

func jsonPage(document []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(document) // fails only when the caller went away
	}
}

// protect adds a page for callers who may read the status of the cluster, or for everyone with
// Config.MetricsOpen.
func (h *handler) protect(mux *http.ServeMux, cfg Config, pattern string, page http.Handler) {
	if cfg.MetricsOpen {
		mux.Handle(pattern, page)
		return
	}
	mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		credentials := metadata.MD{rpc.HeaderAuthorization: r.Header.Values("Authorization")}
		if err := h.server.AuthorizeStatus(metadata.NewIncomingContext(r.Context(), credentials)); err != nil {
			h.callError(r.Context(), nil, nil, w, r, err)
			return
		}
		page.ServeHTTP(w, r)
	})
}

// checksPage returns 200 when every part works and 503 otherwise. It lists the parts
// that do not work; with ?verbose all of them.
func checksPage(look func() []rpc.Check) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var all []rpc.Check
		if look != nil {
			all = look()
		}
		code, result := http.StatusOK, "ok"
		for _, c := range all {
			if c.Problem != "" {
				code, result = http.StatusServiceUnavailable, "not ok"
			}
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.WriteHeader(code)
		_, verbose := r.URL.Query()["verbose"]
		for _, c := range all {
			switch {
			case c.Problem != "":
				fmt.Fprintf(w, "[-] %s: %s\n", c.Name, c.Problem)
			case verbose:
				fmt.Fprintf(w, "[+] %s ok\n", c.Name)
			}
		}
		fmt.Fprintln(w, result)
	}
}
