package server

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/rpc/v1"
	"github.com/asctl/as/internal/sys/bubble"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// imageHosts are hosts that do what their names say. A pull takes a minute.
type imageHosts struct {
	providers.Compute
	pulls atomic.Int32
}

func (*imageHosts) ValidateSpec(providers.MachineSpec) error { return nil }

func (*imageHosts) InspectImage(ctx context.Context, host string, _ providers.MachineSpec) (providers.ImageFacts, error) {
	switch host {
	case "dead":
		return providers.ImageFacts{}, providers.Pause(ctx, time.Hour)
	case "stocked":
		return providers.ImageFacts{Digest: "present"}, nil
	}
	return providers.ImageFacts{}, providers.Errorf(providers.NotFound, "no image")
}

func (h *imageHosts) FetchImage(ctx context.Context, host string, _ providers.MachineSpec) (providers.ImageFacts, error) {
	if host == "arm" {
		return providers.ImageFacts{}, providers.ErrWrongArchitecture
	}
	h.pulls.Add(1)
	return providers.ImageFacts{Digest: "pulled by " + host}, providers.Pause(ctx, time.Minute)
}

// start returns a function that makes one call.
func (h *imageHosts) start(t *testing.T, hosts string) func(namespace, image string, pull bool) *pb.ImageFacts {
	w := controltest.New()
	w.Write(func(tx *fsm.Tx) {
		for id := range strings.FieldsSeq(hosts) {
			tx.PutHost(&autoscaling.Host{Provider: "box", ID: id})
		}
	})
	finder := newImageFinder(map[string]providers.Compute{"box": h}, nil)
	go finder.pulls.run(t.Context())
	return func(namespace, image string, pull bool) *pb.ImageFacts {
		q := v1.ImageQuery{Namespace: namespace, Template: autoscaling.Template{Provider: "box", Image: image}, Pull: pull}
		return finder.inspect(t.Context(), w.View().Reader, q)
	}
}

func TestADeadHostHardlyDelaysTheFactsOfAnImage(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			hosts, want string
			within      time.Duration
		}{
			{"", "has no responding host", 0},
			{"empty stocked", "present", 0},
			{"dead stocked", "present", nextHostDelay},
			{"dead empty", "has image app", 2 * nextHostDelay},
			{"dead", "in time", imageSurveyTimeout},
		} {
			hosts := &imageHosts{}
			began := time.Now()
			facts := hosts.start(t, c.hosts)("shop", "app", false)
			if !strings.Contains(facts.String(), c.want) || time.Since(began) > c.within || hosts.pulls.Load() > 0 {
				t.Errorf("%q after %s: %v", c.hosts, time.Since(began), facts)
			}
		}
	})
}

func TestAPullOutlastsTheCallsThatAskForIt(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		hosts := &imageHosts{}
		inspect := hosts.start(t, "arm dead empty")
		for range 3 {
			if facts := inspect("shop", "app", true); !facts.Pulling {
				t.Fatalf("during the pull: %v", facts)
			}
		}
		time.Sleep(time.Minute)
		if facts := inspect("other", "app", true); !facts.Pulling {
			t.Errorf("another namespace gets %v", facts)
		}
		if facts := inspect("shop", "app", true); facts.Digest != "pulled by empty" || hosts.pulls.Swap(0) != 2 {
			t.Errorf("after the pull: %v", facts)
		}
		for n := range maxPullsPerNamespace + 1 {
			inspect("shop", fmt.Sprint("app:", n), true)
		}
		if n := hosts.pulls.Load(); n != maxPullsPerNamespace {
			t.Errorf("one namespace has %d pulls", n)
		}
	})
}
