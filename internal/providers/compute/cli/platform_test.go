package cli

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/trust/secret"
)

func TestOutputOfAnotherShapeIsNeitherAnEmptyListNorALoss(t *testing.T) {
	t.Parallel()
	const id, ours = `"id": "s-12345678"`, `"labels": {"as.cluster": "c1"}`
	c := newCloud(t)
	for _, output := range []string{
		"", "\n", "null", "{}", `""`, "0", "[", `[{` + id, "[] []", "[]]", "Warning: update\n[]", "<html>", `{"error": "down"}`,
		`[{` + id + `}]`,
		`[{` + id + `, ` + ours + `, "state": "asleep", "created": "2030-01-31T12:00:00Z"}]`,
		`[{` + id + `, ` + ours + `, "state": "running", "created": "yesterday"}]`,
		`[{` + id + `, "labels": {"as.cluster": "c1", "a": 1}, "state": "running", "created": "2030-01-31T12:00:00Z"}]`,
		`[{` + id + `, ` + ours + `, "state": "running", "created": "2030-01-31T12:00:00Z", "addresses": ["-x"]}]`,
		`[{"id": "--all", ` + ours + `, "state": "running", "created": "2030-01-31T12:00:00Z"}]`,
	} {
		c.write("output", output)
		for _, verb := range []string{"list", "get", "store"} {
			c.inject(verb, "exec cat ../output")
		}
		_, listErr := c.platform().List(t.Context(), "c1")
		_, getErr := c.platform().Get(t.Context(), "s-12345678")
		_, storeErr := c.platform().Store(t.Context())
		for _, err := range []error{listErr, getErr, storeErr} {
			if err == nil || providers.ClassOf(err) != providers.UnknownOutcome {
				t.Errorf("output %q: %s, %v", output, providers.ClassOf(err), err)
			}
		}
	}
}

func TestOnlyAWholeNullIsAnEmptyListIfTheFileSaysSo(t *testing.T) {
	t.Parallel()
	c := newCloud(t, "list: &all\n", "list: &all\n  nullIsEmpty: true\n")
	for output, isEmpty := range map[string]bool{"null\n": true, "[]": true, "": false, "nul": false, "{}": false} {
		c.write("output", output)
		c.inject("list", "exec cat ../output")
		if servers, err := c.platform().List(t.Context(), "c1"); len(servers) > 0 || (err == nil) != isEmpty {
			t.Errorf("output %q: %v, error %v", output, servers, err)
		}
	}
}

func TestFailuresHaveTheClassOfTheTableAndNoCredential(t *testing.T) {
	t.Parallel()
	c := newCloud(t)
	c.write("token", "hunter2-hunter2\n")
	c.settings.Secrets["TOKEN"] = secret.Source{File: c.path("token")}
	for _, test := range []struct {
		script string
		class  providers.Class
		words  string
	}{
		{"echo sold out >&2; exit 1", providers.OutOfCapacity, "sold out"},
		{"echo sold out; exit 1", providers.OutOfCapacity, "exit code 1"},
		{"echo slow down >&2; exit 3", providers.Throttled, "slow down"},
		{"echo slow down >&2; exit 1", providers.UnknownOutcome, "slow down"},
		{`echo "$TOKEN is wrong" >&2; exit 4`, providers.Unauthorized, "*** is wrong"},
		{`echo "\"$TOKEN\""; exit 0`, providers.UnknownOutcome, "***"},
		{"echo no server s-12345678 >&2; exit 1", providers.NotFound, "no server"},
		{"echo no server s-87654321 >&2; exit 1", providers.UnknownOutcome, "no server"},
		{"echo no server s-12345678 >&2; kill -9 $$", providers.UnknownOutcome, "killed"},
		{"exec yes >&2", providers.UnknownOutcome, "more than 1 MiB"},
		{"exec head -c 70000000 /dev/zero", providers.UnknownOutcome, "more than 64 MiB"},
	} {
		c.inject("get", test.script)
		_, err := c.platform().Get(t.Context(), "s-12345678")
		contracttest.WantError(t, err, test.class, test.words)
		if strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", test.script, err)
		}
	}
}

