package scheduler

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/test/tier"
)

var (
	cloudSeedFlag  = flag.Uint64("cloud.seed", 0, "the first seed of TestDifficultCloudKeepsFivePromises")
	cloudSeedsFlag = flag.Uint64("cloud.seeds", 0, "how many seeds it runs; 0: the fixed ones, or 50 new ones in soak")
)

func difficultSeeds() (seeds []uint64) {
	first, count := *cloudSeedFlag, *cloudSeedsFlag
	if count == 0 && tier.In("simulations") {
		first = tier.FirstNewSeed()
		count = 50
	}
	if count == 0 {
		return []uint64{1, 4, 6, 9, 1003}
	}
	for n := range count {
		seeds = append(seeds, first+n)
	}
	return seeds
}

// TestDifficultCloudKeepsFivePromises checks the promises about clouds in ARCHITECTURE.md.
func TestDifficultCloudKeepsFivePromises(t *testing.T) {
	tier.Long(t, "simulations")
	for _, seed := range difficultSeeds() {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			steps := rand.New(rand.NewPCG(seed, 2))
			c := drawDifficultCloud(t, steps, rand.New(rand.NewPCG(seed, 1)))
			onCloud(t, c.memoryCloud, 0, func(t *testing.T, f cloudFixture) {
				s := &cloudSearch{cloudFixture: f, habits: c, steps: steps, hasOmitted: c.hides != nil}
				f.change(func() {
					c.onCreate = s.checkBound
					c.onDelete = s.checkLoss
				})
				s.disturb()
				s.checkService()
				s.checkLeaks()
				if t.Failed() {
					t.Log(f.dump())
				}
			})
		})
	}
}

