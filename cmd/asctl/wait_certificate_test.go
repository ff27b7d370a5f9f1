package main

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestApplyWaitsAMinuteForCertificates(t *testing.T) {
	for _, c := range []struct {
		issued, nextTry, waits time.Duration
		warns                  bool
	}{
		{issued: 10 * time.Second, waits: 10 * time.Second},
		{issued: time.Hour, nextTry: 65 * time.Second, waits: time.Minute, warns: true},
		{issued: time.Hour, nextTry: 15 * time.Minute, warns: true},
	} {
		bubble.Test(t, func(t *testing.T) {
			f, start := newFake(&pb.Group{
				Name: webGroup, MaxSize: new(int32(1)), Balancers: []*pb.Group_Balancer{{Hostnames: []string{"shop.test"}}},
			}), time.Now()
			f.answers["ListFindings"] = func(proto.Message) (proto.Message, error) {
				list := &pb.ListFindingsResponse{}
				if time.Since(start) < c.issued {
					list.Findings = []*pb.Finding{{Cause: "NXDOMAIN", Deadline: timestamppb.New(start.Add(c.nextTry))}}
				}
				return list, nil
			}
			const manifest = "{kind: Group, metadata: {name: web}, spec: {maxSize: 1}}"
			r := runIn(t.Context(), t, f, manifest, nil, "apply", "-f", "-", "--wait")
			warned, waited := strings.Contains(r.err.String(), "warning: NXDOMAIN"), time.Since(start).Truncate(time.Second)
			if r.code != 0 || warned != c.warns || waited != c.waits {
				t.Errorf("%+v: exit code %d after %s: %s", c, r.code, waited, r.err.String())
			}
		})
	}
}