func TestValuesThatAreNotPlainAreRefusedByName(t *testing.T) {
	t.Parallel()
	c := newCloud(t)
	type spec = providers.MachineSpec
	for _, value := range []string{`a"b`, "a'b", "a\nb", "a\n", "$(id)", "`id`", "file:///etc/passwd", "-x", "@x", "a b", "a,b=c", "/x"} {
		for field, change := range map[string]func(*spec){
			"image":               func(s *spec) { s.Image = value },
			"instance_types":      func(s *spec) { s.InstanceType = value },
			"zone":                func(s *spec) { s.Zone = value },
			"network":             func(s *spec) { s.Network = value },
			"labels.team":         func(s *spec) { s.Labels = map[string]string{"team": value} },
			"labels":              func(s *spec) { s.Labels = map[string]string{value: "x"} },
			"provider_config.key": func(s *spec) { s.Config = fmt.Appendf(nil, `{"key": [%q]}`, value) },
		} {
			s := specOf("i-1")
			change(&s)
			_, err := c.platform().Create(t.Context(), "as-i-1", s)
			for _, err := range []error{err, c.open().ValidateSpec(s)} {
				contracttest.WantError(t, err, providers.InvalidConfiguration, field+": "+strconv.Quote(value))
			}
		}
		_, err := c.open().Inspect(t.Context(), "", value)
		contracttest.WantError(t, err, providers.NotFound, strconv.Quote(value))
	}
	if runs := c.read("runs"); runs != "" {
		t.Errorf("the program has run:\n%s", runs)
	}
}

func TestProgramGetsUserDataOnlyAsInputAndOnlyItsOwnVariables(t *testing.T) {
	t.Setenv("OF_THE_NODE", "private")
	t.Setenv("TMPDIR", t.TempDir())
	c := newCloud(t)
	c.settings.Env = map[string]string{"REGION": "north"}
	c.inject("create", `tr '\0' '\n' </proc/$$/environ >../environment; ls "`+os.Getenv("TMPDIR")+`" | grep as-input >../files`)
	spec := specOf("i-1")
	spec.UserData = "-marker \"$(id)\" 'x'\r\n\tfile:///x \x00\xff é😀\n\n"
	if got := c.read(c.launch(spec) + ".user-data"); got != spec.UserData {
		t.Errorf("the user data is %q", got)
	}
	if seen := c.read("runs") + c.read("environment"); strings.Contains(seen, "marker") || c.read("files") != "" {
		t.Errorf("others could see the user data:\n%s%s", seen, c.read("files"))
	}
	var names []string
	for line := range strings.Lines(c.read("environment")) {
		name, _, _ := strings.Cut(line, "=")
		names = append(names, name)
	}
	if slices.Sort(names); !slices.Equal(names, []string{"ACCOUNT", "HOME", "PATH", "REGION"}) {
		t.Errorf("the program has the variables %q", names)
	}
}

func TestAnotherAccountGetsNoServerAndProvesNoLoss(t *testing.T) {
	t.Parallel()
	c := newCloud(t)
	id, p := c.launch(specOf("i-1")), c.open()
	wantStore := func(want string) {
		t.Helper()
		if l, err := p.List(t.Context(), "", "c1"); err != nil || l.Store != want {
			t.Fatalf("%+v, error %v, want the store %s", l, err, want)
		}
	}
	wantStore("ours")
	c.logInTo("theirs")
	for range 2 { // before and after a listing has noticed
		_, err := p.Ensure(t.Context(), fence, specOf("i-2"))
		contracttest.WantError(t, err, providers.Unavailable, "theirs, not ours")
		_, err = p.FindMachine(t.Context(), "", id)
		contracttest.WantError(t, err, providers.Unavailable, "theirs, not ours")
		wantStore("theirs")
	}
	c.logInTo("ours")
	wantStore("ours")
	if servers := c.servers("theirs"); len(servers) > 0 {
		t.Errorf("the other account has %v", servers)
	}
}

func TestAListingOfKnownServersIsOneRunOfTheBudget(t *testing.T) {
	t.Parallel()
	c := newCloud(t)
	c.launch(specOf("i-1"))
	c.write("runs", "")
	c.settings.RequestsPerHour = providers.MinRequestsPerHour
	p, listings := c.open(), 0
	for ; listings < 100; listings++ {
		if _, err := p.List(t.Context(), "", "c1"); err != nil {
			contracttest.WantError(t, err, providers.Throttled, "requests-per-hour")
			break
		}
	}
	if want := "list\nstore\n" + strings.Repeat("list\n", listings-1); c.read("runs") != want || listings == 100 {
		t.Errorf("%d listings have run:\n%s", listings, c.read("runs"))
	}
}

