package command

import (
	"context"
	"errors"
	"io"
	"os"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// checkSnapshotSource returns an error unless "snapshot restore" has either a file or the repository.
func checkSnapshotSource(c *call, file string, fromRepository bool) error {
	selects := c.command.Flags().Changed("at") || c.command.Flags().Changed("from-cluster")
	switch {
	case fromRepository && file != "":
		return errors.New("give FILE or --from-repository, not both")
	case fromRepository:
		return nil
	case selects:
		return errors.New("--at and --from-cluster need --from-repository")
	case file == "":
		return errors.New("expected FILE or --from-repository, got nothing")
	}
	return nil
}

// restoreFromRepository downloads a backup of the state, so that it is checked and confirmed as a file is.
func restoreFromRepository(ctx context.Context, c *call, takeOver bool) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	f, err := os.CreateTemp("", "as-snapshot-")
	if err != nil {
		return err
	}
	defer f.Close()
	if err := os.Remove(f.Name()); err != nil { // it has secrets, and must not outlast a killed asctl
		return err
	}
	err = c.withinTimeout(ctx, func(ctx context.Context) error {
		stream, err := pb.NewBackupServiceClient(conn).ReadStateBackup(ctx, c.request.(*pb.ReadStateBackupRequest))
		if err != nil {
			return err
		}
		_, err = io.Copy(f, readParts(stream.Recv))
		return err
	})
	if err != nil {
		return err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	return restoreSnapshot(ctx, c, snapshotSource{file: f, name: "the backup", argument: "--from-repository"}, takeOver)
}
