package plan_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

func playHosts(t *testing.T, opening string, scripts map[string]string) {
	for name, script := range scripts {
		t.Run(name, func(t *testing.T) { newHostWorld(t, 1).play(opening + ";" + script) })
	}
}

func TestHostsAreBought(t *testing.T) {
	tier.Long(t)
	playHosts(t, "hosts", map[string]string{
		"and given back": `web n=6; 30s; ? web HOST_ON_ITS_WAY, web SCALE_OUT IN_PROGRESS; 1m;
			? hosts [2 4], hosts 2/2, web SCALE_OUT SUCCESSFUL; scale web 0; 11m;
			? machines [], hosts [], hosts 0/0, bought 2; delete hosts; 0s`,
		"counting those on their way": "web n=1; 10s; scale web 3; leader; 20s; scale web 5; 2m; ? hosts [1 4], bought 2",
		"for less after all":          "web n=8; 10s; scale web 1; 2m; ? hosts [0 1], started 1",
		"in vain":                     "hosts image=never-joins; web n=3; 11m; ? web SCALE_OUT FAILED",
		"for a surge":                 "web n=4; 2m; web image=2; 5m; ? web refresh SUCCESSFUL, bought 2, dips 0",
		"for a larger version":        "web n=3; 2m; web cpu=3000; 9m; ? web refresh SUCCESSFUL, dips 0",
		"for old age":                 "web n=4 lifetime=10m; 15m; ? web REPLACE SUCCESSFUL, bought 2, dips 0",
		"for a job":                   "web; run web 1m; 3m; ? job SUCCEEDED, bought 1",
		"for an impatient job":        "web timeout=30s; run web 1m; 3m; ? job SUCCEEDED",
		"not for a job by warm ones":  "web n=2 warm=2; 3m; run web 1m; 2m; ? job SUCCEEDED, bought 1",
		"beside a job":                "web apart; run web 30m; 2m; scale web 1; 2m; ? web 1/1",
		"for a migration": `web n=4 migrating; 3m; ? web 4/4; web image=2; 6m;
			? web refresh SUCCESSFUL, bought 2`,
		"for a wake": "web sleepy; wake web; 2m; ? web 1/1",
		"not for a removal": `web n=4 healthy=100,200; 2m; remove web; 3m;
			? web REMOVE SUCCESSFUL, web 4/4, bought 1`,
		"not for an unhealthy one": "web n=4 healthy=100,200; 2m; sicken web; 1m; ? web 4/4, started 5, bought 1",
		"not for a crash":          "web n=4; 2m; kill web; 2m; ? web 4/4, bought 1",
		"in the zone":              "hosts zones=a,b; web n=5 zones=b; 2m; ? machines [b/medium b/medium], web 5/5",
		"with the labels":          "web n=1 selector=ssd; 2m; ? bought 0; hosts label=ssd; 2m; ? web 1/1",
		"for anti-affinity": `web n=3 apart; 2m; ? hosts [1 1 1]; web image=2; 9m;
			? refresh SUCCESSFUL, bought 4, dips 0`,
		"beside one that leaves": "web n=2 apart hook; 2m; remove web; 4m; ? web 2/2",
		"for spare":              "hosts spare=2000; web n=3; 15m; ? hosts [0 3], provides spare capacity",
		"ahead": `web n=4; expect 7; 15m; ? hosts [0 4], expected to need it; scale web 7; 10s;
			? web 7/7`,
		"for a queue after 30 s": `web n=2; 2m; queue web 8; 25s; ? web 4/8, bought 1; 10s; ? bought 2; 2m;
			? web 8/8, web SCALE_OUT SUCCESSFUL`,
		"not for a burst":     "web n=2; 2m; queue web 8; expect 12; 25s; scale web 2; expect 0; 2m; ? bought 1",
		"of a type that fits": "hosts types=small,large; web n=1 cpu=3000; 2m; ? machines [a/large]",
		"of a type in stock":  "hosts types=medium,small; sold-out medium; web n=4; 3m; ? hosts [2 2], bought 2",
		"not of one too small": `hosts types=medium,small; sold-out medium; web n=1 cpu=3000; 5m; ? bought 0;
			restock; 9m; ? web 1/1`,
		"up to the maximum":       "hosts max=1; web n=5; 3m; ? web 4/5, max_size of 1, web SCALE_OUT PARTIAL",
		"not if none fits":        "web n=1 cpu=5000; 2m; ? bought 0, none of its types",
		"by one figure":           "web n=1 memory=7145; api n=1 memory=7144; 5m; ? bought 1, web 0/1, api 1/1",
		"not without a size":      "web n=1 cpu=0 memory=0; 2m; ? bought 0, neither CPU nor memory",
		"not for a volume":        "db n=1 volume; 2m; ? bought 0; web n=1; 2m; ? db 0/1, needs a fixed host",
		"not for a shared volume": "db n=1 shares; 2m; ? bought 0; web n=1; 2m; ? db 0/1, needs a fixed host",
		"nor beside its full host": `fixed; db min=6 n=6 volume shares; 5m; ? bought 0, db 4/6; web n=1; 3m;
			? web 1/1, db 4/6`,
		"not for a warm pool":        "web n=4 warm=2; 5m; ? bought 1, web HOSTS_FULL host",
		"not while warm ones yield":  "web n=2 warm=2; 3m; ? warm 2; api n=2; 1m; ? api 2/2, bought 1",
		"not while warm ones resume": "web n=2 warm=2; 3m; scale web 4; 10s; ? web 4/4, bought 1",
		"in any zone": `fixed c; hosts zones=a,b; web n=12; 2m;
			? fixed [4], machines [a/medium b/medium], web 12/12`,
		"not to balance zones":        "fixed a; hosts zones=a,b; web n=4 zones=a,b rebalance; 20m; ? bought 0",
		"once for a crashing program": "hosts hasty; web n=8 image=crashes; 2h; ? bought 2",
		"from the earlier image if none joins": `hosts image=never-joins; web n=8; 1h;
			? hosts refresh ROLLED_BACK, bought 4, web 8/8`,
	})
	playHosts(t, "0s", map[string]string{ // the group has no earlier image
		"seldom if none joins": "hosts image=never-joins; web n=8; 12h; ? bought 9; hosts image=2; 15m; ? web 8/8",
		"seldom if none works": `fixed; hosts hasty image=runs-nothing; web n=6; 2h; ? bought 2;
			scale web 4; 1h; ? machines []`,
	})
}

