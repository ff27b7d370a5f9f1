package rest_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestBodiesAreLimited(t *testing.T) {
	c := rpctest.Start(t, 1)
	big := `{"maxSize": 5, "labels": {"a": "` + strings.Repeat("x", 10<<20) + `"}}`
	w := c.Nodes[0].REST("POST", "/v1/namespaces/default/groups?groupId=web", strings.NewReader(big))
	rpctest.WantRESTError(t, w, http.StatusRequestEntityTooLarge, codes.ResourceExhausted, autoscaling.LimitExceeded)
	w = c.Nodes[0].REST("POST", "/v1/namespaces/default/groups?groupId=web", io.MultiReader(strings.NewReader("{"), brokenReader{}))
	rpctest.WantRESTError(t, w, http.StatusBadRequest, codes.InvalidArgument, autoscaling.InvalidArgument)
	_, err := c.Nodes[0].Clients().CreateGroup(context.Background(), &pb.CreateGroupRequest{Parent: rpctest.Namespace, GroupId: strings.Repeat("x", 10<<20)})
	if code := status.Code(err); code != codes.ResourceExhausted {
		t.Errorf("gRPC: %v", code)
	}
}

func TestJSONOfTooManyValuesIsInvalid(t *testing.T) {
	many := `{"provider":"sim","args":[` + strings.Repeat(`"",`, 20_000) + `""]}`
	w := rpctest.Start(t, 1).Nodes[0].REST("POST", "/v1/namespaces/default/configurations?configurationId=many", strings.NewReader(many))
	rpctest.WantRESTError(t, w, 400, codes.InvalidArgument, autoscaling.InvalidArgument)
}

type brokenReader struct{}

func (brokenReader) Read([]byte) (int, error) { return 0, errors.New("connection reset") }

func TestWhatIsNoTextIsAnsweredAsText(t *testing.T) {
	c := rpctest.Start(t, 1)
	for _, path := range []string{"/v1/%ff", "/v1/namespaces/%ff/groups", "/v1/namespaces/default/groups?%ff=1", "/v1/namespaces/default/groups?filter=%ff", "/v1/namespaces/default/groups?pageSize=%ff"} {
		if w := c.Nodes[0].REST("GET", path, nil); w.Code < 400 || w.Code >= 500 || !json.Valid(w.Body.Bytes()) || !utf8.Valid(w.Body.Bytes()) {
			t.Errorf("%s: %d %q", path, w.Code, w.Body)
		}
	}
}

func TestRefusedMethodsNameTheSupportedOnes(t *testing.T) {
	c := rpctest.Start(t, 1)
	for path, want := range map[string]string{
		"/v1/namespaces/default/groups":              "GET, POST",
		"/v1/namespaces/default/groups/web":          "GET, PATCH, DELETE",
		"/v1/namespaces/default/groups/web:pause":    "POST",
		"/v1/events:watch":                           "GET",
		"/v1/namespaces/default/groups/web/i-1:logs": "",
	} {
		w := c.Nodes[0].REST("PUT", path, nil)
		if got := w.Header().Get("Allow"); got != want || (w.Code == 405) != (want != "") {
			t.Errorf("%s: %d, Allow %q, want %q", path, w.Code, got, want)
		}
	}
	for path, want := range map[string]int{"/v1/namespaces/default/groups/web:pause": 405, "/v1/namespaces/default/groups/web:nosuch": 404} {
		if w := c.Nodes[0].REST("GET", path, nil); w.Code != want || (w.Header().Get("Allow") == "POST") != (want == 405) {
			t.Errorf("GET %s: %d, Allow %q, want %d", path, w.Code, w.Header().Get("Allow"), want)
		}
	}
}

