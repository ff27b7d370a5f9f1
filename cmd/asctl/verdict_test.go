package main

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	isReady   = pb.Readiness_READY
	isWaiting = pb.Readiness_WAITING
	hasFailed = pb.Readiness_FAILED

	verdictTimeout = 6 * time.Minute

	plainService = "image: app:1, scale: 2"
	threeOfThem  = "image: app:1, scale: 3"
	nextService  = "image: app:2, scale: 2"
	staysOnHost  = ", x-as: {group: {replaceUnknown: false}}"
	keepsOld     = ", x-as: {group: {rollout: {onChange: NONE}}}"
	withJob      = ", x-as: {group: {rollout: {preDeploy: {command: [migrate]}}}}"
	queueWorker  = "image: app:1, cpus: 1, x-as: {group: {minSize: 1, maxSize: 8}, metricSources: [{name: rows, httpJson: {url: 'http://queue.test/', jq: .n}}], " +
		"rules: [{name: queue, load: {metric: {source: rows}, perInstance: 1}}]}"
)

var checkedWorker = strings.Replace(queueWorker, "maxSize: 8", "maxSize: 8, busyCheck: {command: [busy]}", 1)

// situation is an apply of the service web.
type situation struct {
	name string
	// before is the service that runs already, if any. events then happen: see verdictWorld.happen.
	before, events, applied string
	want                    pb.Readiness_State
	// wantVersion is the verdict for the demand VERSION, if it is another one.
	wantVersion pb.Readiness_State
	// code is a doubt that the server gives for that demand, and text a part of what asctl prints.
	code, text string
}

var situations = []situation{
	{name: "a new service", applied: plainService, want: isReady},
	{name: "no change", before: plainService, applied: plainService, want: isReady},
	{name: "a deploy", before: plainService, applied: nextService, want: isReady},
	{name: "a scale-out", before: plainService, applied: threeOfThem, want: isReady},
	{name: "no instances", before: plainService, applied: "image: app:1, scale: 0", want: isReady},
	{name: "a pause that holds nothing back", before: plainService, events: "group pause web", applied: plainService, want: isReady},
	{name: "a pause before a scale-out", before: plainService, events: "group pause web", applied: threeOfThem,
		want: hasFailed, code: "HALTED", text: "its group is paused"},
	{name: "a pause before a deploy", before: plainService, events: "group pause web", applied: nextService,
		want: hasFailed, code: "DEPLOY_HALTED", text: "its group is paused"},
	{name: "suspended launches", before: plainService, events: "group suspend-processes web LAUNCH", applied: threeOfThem,
		want: hasFailed, code: "LAUNCH_BLOCKED", text: "LAUNCH"},
	{name: "first launches that fail", events: "break web", applied: plainService, want: hasFailed, code: "LAUNCH_FAILED", text: "it has crashed"},
	{name: "a scale-out that fails", before: plainService, events: "break web", applied: threeOfThem,
		want: hasFailed, code: "LAUNCH_FAILED", text: "it has crashed"},
	{name: "a launch that waits", events: "hold web", applied: plainService, want: isWaiting, code: "SHORT"},
	{name: "a crash loop", before: plainService, events: "crash; loop", applied: plainService, want: hasFailed, code: "CRASH_LOOP"},
	{name: "one crash", before: plainService, events: "crash", applied: plainService, want: isReady},
	{name: "a rollback", before: plainService, events: "break app:2", applied: nextService, want: hasFailed, code: "ROLLED_BACK", text: "ROLLED_BACK"},
	{name: "a good version after a rollback", before: plainService, events: "break app:2; apply " + nextService, applied: "image: app:3, scale: 2", want: isReady},
	{name: "the old version after a rollback", before: plainService, events: "break app:2; apply " + nextService, applied: plainService, want: isReady},
	{name: "a deploy that waits", before: plainService, events: "hold web", applied: nextService, want: isWaiting, code: "DEPLOYING"},
	{name: "an outdated instance", before: plainService + keepsOld, applied: nextService + keepsOld,
		want: isReady, wantVersion: hasFailed, code: "OUTDATED"},
	{name: "a silent host", before: plainService, events: "silence", applied: plainService, want: isWaiting, code: "HOST_SILENT", text: "does not respond"},
	{name: "a silent host that is needed", before: plainService + staysOnHost, events: "silence",
		applied: plainService + staysOnHost, want: hasFailed, code: "HOST_NEEDED", text: "does not respond"},
	{name: "a preDeploy", applied: plainService + withJob, want: isReady},
	{name: "a first preDeploy that fails", events: "break web", applied: plainService + withJob, want: hasFailed, code: "PRE_DEPLOY_FAILED", text: "code 3"},
	{name: "a later preDeploy that fails", before: plainService + withJob, events: "break app:2", applied: nextService + withJob,
		want: hasFailed, code: "PRE_DEPLOY_FAILED", text: "code 3"},
	{name: "a preDeploy that runs on", events: "linger web", applied: plainService + withJob, want: isWaiting, code: "PRE_DEPLOY"},
	{name: "a rule with a number", applied: queueWorker, want: isReady},
	{name: "a blind rule", events: "break rows", applied: queueWorker, want: hasFailed, code: "SOURCE_FAILING", text: "nothing listens"},
	{name: "a worker that answers", applied: checkedWorker, want: isReady},
	{name: "a worker that does not answer", events: "break checks", applied: checkedWorker,
		want: hasFailed, code: "UNANSWERED", text: "no such process"},
	{name: "a backlog on full hosts", before: queueWorker, events: "cpus 3; backlog", applied: queueWorker,
		want: isReady, code: "GROWING", text: "3 of the desired capacity of 8"},
	{name: "a backlog whose launches fail", before: queueWorker, events: "break web; backlog", applied: queueWorker,
		want: hasFailed, code: "LAUNCH_FAILED", text: "it has crashed"},
	{name: "a size on full hosts", before: plainService + ", cpus: 1", events: "cpus 3", applied: "image: app:1, cpus: 1, scale: 5",
		want: hasFailed, code: "STALLED", text: "NO_CAPACITY"},
}

