package command

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func testBackupsVerb() verb {
	return verb{
		name: "test-backups", short: "Check that a host can read and write the backup repository",
		long: `The test also saves and removes a tiny snapshot, unless the leader is busy with a backup. It fails within 30 s if the
repository does not respond. Only --create and the first "cluster up" with a location create a repository, so that
a wrong bucket never looks like one without backups.`,
		examples: []string{"cluster test-backups", "cluster test-backups --create"},
		method:   "TestBackupRepository",
		flags:    []resource.Field{{Flag: "create", Path: "create", Usage: "create the repository if it does not exist"}},
		check: func(c *call) error {
			if c.Flags.DryRun && c.request.(*pb.TestBackupRepositoryRequest).Create {
				return errors.New("--create has no dry run; without it, the test changes no backup")
			}
			return nil
		},
		show: showRepositoryTest,
	}
}

func showRepositoryTest(_ context.Context, c *call, m proto.Message) error {
	if c.AsDocument() {
		return c.Printer().One(m, nil)
	}
	result := m.(*pb.TestBackupRepositoryResponse)
	text := fmt.Sprintf("the repository works; backups in it: %d", result.Backups)
	if result.Created {
		text = "the repository is created, and works"
	}
	if result.RemovalUnchecked != "" {
		text += "\nnot checked whether snapshots can be removed: " + result.RemovalUnchecked
	}
	_, err := fmt.Fprintln(c.Out, text)
	return err
}