func TestRESTPassesHeaders(t *testing.T) {
	c := rpctest.Start(t, 2)
	rpctest.SetUp(t, c.Nodes[0])
	c.ServeAll()
	for _, n := range c.Nodes {
		w := n.REST("GET", "/v1/"+rpctest.Web, nil)
		if w.Code != 200 || w.Header().Get("As-Applied-Index") != fmt.Sprint(c.Index) || w.Header().Get("As-Age-Ms") != "0" {
			t.Errorf("%s: %d %v", n.ID, w.Code, w.Header())
		}
	}
	// A caller over HTTP cannot pass for a node.
	w := c.Nodes[1].REST("POST", "/v1/"+rpctest.Web+"/rules/add-two:execute", nil, "As-Forwarded", "1", "Grpc-Metadata-As-Forwarded", "1", "As-Principal", "ann")
	var a struct {
		Trigger struct{ Principal string }
	}
	if err := json.Unmarshal(w.Body.Bytes(), &a); err != nil || w.Code != 200 || a.Trigger.Principal != "ann" {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

func TestRESTErrorsKeepTheirHTTPStatus(t *testing.T) {
	c := rpctest.Start(t, 2)
	rpctest.SetUp(t, c.Nodes[0])
	for reason, want := range map[autoscaling.Reason]int{
		autoscaling.NotFound: 404, autoscaling.AlreadyExists: 409, autoscaling.EtagMismatch: 409, autoscaling.Cooldown: 400, autoscaling.OutOfRange: 400,
		autoscaling.LimitExceeded: 429, autoscaling.OutcomeUnknown: 503, autoscaling.NoLeader: 503, autoscaling.PermissionDenied: 403, autoscaling.Unauthenticated: 401,
	} {
		err := error(autoscaling.Errorf(reason, "because"))
		c.Broken.Store(&err)
		rpctest.WantRESTError(t, c.Nodes[0].REST("POST", "/v1/"+rpctest.Web+":pause", nil), want, rpc.RefusalStatus(autoscaling.Errorf(reason, "")).Code(), reason)
	}
	for _, test := range []struct {
		err  autoscaling.Error
		want string
	}{
		{autoscaling.Error{Reason: autoscaling.NoLeader}, "1"},
		{autoscaling.Error{Reason: autoscaling.LimitExceeded, RetryAfter: 4200 * time.Millisecond}, "5"},
		{autoscaling.Error{Reason: autoscaling.NotFound}, ""},
	} {
		err := error(&test.err)
		c.Broken.Store(&err)
		if got := c.Nodes[0].REST("POST", "/v1/"+rpctest.Web+":pause", nil).Header().Get("Retry-After"); got != test.want {
			t.Errorf("%s: Retry-After is %q, want %q", test.err.Reason, got, test.want)
		}
	}
	err := errors.New("disk on fire")
	c.Broken.Store(&err)
	if s := rpctest.WantRESTError(t, c.Nodes[0].REST("POST", "/v1/"+rpctest.Web+":pause", nil), 500, codes.Internal, "INTERNAL"); strings.Contains(s.Message, "fire") {
		t.Error(s.Message)
	}
}

func TestRESTWatchStreamsLines(t *testing.T) {
	c := rpctest.Start(t, 2)
	server := httptest.NewServer(c.Nodes[1].HTTP)
	defer server.Close()
	c.Emit("default", "web", 2)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	get := func(query string) *http.Response {
		r, err := http.NewRequestWithContext(ctx, "GET", server.URL+"/v1/events:watch?"+query, nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		return answer
	}
	// The header comes before any event.
	quiet := get("group=quiet&namespace=default&afterIndex=-1")
	if quiet.StatusCode != 200 || quiet.Header.Get("As-Applied-Index") == "" {
		t.Errorf("%v", quiet)
	}
	answer := get("afterIndex=1")
	lines := bufio.NewScanner(answer.Body)
	for _, want := range []string{"2", "3"} {
		if !lines.Scan() {
			t.Fatal("no line")
		}
		var line struct{ Result struct{ Index, Type string } }
		if err := json.Unmarshal(lines.Bytes(), &line); err != nil || line.Result.Index != want || line.Result.Type != "GROUP_UPDATED" {
			t.Errorf("%s %v", lines.Text(), err)
		}
		c.Emit("default", "web", 1)
	}
}

func TestRESTWatchOfWhatIsNotKept(t *testing.T) {
	c := rpctest.Start(t, 1)
	for range 11 {
		c.Emit("default", "web", 10_000)
	}
	rpctest.WantRESTError(t, c.Nodes[0].REST("GET", "/v1/events:watch?afterIndex=1", nil), 400, codes.OutOfRange, autoscaling.OutOfRange)
}

func TestOperationalPages(t *testing.T) {
	problem := ""
	c := rpctest.Start(t, 1, func(cfg *rpctest.Config) {
		cfg.REST.Ready = func() []rpc.Check { return []rpc.Check{{Name: "leader", Problem: problem}, {Name: "applied"}} }
	})
	rpctest.SetUp(t, c.Nodes[0])
	get := func(path string, code int) string {
		t.Helper()
		w := c.Nodes[0].REST("GET", path, nil)
		if w.Code != code {
			t.Fatalf("%s: %d %s", path, w.Code, w.Body)
		}
		return w.Body.String()
	}
	if got := get("/livez", 200); got != "ok\n" {
		t.Errorf("%q", got)
	}
	if got := get("/readyz", 200); got != "ok\n" {
		t.Errorf("%q", got)
	}
	if got := get("/readyz?verbose", 200); got != "[+] leader ok\n[+] applied ok\nok\n" {
		t.Errorf("%q", got)
	}
	problem = "none is known"
	if got := get("/readyz?verbose", 503); got != "[-] leader: none is known\n[+] applied ok\nnot ok\n" {
		t.Errorf("%q", got)
	}
	if !bytes.Equal([]byte(get("/openapi.json", 200)), pb.OpenAPI) || get("/openapi/v3.json", 200) != string(pb.OpenAPI3) {
		t.Error("another document")
	}
	if got := get("/metrics", 200); !strings.Contains(got, `autoscaling_rpc_requests_total{code="OK",method="CreateGroup"} 1`) {
		t.Error(got)
	}
}

// FuzzRESTBodies checks that every body gets a JSON response with a 2xx or 4xx status, and
// never an internal error.
func FuzzRESTBodies(f *testing.F) {
	for _, seed := range []string{
		`{"maxSize":5}`, `{"maxSize":5,"configuration":{"name":"web","version":"1"}}`, `{"healthCheck":{"probe":{"tcp":true}}}`, `{`, ``, `[]`, `null`, `"x"`,
		`{"labels":{"a":1}}`, "\xff", `{"desiredCapacity":-1e400}`, `{"zones":[{"zone":"` + strings.Repeat("z", 100) + `"}]}`, `{"etag":"\u0000"}`,
		`{"simple":{"adjustment":1}}`, `{"conditions":[{"time":"x"}]}`, `{"providerConfig":{"a":{"b":[1,{}]}},"provider":"sim"}`,
	} {
		f.Add(seed)
	}
	c := rpctest.Start(f, 1)
	rpctest.SetUp(f, c.Nodes[0])
	f.Fuzz(func(t *testing.T, body string) {
		for _, request := range []string{
			"POST /v1/namespaces/default/groups?groupId=fuzz&validateOnly=true", "PATCH /v1/" + rpctest.Web + "?validateOnly=true",
			"PATCH /v1/namespaces/default/configurations/web?validateOnly=true", "PATCH /v1/" + rpctest.Web + "/rules/add-two?validateOnly=true",
			"POST /v1/" + rpctest.Web + "/alarmTasks?alarmTaskId=fuzz&validateOnly=true", "POST /v1/" + rpctest.Web + "/metrics:put",
		} {
			method, path, _ := strings.Cut(request, " ")
			w := c.Nodes[0].REST(method, path, strings.NewReader(body))
			if !json.Valid(w.Body.Bytes()) || w.Code >= 500 || w.Code < 200 {
				t.Errorf("%s %q: %d %s", request, body, w.Code, w.Body)
			}
		}
	})
}

// FuzzRESTPaths does the same for paths and for the queries of lists.
func FuzzRESTPaths(f *testing.F) {
	for _, seed := range [][4]string{
		{"/v1/" + rpctest.Web, "", "", ""}, {"/v1/namespaces/-/groups", "state = IN_SERVICE AND zone = \"a\"", "create_time desc", "eyJyIjoxfQ"},
		{"/v1/namespaces/default/groups", "labels.a:b OR NOT (min_size > 1)", "name, min_size desc", ""},
		{"/v1/namespaces/default%2Fgroups/web", "((((", ",", "="}, {"/v1/../v1/%2e%2e//cluster", "", "", ""},
		{"/v1/" + rpctest.Web + ":execute", "", "", ""}, {"/v1/" + rpctest.Web + "/instances", "ready_time > \"2026\"", "", "bnVsbA"},
		{"/v1//namespaces", "", "", ""},
	} {
		f.Add(seed[0], seed[1], seed[2], seed[3])
	}
	c := rpctest.Start(f, 1)
	rpctest.SetUp(f, c.Nodes[0])
	f.Fuzz(func(t *testing.T, path, filter, orderBy, pageToken string) {
		query := url.Values{"filter": {filter}, "orderBy": {orderBy}, "pageToken": {pageToken}}.Encode()
		for _, target := range []string{path, path + "?" + query, "/v1/namespaces/default/groups?" + query} {
			u, err := url.ParseRequestURI(target)
			if err != nil || strings.ContainsAny(target, " \r\n") || strings.Contains(u.Path, ":watch") {
				continue // no server gets that far, or it would wait for events
			}
			w := c.Nodes[0].REST("GET", target, nil)
			if w.Code == http.StatusTemporaryRedirect {
				continue // to the same path without empty segments
			}
			if w.Code >= 500 || w.Code < 200 || strings.HasPrefix(u.Path, "/v1/") && !json.Valid(w.Body.Bytes()) {
				t.Errorf("%q: %d %s", target, w.Code, w.Body)
			}
		}
	})
}
