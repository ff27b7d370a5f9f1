package proxmox

import (
	"net/http"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
)

// hang gives no response to the requests whose path has the words.
func (f *fixture) hang(words string) {
	f.intercept = func(r *http.Request) (*http.Response, error) {
		if !strings.Contains(r.URL.Path, words) {
			return f.API.RoundTrip(r)
		}
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
}

func TestLaunchLeavesANodeWhoseSeedStorageHangs(t *testing.T) {
	eachOnFake(t, map[string]func(*fixture){
		"request": func(f *fixture) { f.hang("/nodes/pve1/storage") },
		"task": func(f *fixture) {
			f.respond(http.StatusOK, `{"data": {"status": "running"}}`, "/nodes/pve1/tasks/", "imgcopy")
		},
		"proxy": func(f *fixture) { f.respond(statusForwardBroken, "", "/nodes/pve1/storage") },
	}, func(f *fixture, hang func(*fixture)) {
		hang(f)
		if f.ensure(newSpec(first)) == nil {
			f.Fatal("the first attempt has gone to another node")
		}
		f.idle(1)
		f.launch(newSpec(first))
	})
}

func TestNewLeaderReportsANodeThatHangs(t *testing.T) {
	onFake(t, func(f *fixture) {
		f.launch(inZone(first, "pve1"))
		f.hang("/nodes/pve1")
		f.failOver()
		f.wantListed(providers.MachineBuilding)
		f.wantProblem("pve1")
	})
}