// A manifest of a service demands NAMES, and a Compose file VERSION. REST is asked for both.
func TestManifestsComposeFilesAndRESTGetTheSameVerdict(t *testing.T) {
	t.Parallel()
	exitCodes := map[pb.Readiness_State]int{isReady: app.ExitOK, isWaiting: app.ExitTimedOut, hasFailed: app.ExitError}
	wait := "apply -f - --wait --timeout " + verdictTimeout.String()
	for _, s := range situations {
		wantVersion := cmp.Or(s.wantVersion, s.want)
		wantExit := func(w *verdictWorld, file string, want pb.Readiness_State) {
			if code, output := w.asctl(wait, file); code != exitCodes[want] || !strings.Contains(output, s.text) {
				w.t.Errorf("exit code %d, want %d and %q:\n%s", code, exitCodes[want], s.text, output)
			}
		}
		s.run(t, "manifest", func(w *verdictWorld) { wantExit(w, w.manifestOf(s.applied), s.want) })
		s.run(t, "Compose", func(w *verdictWorld) { wantExit(w, composeFileOf(s.applied), wantVersion) })
		s.run(t, "REST", func(w *verdictWorld) {
			w.must("apply -f -", w.manifestOf(s.applied))
			start := time.Now()
			got := w.awaitVerdict("VERSION", start)
			hasCode := s.code == "" || slices.ContainsFunc(got.Doubts, func(d *pb.Readiness_Doubt) bool { return d.Code == s.code })
			if got.State != wantVersion || !hasCode {
				w.t.Errorf("for VERSION, want %s with %q: %v", wantVersion, s.code, got)
			}
			// For NAMES, the old version will do while a pause holds the deploy. A manifest's apply then asks for VERSION.
			if got := w.awaitVerdict("NAMES", start); got.State != s.want && s.code != "DEPLOY_HALTED" {
				w.t.Errorf("for NAMES, want %s: %v", s.want, got)
			}
		})
	}
}

