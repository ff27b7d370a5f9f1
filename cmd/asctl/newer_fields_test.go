package main

import (
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestACarefulDeletionGoesToNoNodeThatMightIgnoreIt(t *testing.T) {
	f := newFake().answer("GetClusterStatus", &pb.ClusterStatus{StateLevel: 6}, nil)
	f.answer("DeleteGroup", &pb.Activity{}, nil)
	r := run(t, f, "", strings.Fields("group delete web --force --yes --unless-protected-task")...)
	sent := strings.Join(f.recorded(), "\n")
	if r.code == 0 || strings.Contains(sent, "DeleteGroup") || !strings.Contains(r.err.String(), "finalize-upgrade") {
		t.Errorf("exit code %d, %s, sent %s", r.code, &r.err, sent)
	}
}

func TestAWindowThatAnOlderNodeHasDroppedIsAnError(t *testing.T) {
	f := newFake().answer("CreateGroup", &pb.Group{Name: webGroup}, nil)
	r := run(t, f, "", strings.Fields("group create web --max 2 --maintenance-window @daily --maintenance-duration 2h")...)
	if r.code == 0 || !strings.Contains(r.err.String(), "finalize-upgrade") {
		t.Errorf("exit code %d, %s", r.code, &r.err)
	}
}
