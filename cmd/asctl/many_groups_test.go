package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// manyGroups describes a configuration and the groups g0, g1, …, each with a rule.
func manyGroups(count int) string {
	text := "kind: Configuration\nmetadata: {name: app}\nspec: {provider: local}\n"
	for n := range count {
		text += fmt.Sprintf("---\nkind: Group\nmetadata: {name: g%d}\nspec: {maxSize: 1, configuration: app}\n", n)
		text += fmt.Sprintf("---\nkind: Rule\nmetadata: {name: more, group: g%d}\nspec: {simple: {adjustment: 1}}\n", n)
	}
	return text
}

func mustRun(t *testing.T, f *fake, stdin, line string) *ran {
	t.Helper()
	r := runIn(t.Context(), t, f, stdin, nil, strings.Fields(line)...)
	if r.code != 0 {
		t.Fatalf("%s: exit code %d: %s", line, r.code, r.err.String())
	}
	return r
}

func TestAnUnchangedApplyAllocatesLittleMoreThanItsDiff(t *testing.T) {
	f, text := newFake(), manyGroups(50)
	mustRun(t, f, text, "apply -f -")
	diff := testing.AllocsPerRun(1, func() { mustRun(t, f, text, "diff -f -") })
	apply := testing.AllocsPerRun(1, func() { mustRun(t, f, text, "apply -f -") })
	if apply > 1.5*diff {
		t.Errorf("apply makes %.0f allocations, and diff %.0f", apply, diff)
	}
}

// slowDeletions is a server at which the deletion of a group takes a minute.
type slowDeletions struct {
	*fake
	start time.Time
	// asked has the minute in which each group's deletion was accepted, by its id.
	asked map[string]int
	// refusal returns why a group cannot be deleted now, or nil.
	refusal func(id string) error
}

func withSlowDeletions(t *testing.T, text string) *slowDeletions {
	s := &slowDeletions{fake: newFake(), asked: map[string]int{}, refusal: func(string) error { return nil }}
	mustRun(t, s.fake, text, "apply -f -")
	s.start = time.Now()
	s.answers["DeleteGroup"] = func(m proto.Message) (proto.Message, error) {
		name := m.(*pb.DeleteGroupRequest).Name
		if err := s.refusal(output.Last(name)); err != nil {
			return nil, err
		}
		s.asked[output.Last(name)] = s.minute()
		return activity(name, 9, pb.Activity_DELETE_GROUP, pb.Activity_IN_PROGRESS), nil
	}
	s.answers["GetActivity"] = func(m proto.Message) (proto.Message, error) {
		group, _ := resource.SplitName(m.(*pb.GetActivityRequest).Name)
		if s.minute() == s.asked[output.Last(group)] {
			return activity(group, 9, pb.Activity_DELETE_GROUP, pb.Activity_IN_PROGRESS), nil
		}
		return activity(group, 9, pb.Activity_DELETE_GROUP, pb.Activity_SUCCESSFUL), nil
	}
	return s
}

func (s *slowDeletions) minute() int { return int(time.Since(s.start) / time.Minute) }

func TestGroupsAreDeletedTogetherAndTheirConfigurationAfterThem(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := withSlowDeletions(t, manyGroups(5))
		r := mustRun(t, s.fake, manyGroups(5), "delete -f - --yes --force --wait")
		if took := time.Since(s.start); took < time.Minute || took > time.Minute+time.Second {
			t.Errorf("5 deletions of a minute each took %s", took)
		}
		lines := slices.Collect(strings.Lines(r.out.String()))
		if len(lines) != 6 || lines[0] != "group/g4 deleted\n" || lines[5] != "configuration/app deleted\n" {
			t.Errorf("output:\n%s", r.out.String())
		}
	})
}

func TestAGroupThatOthersMayNeedOutlastsThoseAfterIt(t *testing.T) {
	for _, field := range []string{"serviceNames: [db]", "exclusive: true", "sharedVolumes: [data]", "hostGroup: {provider: containers}"} {
		bubble.Test(t, func(t *testing.T) {
			text := "kind: Group\nmetadata: {name: needed}\nspec: {maxSize: 1, " + field + "}\n---\n" + manyGroups(2)
			s := withSlowDeletions(t, text)
			mustRun(t, s.fake, text, "delete -f - --yes --force --wait")
			if got := fmt.Sprint(s.asked); got != "map[g0:0 g1:0 needed:1]" {
				t.Errorf("%s: the minutes of the deletions are %s", field, got)
			}
		})
	}
}

func TestARefusedDeletionFollowsThoseThatHaveStarted(t *testing.T) {
	for lastMinute, want := range map[int]string{
		0: "group/g2 deleted\ngroup/g1 deleted\ngroup/g0 deleted\nconfiguration/app deleted\n",
		9: "group/g2 deleted\n",
	} {
		bubble.Test(t, func(t *testing.T) {
			s := withSlowDeletions(t, manyGroups(3))
			s.refusal = func(id string) error {
				if id == "g1" && s.minute() <= lastMinute {
					return refused(codes.FailedPrecondition, "IN_USE", "a formula of g2 reads it")
				}
				return nil
			}
			r := runIn(t.Context(), t, s.fake, manyGroups(3), nil, "delete", "-f", "-", "--yes")
			if r.out.String() != want || (r.code == 0) != (lastMinute == 0) {
				t.Errorf("refused until minute %d: exit code %d, output:\n%s%s", lastMinute, r.code, r.out.String(), r.err.String())
			}
		})
	}
}
