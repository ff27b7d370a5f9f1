package containers_test

import (
	"context"
	"fmt"
	"maps"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

func holdFor(mib, seconds int) []string {
	return []string{"python3", "-c", fmt.Sprintf("import time; held = b'x' * (%d << 20); time.sleep(%d)", mib, seconds)}
}

// The site of another project writes a volume, and is smaller than Redis when the memory runs out.
func TestASmallHostLosesOnlyTheSiteThatLeaks(t *testing.T) {
	tier.Soak(t, "backup-faults")
	s := startSmallShop(t, backupOptions{}, "")
	s.prove(func() {
		s.applyOther("blog", holder("site", 10, asSite)+withUploads)
		s.apply(strings.Replace(rqWorkers(2, 1), "minSize: 0", "minSize: 2", 1))
		s.fillRedis(450)

		t.Log("the owner's container counts in the use")
		s.run(dockerOn(s.hosts["h1"], append([]string{"run", "-d", "--name", "own", "workers"}, holdFor(200, 3600)...)...))
		s.awaitUse(750, 950)
		s.run(dockerOn(s.hosts["h1"], "rm", "-f", "own"))

		s.enqueue("first:300:1", "second:300:1")
		s.held = s.sent
		s.awaitNoted("started", s.held)
		s.visit("/leak")
		s.awaitOutput("TERMINATED", "instance", "list", "site", "--all", "-n", "blog")
		s.endAllBut(0)
		s.awaitUncut()
		s.awaitServing("blog", "site", 1, 1)
		if s.kills.Load() == 0 {
			t.Error("the site has not ended for lack of memory")
		}
	})
}

func TestASmallHostWorksOffABacklogFromSizeZero(t *testing.T) {
	tier.Soak(t, "backup-faults")
	workOffABacklog(t, rqWorkers(8, 1))
}

func TestASmallHostWorksOffABacklogWithUploads(t *testing.T) {
	tier.Soak(t, "backup-faults")
	workOffABacklog(t, strings.Replace(rqWorkers(8, 1), "minSize", "exclusive: false, minSize", 1)+withUploads)
}

func workOffABacklog(t *testing.T, workers string) {
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{}, "")
	s.proveWithoutKills(func() {
		s.applySleeping(workers)
		s.backlog(60, 200)
		s.awaitServing("shop", "jobs", 3, 4)
		s.awaitUncut()
	})
}

func TestASmallHostFullOfBusyWorkersTakesARelease(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{}, "")
	s.proveWithoutKills(func() {
		s.applySleeping(rqWorkers(8, 1))
		s.backlog(50, 250)
		s.awaitServing("shop", "jobs", 3, 3)
		s.apply(rqWorkers(8, 2))
		s.awaitUncut()
	})
}

// onSecondHost starts the services on h2, and then lets Redis take most of h1.
func (s *smallShop) onSecondHost(start func()) {
	s.asctl("host", "cordon", "engines/h1")
	start()
	s.fillRedis(700)
	s.asctl("host", "uncordon", "engines/h1")
}

func TestASmallHostOutlastsTheDrainOfAnother(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{hosts: []int{1, 2}}, "")
	s.proveWithoutKills(func() {
		s.onSecondHost(func() {
			s.applySleeping(rqWorkers(4, 1))
			s.backlog(36, 150)
			s.awaitServing("shop", "jobs", 4, 4)
		})
		t.Log(s.asctl("host", "drain", "engines/h2", "--for-reboot", "--wait"))
		s.awaitUncut()
	})
}

func TestASmallHostOutlastsTheLossOfAnother(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{hosts: []int{1, 2}}, "")
	s.proveWithoutKills(func() {
		s.onSecondHost(func() {
			s.apply(holder("work", 150, "group: {minSize: 4, maxSize: 4}"))
			s.awaitNeed("shop", "work", 170, 220)
		})
		s.hosts["h2"].PowerOff()
		s.awaitOutput("UNREACHABLE", "host", "list")
		s.asctl("host", "lost", "engines/h2", "--fenced")
		const hasMoved = `any(.instances[]?; .host == "h1" and .state == "IN_SERVICE")`
		s.awaitOutput("true", "instance", "list", "work", "-n", "shop", "--jq", hasMoved)
		letRoomBeTaken()
	})
}

