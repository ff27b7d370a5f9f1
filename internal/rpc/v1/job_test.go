package v1_test

import (
	"context"
	"fmt"
	"io"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	v1 "github.com/asctl/as/internal/rpc/v1"
)

// restChecker returns a function that makes a request, and checks that the status, headers and body of the response
// have the texts, except those that start with "!". In the request, "~" stands for the namespace's path.
func restChecker(t *testing.T, n *rpctest.Node) func(request, body string, texts ...string) string {
	return func(request, body string, texts ...string) string {
		t.Helper()
		method, path, _ := strings.Cut(strings.Replace(request, "~", "/v1/"+rpctest.Namespace, 1), " ")
		r, w := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body)), httptest.NewRecorder()
		r.Host = rpctest.OwnHost
		n.HTTP.ServeHTTP(w, r)
		got := strings.ReplaceAll(fmt.Sprintf("<%d> %v %s", w.Code, w.Header(), w.Body), `": `, `":`)
		for _, text := range texts {
			if part, absent := strings.CutPrefix(text, "!"); strings.Contains(got, part) == absent {
				t.Errorf("%s: want %q in %s", request, text, got)
			}
		}
		return got
	}
}

func TestJobsOverREST(t *testing.T) {
	c := rpctest.Start(t, 2, func(cfg *rpctest.Config) {
		cfg.V1.Logs = func(_ context.Context, i *autoscaling.Instance, o v1.LogOptions) (v1.Log, error) {
			return v1.Log{ReadCloser: io.NopCloser(strings.NewReader(fmt.Sprint(o.Tail, " lines of ", i.ID)))}, nil
		}
	})
	c.AddHosts()
	expect := restChecker(t, c.Nodes[1])
	expect("POST ~/configurations?configurationId=web", `{"provider": "sim"}`, "<200>")
	expect("POST ~/groups?groupId=web", `{"maxSize": 1, "configuration": {"name": "web"}}`, "<200>")
	expect("POST ~/groups/web/jobs", `{}`, "<400>", "command")
	expect("POST ~/groups/web/jobs", `{"command": ["a"], "timeout": "-1s"}`, "<400>", "timeout")
	expect("POST ~/groups/web/jobs", `{"command": ["a"], "validateOnly": true}`, "<200>")
	const request = `{"command": ["sh", "-c", "a\n\tb", ""], "requestId": "once"}`
	id := regexp.MustCompile(`j-\w{17}`).FindString(expect("POST ~/groups/web/jobs", request, "PENDING", "3600s"))
	expect("POST ~/groups/web/jobs", request, "<200>", id)
	expect("GET ~/groups/web/jobs", "", id, `"totalSize":1`)
	expect("GET ~/groups/-/instances?includeFinal=true", "", "<200>", "!"+id)
	expect("GET ~/groups/-/instances/"+id, "", "<404>", "!groups/web")
	expect("GET /v1/hosts", "", "<200>", `!"instances":1}`)
	expect("POST ~/groups/web/jobs/"+id+":cancel", "{}", "CANCELLED")
	expect("GET ~/groups/web/jobs/"+id, "", "CANCELLED", "endTime", "!exitCode")
	expect("GET ~/groups/web/jobs/"+id+":logs?tailLines=3", "", "3 lines of "+id)
	expect("GET ~/groups/web/instances/"+id+":logs", "", "<404>")
}

func TestAVolumeHoldsOnlyAnExclusiveGroup(t *testing.T) {
	c := rpctest.Start(t, 1)
	c.AddHosts()
	expect := restChecker(t, c.Nodes[0])
	const volume, warning = `{"providerConfig": {"volumes": ["data:/data"]}}`, "group db writes volume data"
	expect("POST ~/configurations?configurationId=db", `{"provider": "sim"}`, "<200>")
	expect("POST ~/groups?groupId=db", `{"maxSize": 1, "configuration": {"name": "db"}}`, "<200>", "!"+warning)
	expect("PATCH ~/configurations/db", strings.Replace(volume, "/data", "/data:ro", 1), "<200>", "!"+warning)
	expect("PATCH ~/configurations/db", volume, warning)
	expect("PATCH ~/groups/db", `{"desiredCapacity": 1}`, warning)
	c.Drive()
	expect("POST /v1/hosts/sim/h1:drain", `{"validateOnly": true}`, "moves without the data of volume data")
	expect("POST ~/groups/db:releaseVolume", "{}", "WRONG_STATE")
	expect("PATCH ~/groups/db", `{"exclusive": true}`, `"replaceUnknown":false`, `"data":"h1"`, "!"+warning)
	expect("PATCH ~/groups/db", `{"desiredCapacity": 0}`, `"exclusive":true`)
	c.Drive()
	expect("POST /v1/hosts/sim/h1:drain", "{}", "group db stays: volume data", "Group db stays: volume data")
	expect("POST ~/groups/db:releaseVolume", "{}", "<200>", "!volumeHosts")
	expect("GET /v1/hosts/sim/h1", "", "<200>", "!blockers")
}
