package service_test

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/metricsource/httpjson"
	"github.com/asctl/as/internal/providers/metricsource/prometheus"
	"github.com/asctl/as/internal/providers/metricsource/service"
	"github.com/asctl/as/internal/providers/metricsource/web"
)

// serve starts an instance that replies to both types of source with the value, if it is asked by its name.
func serve(t *testing.T, value int) netip.AddrPort {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host != "stats:9090" {
			t.Errorf("a request for %s", r.Host)
		}
		fmt.Fprintf(w, `{"n": %d, "status": "success", "data": {"resultType": "scalar", "result": [1, "%[1]d"]}}`, value)
	}))
	t.Cleanup(server.Close)
	return netip.MustParseAddrPort(server.Listener.Addr().String())
}

func TestSourcesOverHTTPFollowTheInstancesOfAName(t *testing.T) {
	common := web.Settings{URL: "http://stats:9090", Options: service.Options{Namespace: "shop"}}
	common.SetDefaults()
	for name, settings := range map[string]providers.Settings[providers.MetricSource]{
		"http-json":  &httpjson.Settings{Settings: common, JQ: ".n"},
		"prometheus": &prometheus.Settings{Settings: common},
	} {
		t.Run(name, func(t *testing.T) {
			var ready []netip.AddrPort
			lookUp := func(namespace, name string, port int32) ([]netip.AddrPort, error) {
				if len(ready) == 0 {
					return nil, fmt.Errorf("none for %s %s %d", namespace, name, port)
				}
				return ready, nil
			}
			source, err := settings.Open(providers.Dependencies{ServiceEndpoints: lookUp})
			if err != nil {
				t.Fatal(err)
			}
			_, err = source.Query(t.Context(), "up")
			contracttest.WantError(t, err, providers.Unavailable, "none for shop stats 9090")
			for want := 1; want <= 2; want++ { // the first instance still responds when the second has the name
				ready = []netip.AddrPort{serve(t, want)}
				if got, err := source.Query(t.Context(), "up"); err != nil || got != float64(want) {
					t.Errorf("instance %d: %v, %v", want, got, err)
				}
			}
		})
	}
}

func TestTheNextInstanceIsTriedIfOneRefuses(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client, err := net.Dial("tcp", listener.Addr().String()) // nobody can listen on its port
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ready := []netip.AddrPort{
		netip.MustParseAddrPort(client.LocalAddr().String()), netip.MustParseAddrPort(listener.Addr().String()),
	}
	lookUp := func(string, string, int32) ([]netip.AddrPort, error) { return ready, nil }
	dial := service.Options{Namespace: "shop"}.Dialer(providers.Dependencies{ServiceEndpoints: lookUp})
	conn, err := dial(t.Context(), "tcp", "db:5432")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	ready = ready[:1]
	for address, want := range map[string]string{
		"db:5432": "service db of namespace shop", "/run/db.sock": "NAME:PORT", listener.Addr().String(): "NAME:PORT",
	} {
		if _, err := dial(t.Context(), "tcp", address); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", address, err, want)
		}
	}
}

func TestInvalidOptionsAreRefused(t *testing.T) {
	for options, want := range map[service.Options]string{
		{Namespace: "Shop!"}: "namespace:", {Shared: true}: "shared:", {Namespace: "shop", Shared: true}: "<nil>", {}: "<nil>",
	} {
		if got := fmt.Sprint(errors.Join(options.Check()...)); !strings.HasPrefix(got, want) {
			t.Errorf("%+v: %s, want %q", options, got, want)
		}
	}
}