func TestASmallHostFullOfWorkersWakesASiteAndMigrates(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{}, "")
	quarter := fmt.Sprintf("    cpus: %.2f\n", float64(runtime.NumCPU())/4)
	services := func(mib int) string {
		const sleeps = "hostnames: [shop.example.com], group: {minSize: 0, maxSize: 1, scaleToZero: {idleTime: 5s, holdTimeout: 1m}}"
		const migrates = "group: {rollout: {" + quickRollout + ", preDeploy: {command: [python3, -V]}}}"
		return rqWorkers(8, 1) + quarter + holder("site", 10, sleeps) + quarter + holder("api", mib, migrates) + quarter
	}
	s.proveWithoutKills(func() {
		s.applySleeping(services(10))
		s.awaitServing("shop", "site", 0, 0)
		s.backlog(70, 10)
		s.awaitServing("shop", "jobs", 3, 3)
		s.visit("/")
		s.awaitServing("shop", "site", 0, 0)
		s.awaitServing("shop", "jobs", 3, 3)
		s.apply(services(11))
		if len(s.noted("started")) == len(s.sent) {
			t.Error("the release has waited for the end of the backlog")
		}
		s.awaitUncut()
	})
}

// The site has no need yet. The workers are small, so the kernel's choice is the site.
func TestASmallHostFullOfWorkersTakesASiteThatIsKilledAtFirst(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{}, "")
	s.prove(func() {
		s.applySleeping(rqWorkers(12, 1))
		s.backlog(150, 60)
		s.awaitUse(800, 1024)
		s.applyOther("blog", holder("site", 300, asSite))
		s.wantPage("up")
		if len(s.noted("started")) == len(s.sent) {
			t.Error("the site has waited for the end of the backlog")
		}
		if s.kills.Load() == 0 {
			t.Error("the site has fitted at its first start")
		}
		s.awaitUncut()
	})
}

func TestASmallHostGrowsBesideALargeJob(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{}, "")
	s.proveWithoutKills(func() {
		s.applySleeping(rqWorkers(8, 1))
		s.asctl(append([]string{"job", "run", "jobs", "-n", "shop", "--detach", "--"}, holdFor(550, 3600)...)...)
		s.awaitUse(550, 700)
		s.backlog(16, 150)
		s.awaitUncut()
		s.wantText(s.asctl("job", "list", "jobs", "-n", "shop"), "RUNNING")
	})
}

func TestASmallHostGrowsBesideARedisAboveItsReservation(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{}, "    mem_reservation: 128m\n")
	s.proveWithoutKills(func() {
		s.applySleeping(rqWorkers(8, 1))
		s.fillRedis(700)
		s.backlog(12, 100)
		s.awaitUncut()
	})
}

func TestASmallHostForgetsALeakThatWasRolledBack(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{}, "")
	s.proveWithoutKills(func() {
		s.apply(holder("work", 100, "group: {minSize: 1, maxSize: 6}"))
		s.applyOther("staging", holder("site", 10, asSite))
		s.awaitNeed("staging", "site", 10, 50)
		s.applyOther("staging", holder("site", 700, asSite))
		s.awaitNeed("staging", "site", 800, 900)
		s.asctl("group", "rollback", "site", "-n", "staging", "--wait")
		s.awaitNeed("staging", "site", 10, 50)
		s.asctl("group", "set-desired", "work", "6", "-n", "shop")
		s.awaitServing("shop", "work", 6, 6)
	})
}