func TestAtMostFourProgramsRunAndOneIsLeftForListings(t *testing.T) {
	t.Parallel()
	c := newCloud(t)
	c.inject("get", "until [ -e ../go ]; do sleep 0.05; done")
	p := c.platform()
	var calls sync.WaitGroup
	for range 8 {
		calls.Go(func() { p.Get(t.Context(), "s-12345678") })
	}
	for strings.Count(c.read("runs"), "get") < maxRuns-1 {
		time.Sleep(10 * time.Millisecond)
	}
	_, err := p.List(t.Context(), "c1")
	if runs := c.read("runs"); err != nil || strings.Count(runs, "\n") != maxRuns {
		t.Errorf("error %v, runs:\n%s", err, runs)
	}
	c.write("go", "")
	calls.Wait()
}

func TestAProgramThatHangsIsKilledWithItsChildren(t *testing.T) {
	t.Parallel()
	c := newCloud(t)
	c.settings.Timeout = 2 * time.Second
	c.inject("list", "sleep 600 & echo $! >../child; wait")
	_, err := c.platform().List(t.Context(), "c1")
	contracttest.WantError(t, err, providers.UnknownOutcome, "has not ended within 2s")
	child, err := strconv.Atoi(strings.TrimSpace(c.read("child")))
	check(t, err)
	if stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", child)); err == nil && strings.Contains(string(stat), ") S ") {
		syscall.Kill(child, syscall.SIGKILL)
		t.Error("its child still runs")
	}
}

func TestAMissingProgramIsAProblemAndChangesNothing(t *testing.T) {
	t.Parallel()
	p := newCloud(t, "cloud.sh", "no-such-program").open()
	_, err := p.List(t.Context(), "", "c1")
	contracttest.WantError(t, err, providers.Unavailable, "no-such-program")
	if problems := p.Problems(); len(problems) != 1 || len(newCloud(t).open().Problems()) > 0 {
		t.Errorf("problems: %q", problems)
	}
}

// The file changes one label in each run. A server with some labels of an attach could pass for one that AS may delete.
func TestAServerWhoseLabelsChangeIsNeverPartlyOurs(t *testing.T) {
	t.Parallel()
	const runs = 5 // one for each label of an entrusted server
	for done := range runs {
		c := newCloud(t)
		id := c.launch(specOf("i-0"))
		check(t, c.open().Release(t.Context(), fence, "", "i-0"))
		c.write("runs", "")
		c.inject("change", fmt.Sprintf(`[ "$(grep -c ^change ../runs)" != %d ] || exit 1`, done+1))
		if _, err := c.open().Adopt(t.Context(), fence, providers.AdoptSpec{Instance: "i-1", MachineID: id, Entrusted: true}); err == nil {
			t.Fatalf("run %d has not failed", done+1)
		}
		if l, err := c.open().List(t.Context(), "", "c1"); err != nil || len(l.Machines) > 0 {
			t.Fatalf("after %d runs: %+v, error %v", done, l, err)
		}
		c.inject("change", "")
		_, err := c.open().Adopt(t.Context(), fence, providers.AdoptSpec{Instance: "i-2", MachineID: id})
		check(t, err)
		s, err := c.platform().Get(t.Context(), id)
		if err != nil || len(s.Labels) != runs-1 || s.Labels[cloud.InstanceLabel] != "i-2" {
			t.Errorf("after %d runs and another attach: %v, error %v", done, s.Labels, err)
		}
	}
}

