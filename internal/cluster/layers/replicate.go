package layers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// inventoryTimeout bounds how long the removal of a node waits for another's list of files.
const inventoryTimeout = 2 * time.Second

// neededOthers returns how many of the other voters make a majority with this node.
func neededOthers(voters []Peer) int { return (len(voters) + 1) / 2 }

func (k *Keeper) otherVoters() []Peer {
	return slices.DeleteFunc(k.Peers(), func(p Peer) bool { return !p.Votes })
}

// replicate returns when a majority of the voters has the files, which this node has.
func (k *Keeper) replicate(ctx context.Context, request fetchRequest) error {
	var calls sync.WaitGroup
	defer calls.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	voters := k.otherVoters()
	results := make(chan error, len(voters))
	for _, p := range voters {
		calls.Go(func() {
			err := k.call(ctx, p, "/fetch", request, func(*http.Response) error { return nil })
			if err != nil {
				err = fmt.Errorf("node %s: %w", p.ID, err)
			}
			results <- err
		})
	}
	needed := neededOthers(voters)
	var failures []error
	for needed > 0 && len(voters)-len(failures) >= neededOthers(voters) {
		if err := <-results; err != nil {
			failures = append(failures, err)
		} else {
			needed--
		}
	}
	if needed == 0 {
		return nil
	}
	const tooFew = "too few nodes can store the image"
	if full, ok := errors.AsType[diskFull](errors.Join(failures...)); ok {
		return autoscaling.Errorf(autoscaling.LimitExceeded, "%s: %s", tooFew, full)
	}
	return autoscaling.Errorf(autoscaling.OutcomeUnknown, "%s: %v; push it again", tooFew, failures[0])
}

// MayLeave refuses the removal of a node that responds, and has a named file which a majority of the other voters lacks.
func (k *Keeper) MayLeave(ctx context.Context, node string) error {
	nodes := append(k.Peers(), Peer{ID: k.Node, Votes: true, Works: true})
	leaving := slices.IndexFunc(nodes, func(p Peer) bool { return p.ID == node && p.Works })
	if leaving < 0 {
		return nil
	}
	staying := slices.DeleteFunc(slices.Clone(nodes), func(p Peer) bool { return p.ID == node || !p.Votes })
	scarce := k.scarceFiles(ctx, staying)
	if len(scarce) == 0 {
		return nil
	}
	files, err := k.inventory(ctx, nodes[leaving])
	isNeeded := slices.ContainsFunc(files, func(file key) bool { return slices.Contains(scarce, file) })
	if err == nil && !isNeeded {
		return nil
	}
	return autoscaling.Errorf(autoscaling.WrongState,
		"node %q has layers of images that a majority of the other nodes still lacks: keep it running, and try again; "+
			"`asctl doctor` names a node that cannot store them", node)
}

// scarceFiles returns the named files that no majority of the nodes has.
func (k *Keeper) scarceFiles(ctx context.Context, nodes []Peer) (scarce []key) {
	named := namedFiles(k.State())
	if len(named) == 0 {
		return nil
	}
	holders := map[key]int{}
	for _, p := range nodes {
		files, _ := k.inventory(ctx, p) // a silent node holds nothing
		for _, file := range files {
			holders[file]++
		}
	}
	for file := range named {
		if holders[file] <= len(nodes)/2 {
			scarce = append(scarce, file)
		}
	}
	return scarce
}

func (k *Keeper) inventory(ctx context.Context, of Peer) (files []key, err error) {
	if of.ID == k.Node {
		return k.files.usable(), nil
	}
	ctx, cancel := context.WithTimeout(ctx, inventoryTimeout)
	defer cancel()
	err = k.call(ctx, of, "/files", nil, func(response *http.Response) error {
		return json.NewDecoder(response.Body).Decode(&files)
	})
	return files, err
}