func TestHostsAreGivenBack(t *testing.T) {
	tier.Long(t)
	playHosts(t, "hosts", map[string]string{
		"fixed ones fill first": `fixed; hosts min=1; 2m; web n=5; 1m; ? fixed [4], hosts [1]; scale web 4; 15m;
			? hosts [0], min_size`,
		"bought ones are packed": "hosts min=3 zones=a,b; 2m; web n=3; api n=2; 1m; ? hosts [0 1 4]",
		"the emptiest first":     "web n=10; 2m; scale web 7; 10s; ? hosts [0 3 4]",
		"after unhealthy ones": `web n=1; 2m; fixed; scale web 2; 1m; sicken web; scale web 1; 1m;
			? hosts [1], fixed [0]`,
		"empty ones together": `web n=12; 2m; scale web 0; 590s; ? hosts [0 0 0], scale_in_after; 10s;
			? machines []`,
		"when paid time ends": "hourly; web n=1; 2m; scale web 0; 50m; ? paid for until; 7m; ? machines []",
		"one at a time": `web n=2 cpu=2000 memory=7000; 2m; fixed; 10m; ? waits until host; 2m;
			? machines [], dips 0`,
		"in spite of warm ones": "web n=1 warm=6; 3m; fixed; 12m; ? machines [], bought 1, dips 0",
		"in spite of zones": `hosts zones=a,b min=2; 2m; web n=4 zones=a,b rebalance; 1m; hosts min=0; 30m;
			? hosts [4], started 6`,
		"nor filled for zones": `fixed a; hosts zones=b; web n=5 zones=a,b; 2m; scale web 4; web rebalance; 20m;
			? machines [], started 5`,
		"in spite of short jobs": "web n=5; 2m; scale web 4; 1m;" + strings.Repeat("run web 20s; 5m;", 2) + "? hosts [4], bought 2",
		"jobs prefer others":     "web n=5; 2m; scale web 3; 1m; run web 30m; 10m; ? hosts [4], job RUNNING",
	})
	playHosts(t, "hosts; web n=3; 2m", map[string]string{
		"by a drain":          "fixed; 9m; ? hosts [3]; 2m; ? machines [], fixed [3], bought 1, dips 0",
		"unless demand rises": "fixed; 10m; ? are moving; scale web 7; 1m; ? web 7/7, bought 1, dips 0",
		"unless protected":    "protect web; fixed; 15m; ? hosts [3], it is protected",
		"unless paused":       "pause web; fixed; 15m; ? hosts [3], is paused",
		"after a job": `run web 20m; fixed; 15m; ? hosts [4], runs on it; 17m;
			? machines [], job SUCCEEDED`,
		"unless a stand-in serves": "stand-in web; fixed; 15m; ? hosts [3]",
		"unless needed":            "15m; ? do not all fit elsewhere, started 3",
	})
}

