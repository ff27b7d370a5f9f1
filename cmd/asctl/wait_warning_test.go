package main

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestWaitPrintsTheWarningsOfALaunchOnce(t *testing.T) {
	const warning = "warning: volume pg was removed from host h1 after instance i-0 wrote it, and starts empty"
	for _, command := range []string{
		"group set-desired web 5 --wait",
		"group set-desired web 5 --wait -o json",
		"group get web --wait",
	} {
		t.Run(command, func(t *testing.T) {
			running := scaleOut(pb.Activity_IN_PROGRESS, 0, 0)
			ended := scaleOut(pb.Activity_SUCCESSFUL, 100, 3)
			ended.Notes = []string{warning}
			ended.NoteKinds = []*pb.Activity_NoteKind{{IsWarning: true}}
			f := progressing(newFake(), running, ended)
			f.answers["ListActivities"] = func(proto.Message) (proto.Message, error) {
				return &pb.ListActivitiesResponse{Activities: []*pb.Activity{running}}, nil
			}
			f.answer("GetGroup", &pb.Group{Name: webGroup}, nil)
			r := run(t, f, "", strings.Fields(command)...)
			if r.code != 0 || strings.Count(r.err.String(), warning) != 1 {
				t.Errorf("exit code %d, stderr:\n%s", r.code, r.err.String())
			}
		})
	}
}
