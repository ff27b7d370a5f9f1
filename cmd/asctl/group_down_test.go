package main

import (
	"strings"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestGroupListNamesGroupsThatAreDown(t *testing.T) {
	const web = "namespaces/default/groups/web"
	f := newFake().answer("ListGroups", &pb.ListGroupsResponse{Groups: []*pb.Group{{Name: web}}}, nil)
	f.answer("ListFindings", &pb.ListFindingsResponse{Findings: []*pb.Finding{
		{Group: web, Problem: "All requests fail."}, {Group: web + "-unlisted", Problem: "Nothing serves."},
	}}, nil)
	notes := onTerminal(t, f, "", nil, "group", "list").err.String()
	if !strings.Contains(notes, "web: All requests fail.") || strings.Contains(notes, "Nothing serves") {
		t.Errorf("want a note on the listed group alone, got %q", notes)
	}
}
