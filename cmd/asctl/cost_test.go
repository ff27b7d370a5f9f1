package main

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// withCosts answers in two pages, and keeps the first request.
func withCosts(asked *proto.Message) *fake {
	january := timestamppb.New(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC))
	f := newFake()
	f.answers["QueryCosts"] = func(request proto.Message) (proto.Message, error) {
		if request.(*pb.QueryCostsRequest).PageToken == "" {
			*asked = proto.Clone(request)
			return &pb.QueryCostsResponse{NextPageToken: "next", Costs: []*pb.PeriodCost{
				{Group: "namespaces/default/groups/hosts", StartTime: january, InstanceHours: 1488, Amount: new(74.4012), Currency: "=1+1,"},
			}}, nil
		}
		return &pb.QueryCostsResponse{Costs: []*pb.PeriodCost{
			{Group: "namespaces/shop/groups/web", StartTime: january, InstanceHours: 12.5, UnpricedHours: 12.5},
		}}, nil
	}
	return f
}

func TestCostListsAllPagesAndNoMoneyWithoutAPrice(t *testing.T) {
	var asked proto.Message
	r := onTerminal(t, withCosts(&asked), "", map[string]string{"NO_COLOR": "1"}, "cost", "-A")
	const want = `NAMESPACE  GROUP  MONTH    HOURS    UNPRICED  COST   CURRENCY
default    hosts  2027-01  1488.00  0.00      74.40  =1+1,
shop       web    2027-01  12.50    12.50     -      -
`
	if r.code != 0 || r.out.String() != want || r.err.String() != "total: 1500.50 instance-hours, 74.40 =1+1,\n" {
		t.Errorf("exit code %d:\n%s%s", r.code, r.out.String(), r.err.String())
	}
	if !proto.Equal(asked, &pb.QueryCostsRequest{Parent: "namespaces/-"}) {
		t.Errorf("asked for %v", asked)
	}
}

func TestCostAsCSVCanLeaveOutItsHeader(t *testing.T) {
	var asked proto.Message
	r := onTerminal(t, withCosts(&asked), "", nil, "cost", "-o", "csv", "--no-headers")
	if r.code != 0 || !strings.HasPrefix(r.out.String(), "default,hosts,") {
		t.Errorf("exit code %d:\n%s%s", r.code, r.out.String(), r.err.String())
	}
}

func TestCostAsCSVHasAllDigitsAndNoFormula(t *testing.T) {
	var asked proto.Message
	r := onTerminal(t, withCosts(&asked), "", nil, "cost", "web", "--by", "day", "--since", "2027-01-01", "--until", "2d", "-o", "csv")
	const want = `NAMESPACE,GROUP,DAY,HOURS,UNPRICED,COST,CURRENCY
default,hosts,2027-01-01,1488,0,74.4012,"'=1+1,"
shop,web,2027-01-01,12.5,12.5,,
`
	if r.code != 0 || r.out.String() != want {
		t.Errorf("exit code %d:\n%s%s", r.code, r.out.String(), r.err.String())
	}
	if !proto.Equal(asked, &pb.QueryCostsRequest{
		Parent: "namespaces/default", Group: "web", Period: pb.QueryCostsRequest_DAY,
		StartTime: timestamppb.New(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)),
		EndTime:   timestamppb.New(now.Add(-48 * time.Hour).Truncate(24 * time.Hour)),
	}) {
		t.Errorf("asked for %v", asked)
	}
}

func TestCostRefusesNonsense(t *testing.T) {
	for line, want := range map[string]string{
		"--since 2027-02-30": "neither a day", "--by week": "--by", "web -A": "not possible with a GROUP", "-o name": "no names",
	} {
		r := onTerminal(t, newFake(), "", nil, strings.Fields("cost "+line)...)
		if r.code != 2 || !strings.Contains(r.err.String(), want) {
			t.Errorf("%s: exit code %d: %s", line, r.code, r.err.String())
		}
	}
}