func TestHostsAreDrainedBeforeTheyGo(t *testing.T) {
	tier.Long(t)
	playHosts(t, "hosts max=2; web n=8; 2m", map[string]string{
		"refresh": `hosts image=2; 10m;
			? hosts refresh SUCCESSFUL, hosts [4 4], bought 4, peak 3, dips 0`,
		"refresh with room": `hosts max=9; hosts image=2; 10m;
			? hosts refresh SUCCESSFUL, bought 4, peak 3, dips 0`,
		"smaller type": `hosts max=9; hosts types=small; 15m;
			? hosts refresh SUCCESSFUL, hosts [2 2 2 2], dips 0`,
		"too small at max": `hosts types=small; 30m; ? web 8/8, dips 0; hosts max=4; 15m;
			? hosts [2 2 2 2], dips 0`,
		"refresh of none": "scale web 0; 11m; hosts image=2; 5m; ? hosts refresh SUCCESSFUL, bought 2",
		"never joins":     "hosts image=never-joins; 1h; ? hosts refresh ROLLED_BACK, hosts [4 4], started 8",
		"runs nothing": `hosts image=runs-nothing; 3h;
			? web 8/8, dips 0, hosts refresh ROLLED_BACK, hosts [4 4]`,
		"lifetime": "hosts lifetime=20m; 30m; ? hosts [4 4], bought 4, peak 3, dips 0",
		"zone":     "hosts zones=b rebalance; 20m; ? machines [b/medium b/medium], peak 3, dips 0",
		"remove":   "remove hosts; 5m; ? hosts REMOVE SUCCESSFUL, hosts [4 4], bought 3, dips 0",
		"decrement": `remove hosts decrement; 5m;
			? hosts REMOVE SUCCESSFUL, hosts [4 4], bought 3, dips 0`,
		"unhealthy":     "sicken hosts; 5m; ? hosts [4 4], bought 3, dips 0",
		"lower maximum": "protect web; hosts max=1; 9m; ? web 8/8; 2m; ? hosts [4], web 4/8",
		"lower in a drain": `protect web; remove hosts decrement; 20m; ? web 8/8; hosts max=0; 9m; ? web 8/8; 2m;
			? machines []`,
		"forced deletion": "delete hosts force; 9m; ? web 8/8; 2m; ? machines [], hosts [], web 0/8",
		"forced in a drain": `protect web; remove hosts; 30m; delete hosts force; 9m; ? web 8/8; 2m;
			? machines [], hosts []`,
		"deletion":        "scale web 4; fixed; delete hosts force; 2m; ? machines [], web 4/4, dips 0",
		"gone":            "kill hosts; 90s; ? hosts [4 4], web 8/8, started 12, bought 3",
		"gone in a drain": "protect web; remove hosts decrement; 0s; kill hosts; 3m; ? hosts [4 4], web 8/8",
		"silent": `silence hosts; 30m; ? hosts [4 4], bought 2; lose hosts; 3m;
			? hosts [4 4], started 12, bought 3`,
	})
	playHosts(t, "0s", map[string]string{
		"a hook rolls back": `hosts hook; web n=1; 2m; scale web 0; 11m; ? hosts []; roll-back hosts; scale web 1;
			1m; ? web 1/1, bought 1`,
		"anti-affinity": `hosts; web n=3 apart; 2m; hosts image=2; 15m;
			? hosts refresh SUCCESSFUL, bought 6, dips 0`,
		"tenants keep zones": "hosts zones=a,b rebalance; web n=12 zones=b; 1h; ? bought 3, started 12",
		"also in a removal": `hosts zones=a,b max=2; web n=8 zones=b; 2m; remove hosts; 5m;
			? hosts [4 4], bought 3`,
		"tenants keep types": `hosts types=small,large max=1; web n=2 cpu=3000; 2m; hosts image=2; 9m;
			? machines [a/large], bought 2`,
		"a useless one at max": "hosts types=small,large min=1 max=1; 2m; web n=1 cpu=3000; 1m; ? max_size of 1",
		"gone from a zone":     "hosts zones=a,b; web n=4 zones=b; 2m; kill hosts; 2m; ? web 4/4, bought 2",
		"without a surge": `hosts; web n=4 healthy=50,100; 2m; remove hosts decrement; 5m;
			? hosts [4], bought 2`,
	})
}
