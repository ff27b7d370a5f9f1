package v1

import (
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// explanationMessage shows the explanation of a resource at a time.
func explanationMessage(e explain.Explanation, now autoscaling.Time) *pb.Explanation {
	return &pb.Explanation{
		Resource: e.Resource, Time: timestamp(now), Summary: e.Summary,
		Overview: e.Overview, Advice: e.Advice, Command: e.Command,
		Statements: convertAll(e.Statements, func(s explain.Statement) *pb.Statement {
			return &pb.Statement{
				Topic: pb.Statement_Topic(s.Topic), Text: s.Text, Time: timestamp(s.Time), // the same numbers
				Links: convertAll(s.Links, func(l explain.Link) *pb.Statement_Link {
					return &pb.Statement_Link{Kind: l.Kind, Name: l.Name, Ari: l.ARI}
				}),
			}
		}),
	}
}

func doubtMessage(d explain.Doubt) *pb.Readiness_Doubt {
	m := &pb.Readiness_Doubt{
		Code: string(d.Code), Reason: d.Reason, Advice: d.Advice, Command: d.Command, Instance: string(d.Instance),
		State: pb.Readiness_State(d.State), // the same numbers
	}
	if d.Grace > 0 {
		m.GraceTime = durationpb.New(d.Grace)
	}
	return m
}

// findingMessage shows a problem.
func findingMessage(f explain.Finding) *pb.Finding {
	return &pb.Finding{
		Kind: f.Kind, Severity: pb.Finding_Severity(f.Severity), // the same numbers
		Resource: f.Resource, Group: f.Group, Problem: f.Problem, Cause: f.Cause, Next: f.Next, Command: f.Command,
		Since: timestamp(f.Since), Deadline: timestamp(f.Deadline), Advice: f.Advice,
	}
}
