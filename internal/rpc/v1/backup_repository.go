package v1

import (
	"context"
	"io"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/backups"
	"github.com/asctl/as/internal/trust/secret/restic"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Repository is the backup repository of this node's configuration. Its errors are for callers.
type Repository interface {
	// ID is "" if there is none.
	ID() string
	// Check returns an error unless there is one.
	Check() error
	List(ctx context.Context) (backups.Catalog, error)
	Read(ctx context.Context, id string, to io.Writer) error
	Test(ctx context.Context, create bool) (_ backups.Catalog, created bool, _ error)
	// TestRemoval follows a Test that has passed. Without a result, it returns the reason.
	TestRemoval(ctx context.Context) (unchecked string, _ error)
}

func (s backupService) TestBackupRepository(
	ctx context.Context, req *pb.TestBackupRepositoryRequest,
) (*pb.TestBackupRepositoryResponse, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	catalog, created, err := s.repository.Test(ctx, req.GetCreate())
	if err != nil {
		return nil, err
	}
	unchecked, err := s.repository.TestRemoval(ctx)
	if err != nil {
		return nil, autoscaling.Errorf(autoscaling.WrongState, "%s: %v", restic.RemovalFailed, err)
	}
	return &pb.TestBackupRepositoryResponse{
		Created: created, Backups: int32(len(catalog.Backups())), RemovalUnchecked: unchecked,
	}, nil
}
