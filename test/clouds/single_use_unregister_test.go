package clouds

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// A runner on a lost host goes on polling, so it can take a job at any moment until Gitea lists it as offline.
func TestSingleUseRecipeKeepsARunnerThatPolls(t *testing.T) {
	tier.Soak(t, "clouds")
	contracttest.NeedProgram(t, "python3", "python3")
	page, err := os.ReadFile("../../docs/scaling/single-use.md")
	if err != nil {
		t.Fatal(err)
	}
	_, script, _ := strings.Cut(string(page), "      - |")
	script, _, _ = strings.Cut(strings.ReplaceAll(script, "\n        ", "\n"), "```")
	for hasEnded, want := range map[string]int32{"true": 1, "false": 2} {
		var listings, deletedAfter atomic.Int32
		gitea := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Method == http.MethodDelete:
				deletedAfter.Store(listings.Load())
			case r.URL.Path == "/jobs":
				fmt.Fprint(w, `{"jobs": []}`)
			default:
				status := "offline"
				if listings.Load() == 0 {
					status = "online"
				}
				listings.Add(1)
				fmt.Fprintf(w, `{"runners": [{"id": 1, "name": "i-1", "status": %q}]}`, status)
			}
		}))
		hook := exec.CommandContext(t.Context(), "python3", "-c", script)
		hook.Env = []string{"API=" + gitea.URL + "/", "TOKEN=t", "AS_HOOK_INSTANCE=i-1", "AS_HOOK_ENDED=" + hasEnded}
		out, err := hook.CombinedOutput()
		gitea.Close()
		if got := deletedAfter.Load(); err != nil || got != want {
			t.Errorf("ended %s: deleted after %d listings, want %d: %v\n%s", hasEnded, got, want, err, out)
		}
	}
}