func TestOnlyOurOwnUnreadableServerFailsAListing(t *testing.T) {
	t.Parallel()
	c := newCloud(t)
	id := c.launch(specOf("i-1"))
	for _, odd := range []string{`"id": "--all"`, `"state": "asleep"`, `"addresses": ["-x"]`, `"created": 7`, `"type": []`} {
		for labels, isSkipped := range map[string]bool{`{"team": "shop"}`: true, `{"as.cluster": "c2"}`: true, `{"as.cluster": "c1"}`: false} {
			name := map[bool]string{true: "other", false: "as-i-1"}[isSkipped]
			c.write("ours/odd", fmt.Sprintf(`{"id": "s-12345678", "name": %q, "state": "running", "created": "2030-01-31T12:00:00Z", `+
				`"labels": %s, %s},`, name, labels, odd))
			listed, listErr := c.platform().List(t.Context(), "c1")
			named, namedErr := c.platform().Named(t.Context(), "as-i-1")
			if (listErr == nil) != isSkipped || (namedErr == nil) != isSkipped {
				t.Errorf("%s with %s: errors %v and %v", odd, labels, listErr, namedErr)
			} else if isSkipped && (len(listed) != 1 || len(named) != 1 || listed[0].ID != id) {
				t.Errorf("%s with %s: %+v and %+v", odd, labels, listed, named)
			}
		}
	}
}

func TestANullResultIsALossOnlyInOurAccountAndIfTheFileSaysSo(t *testing.T) {
	t.Parallel()
	for says, class := range map[string]providers.Class{"true": providers.NotFound, "false": providers.UnknownOutcome} {
		c := newCloud(t, "get:\n", "get:\n  result: .found\n  nullIsNotFound: "+says+"\n")
		c.inject("get", `exec echo '{"found": null}'`)
		p, err := NewPlatform(c.settings, providers.Dependencies{RecordedStore: func(string) string { return "ours" }}, cloud.Gate{})
		check(t, err)
		_, err = p.Get(t.Context(), "s-12345678")
		contracttest.WantError(t, err, class)
		c.logInTo("theirs")
		if _, err = p.Get(t.Context(), "s-12345678"); providers.ClassOf(err) == providers.NotFound {
			t.Errorf("in another account: %v", err)
		}
	}
}

func TestACreateThatMayNotFinishIsNotStarted(t *testing.T) {
	t.Parallel()
	c := newCloud(t)
	ctx, cancel := context.WithTimeout(t.Context(), c.settings.Timeout-time.Second)
	defer cancel()
	_, err := c.platform().Create(ctx, "as-i-1", specOf("i-1"))
	contracttest.WantError(t, err, providers.Throttled)
	if servers := c.servers("ours"); len(servers) > 0 {
		t.Errorf("the account has %v", servers)
	}
}

func TestAChangeDoesNotWaitForAllLookups(t *testing.T) {
	t.Parallel()
	c := newCloud(t)
	c.inject("get", "until [ -e ../go ]; do sleep 0.05; done")
	p := c.platform()
	var calls sync.WaitGroup
	for range 10 * maxRuns {
		calls.Go(func() { p.Get(t.Context(), "s-12345678") })
	}
	for strings.Count(c.read("runs"), "get") < maxRuns-1 {
		time.Sleep(10 * time.Millisecond)
	}
	calls.Go(func() { p.Delete(t.Context(), cloud.Server{ID: "s-12345678"}) })
	time.Sleep(200 * time.Millisecond) // it joins the queue
	c.write("go", "")
	calls.Wait()
	if before, _, _ := strings.Cut(c.read("runs"), "delete"); strings.Count(before, "get") > 5*maxRuns {
		t.Errorf("it has waited for:\n%s", before)
	}
}

func TestAListingTriesItsNextArgumentsAfterAnIgnoredFailure(t *testing.T) {
	t.Parallel()
	c := newCloud(t, `args: '["list"]'`, `args: '["list", "--old"], ["list"]'`+"\n  ignore: unknown option")
	c.launch(specOf("i-1"))
	for script, want := range map[string]string{
		"": "list --old\n1 false",
		`[ -z "$2" ] || { echo unknown option; exit 2; }`: "list --old\nlist\n1 false",
		"echo unknown option; exit 2":                     "list --old\nlist\n0 true",
		"echo down; exit 2":                               "list --old\n0 true",
	} {
		c.inject("list", script)
		c.write("runs", "")
		servers, err := c.platform().List(t.Context(), "c1")
		if got := fmt.Sprintf("%s%d %t", c.read("runs"), len(servers), err != nil); got != want {
			t.Errorf("%s: got %q, error %v; want %q", script, got, err, want)
		}
	}
}
