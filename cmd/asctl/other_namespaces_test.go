package main

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAnEmptyListNamesTheNamespacesThatHaveSomething(t *testing.T) {
	const web = "namespaces/shop/groups/web"
	f := newFake()
	f.answers["ListGroups"] = func(m proto.Message) (proto.Message, error) {
		if m.(*pb.ListGroupsRequest).Parent != "namespaces/-" {
			return &pb.ListGroupsResponse{}, nil
		}
		return &pb.ListGroupsResponse{Groups: []*pb.Group{{Name: web}}}, nil
	}
	f.answers["ListFindings"] = func(m proto.Message) (proto.Message, error) {
		if m.(*pb.ListFindingsRequest).Parent != "namespaces/-" {
			return &pb.ListFindingsResponse{}, nil
		}
		return &pb.ListFindingsResponse{Findings: []*pb.Finding{{Resource: web}, {Resource: "cluster"}}}, nil
	}
	for command, want := range map[string]string{
		"group list":            "none\nother namespaces have groups (shop): -A shows them\n",
		"group list -n default": "none\n",
		"doctor":                "other namespaces have findings (shop): -A shows them\n",
		"doctor web":            "",
		"doctor -o json":        "",
	} {
		if got := onTerminal(t, f, "", nil, strings.Fields(command)...).err.String(); got != want {
			t.Errorf("%s notes %q, want %q", command, got, want)
		}
	}
}
