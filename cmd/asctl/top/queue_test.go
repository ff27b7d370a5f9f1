package top

import (
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAQueueIsInTheRowOfItsGroup(t *testing.T) {
	s := newScreen(t)
	const problem = "200 requests are queued; the queue asks for a size of 13"
	s.data.findings = []*pb.Finding{
		{Kind: "REQUESTS_QUEUED", Severity: pb.Finding_NOTICE, Group: groups + "web", Problem: problem + "."},
	}
	contains(t, s.wait(time.Minute).frame(), "200 requests are queued")
	contains(t, s.send(tea.WindowSizeMsg{Width: 180, Height: 24}).frame(), problem+", 1 unhealthy")
}