func TestOtherWaitsOnlyWarnOfAPause(t *testing.T) {
	s := situation{name: "paused", before: plainService, events: "group pause web"}
	s.run(t, "set-desired", func(w *verdictWorld) {
		if output := w.must("group update web --max 3 --desired 3 --wait", ""); !strings.Contains(output, "warning: group web: its group is paused") {
			w.t.Errorf("no warning:\n%s", output)
		}
	})
}

func TestAGroupThatRulesScaleNeedsTheSizeThatWasSet(t *testing.T) {
	s := situation{name: "full hosts", before: queueWorker, events: "cpus 3"}
	s.run(t, "set-desired", func(w *verdictWorld) {
		if code, output := w.asctl("group set-desired web 8 --wait", ""); code != app.ExitError {
			w.t.Errorf("exit code %d:\n%s", code, output)
		}
		w.must("group get web --wait", "")
	})
}

func TestARuleThatDoesNotExistIsNotReady(t *testing.T) {
	s := situation{name: "missing rule", before: plainService}
	s.run(t, "REST", func(w *verdictWorld) {
		got := w.readiness(url.Values{"demand": {"VOLUMES"}, "rule": {"typo"}})
		if got.State != hasFailed || len(got.Doubts) != 1 || got.Doubts[0].Code != "RULE_MISSING" {
			w.t.Errorf("got %v", got)
		}
	})
}

// The asctl of the previous release acts on codes such as RELAY_FAILING, and counts their time itself.
func TestARequestWithoutADemandGetsNoNewDoubts(t *testing.T) {
	s := situation{name: "backlog", before: queueWorker, events: "cpus 3; backlog"}
	s.run(t, "REST", func(w *verdictWorld) {
		got := w.readiness(nil)
		if got.State != 0 || len(got.Doubts) != 1 || got.Doubts[0].Code != "SHORT" {
			w.t.Errorf("got %v", got)
		}
	})
}

// verdictWorld is a composeWorld in virtual time, which works every 5 s.
type verdictWorld struct {
	*composeWorld
	t         *testing.T
	variables map[string]string
	// working is held while the cluster works, and while its faults change.
	working sync.Mutex
	loops   bool
}

func (s situation) run(t *testing.T, way string, test func(*verdictWorld)) {
	t.Run(s.name+"/"+way, func(t *testing.T) {
		t.Parallel()
		bubble.Test(t, func(t *testing.T) {
			w := &verdictWorld{composeWorld: startComposeWorld(t, rpctest.StartInBubble, false), t: t}
			w.variables = map[string]string{"AS_NAMESPACE": "default"}
			if err := w.useToken(func(name, value string) { w.variables[name] = value }, "admin", "*"); err != nil {
				t.Fatal(err)
			}
			ctx, stop := context.WithCancel(t.Context())
			var worker sync.WaitGroup
			defer worker.Wait()
			defer stop()
			worker.Go(func() { w.work(ctx) })
			if s.before != "" {
				w.must("apply -f - --wait", composeFileOf(s.before))
			}
			for event := range strings.SplitSeq(s.events, "; ") {
				w.happen(event)
			}
			test(w)
		})
	})
}

func (w *verdictWorld) work(ctx context.Context) {
	for ctx.Err() == nil {
		time.Sleep(5 * time.Second)
		w.working.Lock()
		if w.loops {
			w.crash()
		}
		w.pass(1)
		w.working.Unlock()
	}
}

