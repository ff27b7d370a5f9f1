package main

import (
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestNoFieldOfLevel7GoesToANodeThatMightDropIt(t *testing.T) {
	for _, line := range []string{
		"group delete web --force --yes --unless-protected-task",
		"group create web --max 2 --maintenance-window @daily --maintenance-duration 2h",
	} {
		f := newFake().answer("GetClusterStatus", &pb.ClusterStatus{StateLevel: 6}, nil)
		f.answer("DeleteGroup", &pb.Activity{}, nil)
		f.answer("CreateGroup", &pb.Group{Name: webGroup}, nil)
		r := run(t, f, "", strings.Fields(line)...)
		sent := strings.Join(f.recorded(), "\n")
		if r.code == 0 || strings.Contains(sent, "Group ") || !strings.Contains(r.err.String(), "finalize-upgrade") {
			t.Errorf("%s: exit code %d, %s, sent %s", line, r.code, &r.err, sent)
		}
	}
}
