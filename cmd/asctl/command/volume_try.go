package command

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func tryBackupVerb(volume []argument) verb {
	return verb{
		name: "try", short: "Restore a volume's newest backup into a scratch volume, as a test",
		long: "It disturbs no service, and deletes the scratch volume again. The kept volumes in the volume are tried too.\n" +
			"It waits for the result, and fails unless each backup has restored. Ctrl-C and --timeout end only the waiting.",
		examples: []string{"volume try shop_data"},
		method:   "TryBackup", args: volume, show: showTrials,
	}
}

func showTrials(ctx context.Context, c *call, m proto.Message) error {
	namespace := resource.NamespaceName(resource.NamespaceIn(resource.NameOf(c.request)))
	var failures []error
	results := &pb.BackupStatus{}
	for _, name := range m.(*pb.TryBackupResponse).Volumes {
		if c.Flags.DryRun {
			c.Report(resource.Volumes, namespace+"/volumes/"+name, "tried")
			continue
		}
		trial, err := c.WaitForTrial(ctx, namespace, name)
		if err != nil {
			return err
		}
		results.Trials = append(results.Trials, trial)
		backup := "the backup of " + output.Time(trial.BackupTime)
		switch {
		case trial.Obstacle != "":
			failures = append(failures, fmt.Errorf("volume %s was not tried: %s", name, trial.Obstacle))
		case trial.Failure != "":
			failures = append(failures, fmt.Errorf("volume %s: %s does not restore: %s", name, backup, trial.Failure))
		default:
			c.Report(resource.Volumes, namespace+"/volumes/"+name, "tried: "+backup+" restores")
		}
	}
	if c.AsDocument() {
		failures = append(failures, c.Printer().One(results, nil))
	}
	return errors.Join(failures...)
}