func oneOf[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

// drawDifficultCloud draws the habits from steps. The cloud draws from random under its mutex.
func drawDifficultCloud(t *testing.T, steps, random *rand.Rand) *difficultCloud {
	lag := oneOf(steps, 0, 10*time.Second, 45*time.Second, 2*time.Minute)
	c := newDifficultCloud(&memoryCloud{likeNova: steps.IntN(2) == 0, build: time.Duration(steps.IntN(60)) * time.Second}, lag)
	ages := map[string]time.Duration{}
	for _, request := range []string{"get", "named", "list", "change"} {
		ages[request] = oneOf(steps, 0, lag/3, lag)
	}
	varies := steps.IntN(2) == 0 // a read may show an older state than the one before
	c.age = func(request string) time.Duration {
		if varies {
			return oneOf(random, 0, ages[request]/2, ages[request])
		}
		return ages[request]
	}
	c.tellsNoID = steps.IntN(3) == 0
	c.showsEnded = steps.IntN(2) == 0
	c.spotLife = time.Duration(5+steps.IntN(35)) * time.Second
	switch steps.IntN(3) {
	case 0:
		c.soldOut = "small"
	case 1:
		c.spot = "small"
	}
	if steps.IntN(2) == 0 {
		c.hides = func() bool { return random.IntN(3) == 0 }
	}
	if steps.IntN(3) == 0 {
		c.delay = func() time.Duration { return oneOf(random, 0, 0, 0, time.Second, 28*time.Second) }
	}
	if steps.IntN(2) == 0 {
		c.fault = func(request string) cloudFault {
			if request == "create" {
				return oneOf(random, noFault, lostResponse, lateRequest)
			}
			return map[int]cloudFault{0: lostResponse}[random.IntN(8)]
		}
	}
	t.Logf("lag %s, ages %v, varies %t, Nova %t, no id %t, sold out %q, spot %q, omits %t, slow %t, faults %t", lag, ages, varies,
		c.likeNova, c.tellsNoID, c.soldOut, c.spot, c.hides != nil, c.delay != nil, c.fault != nil)
	return c
}

type cloudSearch struct {
	cloudFixture
	habits     *difficultCloud
	steps      *rand.Rand
	hasOmitted bool
	isRestored bool // guarded by the cloud's mutex
}

func (s *cloudSearch) disturb() {
	s.setDesired("web", 4)
	time.Sleep(time.Second)
	backup := s.View()
	for range 10 {
		time.Sleep(oneOf(s.steps, time.Second, 10*time.Second, 40*time.Second, 3*time.Minute))
		switch n := s.steps.IntN(30); {
		case n < 9:
			s.failOver()
		case n < 13:
			s.change(s.deliverLate)
		case n < 15:
			backup = s.View()
		case n < 16:
			s.change(func() { s.isRestored = true })
			s.goBack(backup, true)
		case n < 17:
			s.change(func() { s.habits.isLocked = true })
			time.Sleep(2 * time.Hour)
			s.change(func() { s.habits.isLocked = false })
		default:
			s.setDesired("web", s.steps.Int32N(11))
		}
	}
	s.change(func() {
		s.fault = nil
		s.hides = nil
		s.habits.delay = nil
		s.deliverLate()
	})
}

// checkBound counts the instances that have a server of whose creation AS was told. The other servers may be twins.
func (s *cloudSearch) checkBound() {
	instances := map[string]bool{}
	for _, server := range s.servers {
		i := s.View().FindInstance(autoscaling.InstanceID(server.Labels[cloud.InstanceLabel]))
		if s.habits.answered[server.ID] && i != nil && !i.Served {
			instances[string(i.ID)] = true
		}
	}
	g := s.View().Group(s.web)
	if bound := g.Max + g.Surge(); len(instances) > int(bound) && !s.isRestored {
		s.t.Errorf("bounded: %d servers have never served, and the bound is %d", len(instances), bound)
	}
}

// checkLoss is called for each server that AS deletes.
func (s *cloudSearch) checkLoss(server cloud.Server) {
	i := s.View().FindInstance(autoscaling.InstanceID(server.Labels[cloud.InstanceLabel]))
	if i == nil || server.Type == s.habits.spot || server.Type == s.soldOut || i.MachineID != "" && i.MachineID != server.ID {
		return
	}
	why := cmp.Or(i.Failure(), i.UnhealthyReason()).String()
	hasOtherCause := strings.Contains(why, "credentials") || i.Failure() != "" && i.StateTime.Sub(i.CreateTime) >= 10*time.Minute
	wasOmitted := s.hasOmitted && strings.Contains(why, "has not appeared") // without an id, only listings can show it
	if why != "" && !hasOtherCause && !wasOmitted {
		s.t.Errorf("no false loss: the sound server %s of %s is deleted: %s", server.ID, i.ID, why)
	}
}

func (s *cloudSearch) checkService() {
	s.setDesired("web", 3)
	before := s.count("create")
	time.Sleep(30 * time.Minute)
	var sound int
	s.change(func() {
		for _, i := range s.instances(s.web) {
			isIts := func(server *cloud.Server) bool {
				return server.ID == i.MachineID && server.State == cloud.Running && server.Type != s.habits.spot
			}
			if i.State == autoscaling.InService && slices.ContainsFunc(s.servers, isIts) {
				sound++
			}
		}
	})
	if sound != 3 {
		s.t.Errorf("serves: %d of 3 instances have a server that lasts", sound)
	}
	if n := s.count("create") - before; n > 20 {
		s.t.Errorf("no loop: %d servers were created for 3 instances", n)
	}
}

func (s *cloudSearch) checkLeaks() {
	s.must(func(tx *fsm.Tx) error {
		_, err := s.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: control.GroupName{Namespace: "default", ID: "web"}, Force: true})
		return err
	})
	isEmpty := func() (is bool) {
		s.change(func() { is = len(s.servers) == 0 })
		return is && len(s.instances(s.web)) == 0
	}
	for end := time.Now().Add(30 * time.Minute); !isEmpty() && time.Now().Before(end); {
		time.Sleep(time.Minute)
	}
	if left := slices.DeleteFunc(s.instances(s.web), (*autoscaling.Instance).AwaitsListing); len(left) > 0 {
		s.t.Errorf("no leak: %d instances outlast their group", len(left))
	}
	findings := explain.Findings(s.View().Reader, "", s.Now())
	s.change(func() {
		for _, server := range s.servers {
			named := s.View().Orphan("sim", autoscaling.InstanceID(server.Labels[cloud.InstanceLabel])) // of twins, one at a time
			namesIt := func(f explain.Finding) bool {
				return strings.Contains(strings.ToLower(f.Problem), "machine "+named.MachineID+" ")
			}
			if named == nil || !slices.ContainsFunc(findings, namesIt) {
				s.t.Errorf("no leak: server %s of %s is left, and no finding names it", server.ID, server.Labels[cloud.InstanceLabel])
			}
		}
	})
}