func TestASmallHostCountsAJobInAnInstanceOnlyWhileItRuns(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{}, "")
	s.proveWithoutKills(func() {
		s.apply(holder("work", 20, "group: {minSize: 1, maxSize: 6}"))
		s.awaitNeed("shop", "work", 20, 60)
		s.asctl(append([]string{"job", "run", "work", "-n", "shop", "--in-instance", "--"}, holdFor(450, 25)...)...)
		s.awaitUse(450, 650)
		s.awaitUse(0, 150)
		s.awaitNeed("shop", "work", 20, 60)
		s.asctl("group", "set-desired", "work", "6", "-n", "shop")
		s.awaitServing("shop", "work", 6, 6)
	})
}

func TestASmallHostLosesOnlyTheBackupOfAFullRedis(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{}, "    mem_limit: 256m\n")
	s.prove(func() {
		s.fillRedis(200)
		s.must(s.redis.ConfigSet(t.Context(), "rdb-key-save-delay", "200").Err()) // real data takes longer to compress
		const touch = `for n = 1, 250 do redis.call("setrange", ARGV[1] .. ":" .. n, 0, "y") end return 0`
		ctx, stop := context.WithCancel(t.Context())
		var writer sync.WaitGroup
		writer.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				if err := s.redis.Eval(t.Context(), touch, nil, n%200).Err(); err != nil {
					t.Errorf("a write fails: %v", err)
					return
				}
			}
		})
		t.Log(s.try("volume", "backup", "shop_queue", "-n", "shop"))
		stop()
		writer.Wait()
		if s.kills.Load() == 0 {
			t.Error("the dump has not run out of memory")
		}
		s.must(s.redis.ConfigSet(t.Context(), "rdb-key-save-delay", "0").Err())
		s.asctl("volume", "backup", "shop_queue", "-n", "shop")
	})
}

func TestASmallHostPutsOffATrialThatDoesNotFit(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{}, "")
	s.proveWithoutKills(func() {
		s.fillRedis(570)
		s.asctl("volume", "backup", "shop_queue", "-n", "shop")
		trial, _ := s.try("volume", "try", "shop_queue", "-n", "shop") // it is not tried
		doctor, _ := s.try("doctor", "-n", "shop")                     // which has a finding
		t.Log(trial)
		s.wantText(trial, "memory")
		s.wantText(doctor, "memory")
		if strings.Contains(trial+doctor, "does not restore") {
			t.Error("the dump is blamed")
		}
	})
}

// Both sites have had a peak of 600 MiB, and use little.
func TestASmallHostWhoseNeedsLookTooHighIsUpgraded(t *testing.T) {
	tier.Soak(t, "backup-faults")
	needProofOfRoom(t)
	s := startSmallShop(t, backupOptions{release: binaries.Release(t, released)}, "")
	blog := strings.Replace(asSite, "shop.", "blog.", 1)
	services := func(mib int) string {
		return holder("site", mib, asSite) + holder("blog", 10, blog) + holder("work", 10, "group: {minSize: 1, maxSize: 3}")
	}
	s.proveWithoutKills(func() {
		s.apply(services(10))
		s.asctl("group", "set-desired", "work", "3", "-n", "shop", "--wait")
		s.visit("/spike")
		s.asctl(append([]string{"job", "run", "blog", "-n", "shop", "--in-instance", "--"}, holdFor(600, 8)...)...)
		s.awaitNeed("shop", "site", 690, 800)
		s.awaitNeed("shop", "blog", 690, 800)
		before := s.starts()

		s.upgradeNodes()
		letRoomBeTaken()
		s.awaitUse(1, 300)
		s.awaitNeed("shop", "site", 690, 800)
		s.awaitNeed("shop", "blog", 690, 800)
		if after := s.starts(); !maps.Equal(before, after) {
			t.Errorf("the containers were %v, and are %v", before, after)
		}

		crashed := s.inService("site", ".machineId")
		s.run(dockerOn(s.hosts["h1"], "kill", crashed))
		s.awaitOutput("TERMINATED", "instance", "list", "site", "--all", "-n", "shop")
		s.awaitServing("shop", "site", 1, 1)
		s.wantPage("up")
		s.whileRequesting(func() (string, error) { return visitShop(s.Nodes[0], "/") }, func() { s.apply(services(11)) })
	})
}
