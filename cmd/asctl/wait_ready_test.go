package main

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// doubting returns explanations that are a minute apart. Each has the doubt CODE or CODE/INSTANCE, or none.
func doubting(doubts ...string) (all []*pb.Explanation) {
	for n, doubt := range doubts {
		e := &pb.Explanation{Time: timestamppb.New(then.Add(time.Duration(n) * time.Minute)), Readiness: &pb.Readiness{}}
		if code, instance, _ := strings.Cut(doubt, "/"); code != "" {
			e.Readiness.Doubts = []*pb.Readiness_Doubt{{Code: code, Instance: instance, Reason: "the reason", Command: "the command"}}
		}
		all = append(all, e)
	}
	return all
}

func TestWaitBelievesTheExplanationMoreThanTheCounts(t *testing.T) {
	const failure = "group web: the reason\n  the command"
	for _, test := range []struct {
		name         string
		explanations []*pb.Explanation
		code         int
		err          string
	}{
		{"a host returns", doubting("HOST_SILENT", "HOST_SILENT", ""), 0, "the reason"},
		{"a host stays silent", doubting("HOST_SILENT"), 124, "is not ready (the reason)"},
		{"a host is needed", doubting("HOST_NEEDED", "HOST_NEEDED"), 1, failure},
		{"a host is late", doubting("HOST_LATE", ""), 0, "group web: the reason"},
		{"a host stays late", doubting(slices.Repeat([]string{"HOST_LATE"}, 4)...), 0, "the reason; going on without its answer"},
		{"a late host has died", doubting("HOST_LATE", "HOST_LATE", "HOST_NEEDED", "HOST_NEEDED"), 1, failure},
		{"a container is stopped", doubting("MACHINE_DOWN", ""), 0, "group web: the reason"},
		{"a loop goes on", doubting("CRASH_LOOP/a", "CRASH_LOOP/b"), 1, failure},
		{"a loop has ended", doubting("CRASH_LOOP/a", "CRASH_LOOP/a", ""), 0, "the reason"},
		{"workers may exit", doubting("EXIT_LOOP/a", "EXIT_LOOP/b"), 0, ""},
		{"instances may be old", doubting("OUTDATED", "OUTDATED"), 0, ""},
		{"a code without a row", doubting("UNHEARD_OF"), 124, "is not ready (the reason)"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			f := newFake(refreshing(pb.Refresh_SUCCESSFUL, 4, "", withInService(5)), &pb.Instance{Name: webGroup + "/instances/i-1"})
			inTurn(f, "ExplainGroup", test.explanations...)
			timeout := "1m"
			if test.code == 124 {
				timeout = "2s"
			}
			r := run(t, f, "", "group", "get", "web", "--wait", "--timeout", timeout)
			if r.code != test.code || !strings.Contains(r.err.String(), test.err) {
				t.Errorf("exit code %d, want %d and %q:\n%s", r.code, test.code, test.err, r.err.String())
			}
		})
	}
}

func TestTheWaitForARefreshPrintsWarnings(t *testing.T) {
	wave := activity(webGroup, 7, pb.Activity_REFRESH, pb.Activity_SUCCESSFUL)
	wave.Notes = []string{"warning: the group starts without volume data"}
	wave.NoteKinds = []*pb.Activity_NoteKind{{IsWarning: true}}
	ended := refreshing(pb.Refresh_SUCCESSFUL, 4, "", func(g *pb.Group) { g.Refresh.WatchWarning = "nothing was compared" })
	f := newFake(ended).answer("RefreshGroup", refreshing(pb.Refresh_CANARY, 0, ""), nil)
	inTurn(f, "ListActivities", &pb.ListActivitiesResponse{}, &pb.ListActivitiesResponse{Activities: []*pb.Activity{wave}})
	r := run(t, f, "", "group", "refresh", "web", "--wait")
	for _, want := range []string{wave.Notes[0], "warning: refresh 2 of group web: nothing was compared"} {
		if r.code != 0 || strings.Count(r.err.String(), want) != 1 {
			t.Errorf("exit code %d, want %q once:\n%s", r.code, want, r.err.String())
		}
	}
}

func TestWaitOutlastsTheStartOfAServiceAndOfARollback(t *testing.T) {
	named := func(g *pb.Group) { g.ServiceNames = []string{"web"} }
	for _, g := range []*pb.Group{
		refreshing(pb.Refresh_SUCCESSFUL, 4, "", withInService(5), named),
		refreshing(pb.Refresh_ROLLED_BACK, 4, "", withInService(5)),
	} {
		f := newFake(g)
		inTurn(f, "ExplainGroup", doubting("STARTING", "UNPROVEN", "CRASH_LOOP/a", "CRASH_LOOP/b")...)
		if r := run(t, f, "", "group", "get", "web", "--wait"); r.code != 1 || !strings.Contains(r.err.String(), "the command") {
			t.Errorf("after %s, the exit code is %d:\n%s", g.Refresh.State, r.code, r.err.String())
		}
	}
}