// happen makes an event happen: a fault of the scripts, one of the words below, or a command line.
func (w *verdictWorld) happen(event string) {
	word, rest, _ := strings.Cut(event, " ")
	switch word {
	case "":
	case "break", "hold", "linger", "loop":
		w.working.Lock()
		w.faults[rest] = word
		w.loops = word == "loop"
		w.working.Unlock()
	case "crash":
		w.crash()
	case "silence":
		w.changeHost(func(h *autoscaling.Host) { h.UnreachableSince = autoscaling.TimeOf(time.Now()) })
	case "cpus":
		w.changeHost(func(h *autoscaling.Host) { h.Capacity.CPUMillis = 3000 })
	case "backlog": // as its rule would ask
		w.must("group set-desired web 8", "")
		time.Sleep(20 * time.Second)
	case "apply":
		w.asctl("apply -f - --wait", composeFileOf(rest))
	default:
		w.must(event, "")
	}
}

func (w *verdictWorld) crash() {
	w.Do(func(tx *fsm.Tx) error {
		for _, g := range slices.Collect(tx.Groups("")) {
			for _, i := range slices.Collect(tx.Instances(g.UID)) {
				if i.State == autoscaling.InService {
					lifecycle.EndMachine(tx, g.UID, i.ID, false, "it has crashed")
				}
			}
		}
		return nil
	})
}

func (w *verdictWorld) changeHost(change func(*autoscaling.Host)) {
	w.Do(func(tx *fsm.Tx) error {
		h := *tx.Host("sim", "h1")
		change(&h)
		tx.PutHost(&h)
		return nil
	})
}

func composeFileOf(service string) string {
	return fmt.Sprintf("name: default\nservices:\n  web: {%s}\n", service)
}

func (w *verdictWorld) manifestOf(service string) string {
	var out, notes strings.Builder
	if code := command.Run(w.t.Context(), w.app(composeFileOf(service), &out, &notes), strings.Fields("convert -f - --provider sim")); code != 0 {
		w.t.Fatalf("convert: exit code %d:\n%s", code, &notes)
	}
	return out.String()
}

func (w *verdictWorld) app(stdin string, out, notes *strings.Builder) *app.App {
	return &app.App{
		In: strings.NewReader(stdin), Out: out, Err: notes, Dir: w.t.TempDir(), Now: time.Now,
		Env: func(name string) string { return w.variables[name] }, Environ: func() []string { return nil },
		Dial: func(ctx context.Context, _ string) (net.Conn, error) { return w.Nodes[0].Dial(ctx) },
	}
}

func (w *verdictWorld) asctl(line, stdin string) (code int, output string) {
	var out strings.Builder
	return command.Run(w.t.Context(), w.app(stdin, &out, &out), strings.Fields(line)), out.String()
}

func (w *verdictWorld) must(line, stdin string) string {
	code, output := w.asctl(line, stdin)
	if code != 0 {
		w.t.Fatalf("asctl %s: exit code %d:\n%s", line, code, output)
	}
	return output
}

// awaitVerdict polls as a program would that has applied the service at start.
func (w *verdictWorld) awaitVerdict(demand string, start time.Time) *pb.Readiness {
	query := url.Values{"demand": {demand}, "applied": {"true"}, "graceStartTime": {start.UTC().Format(time.RFC3339)}}
	if code, _ := w.asctl("rule get web/queue", ""); code == app.ExitOK {
		query.Set("rule", "queue")
	}
	for {
		got := w.readiness(query)
		if got.State != isWaiting || time.Since(start) > verdictTimeout {
			return got
		}
		time.Sleep(2 * time.Second)
	}
}

func (w *verdictWorld) readiness(query url.Values) *pb.Readiness {
	path := "/v1/namespaces/default/groups/web:explain?" + query.Encode()
	response := w.Nodes[0].REST("GET", path, nil, "Authorization", "Bearer "+w.variables["AS_TOKEN"])
	var e pb.Explanation
	if err := protojson.Unmarshal(response.Body.Bytes(), &e); err != nil {
		w.t.Fatalf("%v: %s", err, response.Body)
	}
	return e.Readiness
}
