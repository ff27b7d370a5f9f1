package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/resticttest"
	"github.com/asctl/as/test/rig"
)

const (
	backupRequestsGoal = "BACKUP-REQUESTS"
	countedSnapshots   = 100
	// countedRepository is a directory of the bucket.
	countedRepository = "counted"
	// saveEachMinute moves the cluster to the repository $1.
	saveEachMinute = `echo 'backup-interval: 1m' >` + clusterFiles + `/asserver.yaml
		` + rig.ClusterUp + `root@10.0.0.11 --yes --backup-to "$1"`
)

// compareRequests counts the requests of one backup of the state, with its listing and the removal of an old snapshot.
// All versions get a copy of one repository, in which each snapshot has its own index, as between two prunes.
func compareRequests(ctx context.Context, versions []*backupBench) row {
	ours := versions[0]
	if ours.err == nil {
		ours.err = ours.fillRepository(ctx)
	}
	for _, b := range versions[1:] {
		b.err = cmp.Or(b.err, ours.err, os.CopyFS(b.bucket.Path(countedRepository), os.DirFS(ours.bucket.Path(countedRepository))))
	}
	var runs [2][]float64
	var counting sync.WaitGroup
	for n, b := range versions {
		counting.Go(func() {
			count, err := b.countRequests(ctx)
			b.err = cmp.Or(b.err, err)
			runs[n] = []float64{float64(count)}
		})
	}
	counting.Wait()
	what := fmt.Sprintf("requests of a backup of the state, with %d snapshots", countedSnapshots)
	return row{Goal: backupRequestsGoal, What: what, OurRuns: runs[0], Peers: runs[1]}
}

// restic runs in the counted repository, and bypasses the count.
func (b *backupBench) restic(ctx context.Context, args ...string) (string, error) {
	return b.bucket.Restic(ctx, backupPassword, append([]string{"--repo", b.bucket.Path(countedRepository)}, args...)...)
}

// addSnapshot returns the file of a new snapshot.
func (b *backupBench) addSnapshot(ctx context.Context, tags string) (string, error) {
	output, err := b.restic(ctx, "backup", "--json", "--quiet", "--force", "--tag", tags, "--stdin-from-command", "echo", tags)
	var summary struct {
		ID string `json:"snapshot_id"`
	}
	err = cmp.Or(err, json.Unmarshal([]byte(output), &summary))
	return filepath.Join(b.bucket.Path(countedRepository), "snapshots", summary.ID), err
}

func (b *backupBench) fillRepository(ctx context.Context) error {
	if _, err := b.restic(ctx, "init"); err != nil {
		return err
	}
	var filling errgroup.Group
	filling.SetLimit(3)
	for n := range countedSnapshots {
		filling.Go(func() error {
			_, err := b.addSnapshot(ctx, strconv.Itoa(n))
			return err
		})
	}
	return filling.Wait()
}

// countRequests returns the count of the second backup, since the first one fills the cache. Each finds an unfinished
// snapshot, whose removal is its last step.
func (b *backupBench) countRequests(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	proxy, err := b.bucket.NewProxy()
	if err != nil {
		return 0, err
	}
	defer proxy.Close()
	cluster := b.run(ctx, b.you, "asctl cluster status --jq .clusterId")
	for round := range 2 {
		proxy.Requests.Store(0)
		unfinished, err := b.addSnapshot(ctx, "state,cluster="+cluster)
		if round == 0 {
			b.run(ctx, b.you, saveEachMinute, proxy.Location+"/"+countedRepository)
		}
		if err := cmp.Or(b.err, err); err != nil {
			return 0, err
		}
		if err := awaitRemoval(ctx, unfinished, proxy); err != nil {
			return 0, fmt.Errorf("wait for a backup of the state: %w", err)
		}
	}
	return proxy.Requests.Load(), nil
}

// awaitRemoval returns when the file is gone, and the requests have ended.
func awaitRemoval(ctx context.Context, file string, proxy *resticttest.Proxy) error {
	for { // ends with the context
		seen := proxy.Requests.Load()
		if err := providers.Pause(ctx, 8*time.Second); err != nil {
			return err
		}
		if _, err := os.Stat(file); errors.Is(err, os.ErrNotExist) && proxy.Requests.Load() == seen {
			return nil
		}
	}
}
