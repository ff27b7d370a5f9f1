package overload

import (
	"testing"
	"time"
)

const ms = time.Millisecond

func limitOf(requests int, lowest time.Duration) Limit {
	return Limit{Requests: requests, Lowest: lowest}
}

func TestTheLimitFollowsTheWaitInsideTheInstance(t *testing.T) {
	for name, c := range map[string]struct {
		before Limit
		test   WaitTest
		want   Limit
	}{
		"the first test starts at 1":        {Limit{}, WaitTest{Took: ms}, limitOf(1, ms)},
		"the first test keeps long polls":   {Limit{}, WaitTest{500, 500, ms, 0}, limitOf(500, ms)},
		"a server that never closes":        {Limit{}, WaitTest{Took: 2 * time.Second}, Limit{}},
		"an asynchronous server":            {limitOf(8, ms), WaitTest{8, 8, ms, 0}, limitOf(16, ms)},
		"one that takes 120 ms to close":    {limitOf(8, 120*ms), WaitTest{8, 8, 121 * ms, 0}, limitOf(16, 120*ms)},
		"one worker":                        {limitOf(2, ms), WaitTest{2, 0, 400 * ms, 0}, limitOf(1, ms)},
		"four workers":                      {limitOf(8, ms), WaitTest{8, 3, 1001 * ms, 0}, limitOf(4, ms)},
		"four fast workers":                 {limitOf(64, ms), WaitTest{64, 3, 151 * ms, 0}, limitOf(44, ms)},
		"one that prefers open connections": {limitOf(12, ms), WaitTest{12, 0, 1001 * ms, 68}, limitOf(9, ms)},
		"an idle target":                    {limitOf(4, 9*ms), WaitTest{Took: ms}, limitOf(4, ms)},
		"requests that ended meanwhile":     {limitOf(8, ms), WaitTest{1, 0, ms, 0}, limitOf(16, ms)},
	} {
		if got := c.before.After(c.test); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

// A request takes more rounds of an event loop than a test does, so it outlasts one test without being a long one.
func TestASaturatedEventLoopKeepsALowLimit(t *testing.T) {
	limit := limitOf(1, ms)
	for range 10 {
		limit = limit.After(WaitTest{Open: limit.Requests, StillOpen: limit.Requests, Took: 750 * ms})
		limit = limit.After(WaitTest{Open: limit.Requests, StillOpen: limit.Requests - 1, Took: 600 * ms})
	}
	if limit.Requests != 1 {
		t.Errorf("the limit is %d, want 1", limit.Requests)
	}
}

func TestLongPollsLeaveAPlaceOnASaturatedInstance(t *testing.T) {
	limit := limitOf(50, ms)
	for n, want := range []int{50, 51, 52} {
		limit = limit.After(WaitTest{Open: limit.Requests, StillOpen: limit.Requests, Took: 750 * ms})
		if limit.Requests != want {
			t.Errorf("after test %d the limit is %d, want %d", n+1, limit.Requests, want)
		}
	}
}

func TestAStalledTestLowersOnlyALimitThatExists(t *testing.T) {
	if got := (limitOf(40, ms)).Stalled(); got != (limitOf(1, ms)) {
		t.Errorf("a limit of 40 became %+v", got)
	}
	if got := (Limit{}).Stalled(); got != (Limit{}) {
		t.Errorf("no limit became %+v", got)
	}
}

func orderAfter(now time.Time, served, left int, wait time.Duration) *Order {
	o := &Order{}
	for range served + left {
		o.Waited(now, wait)
	}
	for range left {
		o.Left(now, wait)
	}
	return o
}

func TestClientsGiveUpIfManyLeaveAfterALongWait(t *testing.T) {
	now := time.Unix(1000, 0)
	for name, c := range map[string]struct {
		served, left int
		wait, later  time.Duration
		want         bool
	}{
		"five of fifty":       {45, 5, 5 * time.Second, 0, true},
		"four":                {0, 4, 5 * time.Second, 0, false},
		"five of a hundred":   {95, 5, 5 * time.Second, 0, false},
		"beacons":             {0, 50, 1010 * ms, 0, false},
		"nine seconds ago":    {0, 5, 5 * time.Second, 9 * time.Second, true},
		"ten seconds ago":     {0, 5, 5 * time.Second, 10 * time.Second, false},
		"a clock that is set": {0, 5, 5 * time.Second, -time.Hour, false},
	} {
		if got := orderAfter(now, c.served, c.left, c.wait).ClientsGiveUp(now.Add(c.later)); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestTheNewestGoesFirstAndNoneStarves(t *testing.T) {
	now := time.Unix(1000, 0)
	for oldest, want := range map[time.Duration]int{900 * ms: 0, 2 * time.Second: 8, time.Minute: 6} {
		o := orderAfter(now, 0, 5, 5*time.Second)
		newest := 0
		for range 8 {
			if o.NewestIsNext(now, oldest) {
				newest++
			}
			o.Served()
		}
		if newest != want {
			t.Errorf("the oldest has waited %s: the newest got %d of 8 turns, want %d", oldest, newest, want)
		}
	}
	if orderAfter(now, 50, 0, time.Minute).NewestIsNext(now, time.Minute) {
		t.Error("patient clients are not served in order")
	}
}
