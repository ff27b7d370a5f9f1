package rpc

import (
	"encoding/json"
	"flag"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

var recordRelease = flag.Bool("release", false, "add the present API to released_api.json")

// requestNames returns the names of all methods, and of the fields and enum values that callers can set.
func requestNames() []protoreflect.FullName {
	names := map[protoreflect.FullName]bool{}
	var add func(protoreflect.MessageDescriptor)
	add = func(m protoreflect.MessageDescriptor) {
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			if names[f.FullName()] || !isOwn(f) || isOutputOnly(f) {
				continue
			}
			names[f.FullName()] = true
			if f.IsMap() {
				f = f.MapValue()
			}
			if f.Message() != nil {
				add(f.Message())
			}
			for n := 0; f.Enum() != nil && n < f.Enum().Values().Len(); n++ {
				names[f.Enum().Values().Get(n).FullName()] = true
			}
		}
	}
	for _, m := range Methods() {
		names[m.FullName()] = true
		add(m.Input())
	}
	return slices.Sorted(maps.Keys(names))
}

func TestReleasedAPIEndsWithThePreviousRelease(t *testing.T) {
	var releases []apiRelease
	if err := json.Unmarshal(releasedAPI, &releases); err != nil {
		t.Fatal(err)
	}
	script, err := os.ReadFile("../../tools/lint.sh")
	if err != nil {
		t.Fatal(err)
	}
	commit := string(regexp.MustCompile(`(?m)^released=(\w{8})`).FindSubmatch(script)[1])
	added := map[protoreflect.FullName]string{}
	for _, name := range requestNames() {
		if releasedLevels()[name] == 0 {
			added[name.Parent()] = strings.TrimSpace(added[name.Parent()] + " " + string(name.Name()))
		}
	}
	if *recordRelease {
		text, _ := json.MarshalIndent(append(releases, apiRelease{commit, fsm.StateLevel, added}), "", "  ")
		if err := os.WriteFile("released_api.json", append(text, '\n'), 0o666); err != nil {
			t.Fatal(err)
		}
		return
	}
	last := releases[len(releases)-1]
	if last.Commit != commit || fsm.StateLevel > last.Level+1 {
		t.Errorf("released_api.json ends with %s at level %d; CONTRIBUTING.md says what to do after a release", last.Commit, last.Level)
	}
	if len(added) > 0 && fsm.StateLevel == last.Level {
		t.Errorf("raise fsm.StateLevel, or nodes cannot tell whether the leader knows %v", added)
	}
}

func TestWhatNoReleaseHasIsUnknownToEachOfThem(t *testing.T) {
	released := releasedLevels
	defer func() { releasedLevels = released }()
	batch := &pb.BatchCompleteLifecycleActionsRequest{Requests: []*pb.CompleteLifecycleActionRequest{{}, {Result: pb.LifecycleHook_ABANDON}}}
	for unreleased, want := range map[protoreflect.FullName]string{
		"CompleteLifecycleActionRequest.name":   "",
		"CompleteLifecycleActionRequest.result": "requests[1].result",
		"LifecycleHook.CONTINUE":                "",
		"LifecycleHook.ABANDON":                 "requests[1].result ABANDON",
	} {
		levels := maps.Clone(released())
		delete(levels, "autoscaling.v1."+unreleased)
		releasedLevels = func() map[protoreflect.FullName]int32 { return levels }
		if got := (olderLeader{level: 2}).unknownIn(batch.ProtoReflect()); got != want {
			t.Errorf("if %s is new: %q, want %q", unreleased, got, want)
		}
	}
}
