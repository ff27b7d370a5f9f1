package builtin

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestOnlyABrowserGetsAPageFromASiteThatIsDown(t *testing.T) {
	s := serve(t, PoolConfig{})
	for accept, want := range map[string]string{
		"text/html,application/xhtml+xml,*/*;q=0.8": "<!doctype html>",
		"*/*": "pool web: no target accepts requests\n",
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+s.Addr(web), nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Accept", accept)
		request.Close = true
		response, err := new(http.Transport).RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		response.Body.Close()
		isRight := strings.HasPrefix(string(body), want) && strings.Contains(string(body), errNoTarget.Error())
		if err != nil || response.StatusCode != http.StatusServiceUnavailable || !isRight {
			t.Errorf("%s: %s, %v: %s", accept, response.Status, err, body)
		}
	}
}
